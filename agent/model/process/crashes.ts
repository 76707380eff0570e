/**
 * Counts the crashes of a process, so that a fault that returns is reported although each restart succeeds. Also decides
 * whether memory is the likely cause. Pure.
 */
import { mebibyte, sizeText } from '../data/volumeSpace.ts';
import { classifyExit, findExitReason } from './exits.ts';

export interface ExitFacts {
  /** `SIGKILL`, `exit 1`, `not started: ...`, or that the exit status is unknown. */
  readonly how: string;
  /** End of the log of this run. */
  readonly lastOutput: string;
  /** What etcd had in memory at its end, without cached files. Absent: unknown. */
  readonly residentBytes?: number | undefined;
  /** Whether systemd reports that Linux has killed it for memory. Absent: systemd did not run it. */
  readonly isOomKill?: boolean | undefined;
  /** Of the instance. */
  readonly memoryBytes: number;
}

export interface Crash {
  /** Epoch milliseconds. */
  readonly atMs: number;
  readonly cause: string;
  /** Whether a lack of memory is the likely cause. */
  readonly isOfMemory: boolean;
  /** As in `ExitFacts`. */
  readonly residentBytes?: number;
}

export interface RecentCrashes {
  readonly count: number;
  /** How many of them a lack of memory has likely caused. */
  readonly ofMemory: number;
  readonly last: Crash;
}

export const unknownExit = 'exit status unknown: no agent was watching';
export const recentHours = 24;
/** A crash loop adds thousands a day. */
export const mostCountedCrashes = 50;
/** Two can be chance. */
export const crashesThatAlarm = 3;
const hourMs = 3_600_000;
/** An etcd without load has less than 100 MiB. */
const largeProcessBytes = 256 * mebibyte;

/** pkg/osutil: HandleInterrupts, with zap and before it; etcdserver: ErrIDRemoved. */
const orderlyEnd =
  /received signal; shutting down|received \w+ signal, shutting down|permanently removed from the cluster/;
const fatalLine = /^(panic|fatal error|\{"level":"(fatal|panic)")/m;

/** Returns false if etcd was asked to stop, was removed, or has never run as a member. */
export function isCrash({ how, lastOutput, isOomKill }: ExitFacts): boolean {
  if (isOomKill === true) return true;
  if (/^(exit 0|SIGTERM|SIGINT|not started)/.test(how) || orderlyEnd.test(lastOutput)) return false;
  return !how.startsWith('exit ') || classifyExit(lastOutput) !== 'notJoined';
}

/** Returns the evidence that a lack of memory has ended etcd; null if there is none. */
function whyMemoryIsLikely(facts: ExitFacts): string | null {
  const { how, lastOutput, residentBytes, isOomKill, memoryBytes } = facts;
  const size =
    residentBytes === undefined ? '' : `, with ${sizeText(residentBytes)} of the instance's ${sizeText(memoryBytes)}`;
  if (isOomKill === true) return `Linux killed etcd as out of memory${size}`;
  if (how.startsWith('exit ') && classifyExit(lastOutput) === 'memory') return `etcd ran out of memory${size}`;
  const wasKilled = how === 'SIGKILL' || (how === unknownExit && !fatalLine.test(lastOutput));
  // systemd misses such a kill without the memory controller. Without systemd, a limit can lie far below the instance's.
  const suspectBytes = Math.min(memoryBytes / 2, isOomKill === false ? Number.POSITIVE_INFINITY : largeProcessBytes);
  return wasKilled && (residentBytes ?? 0) >= suspectBytes ? `etcd was killed, likely as out of memory${size}` : null;
}

/** Returns why etcd has ended; null if that is unknown. A signal from outside leaves no reason in the log. */
export function whyEtcdEnded(facts: ExitFacts): string | null {
  const ofMemory = isCrash(facts) ? whyMemoryIsLikely(facts) : null;
  return ofMemory ?? (facts.how.startsWith('exit ') ? findExitReason(facts.lastOutput) : null);
}

export function describeCrash(facts: ExitFacts, atMs: number): Crash {
  const why = whyEtcdEnded(facts) ?? (facts.how === 'SIGKILL' ? 'the agent did not send it' : null);
  return {
    atMs,
    cause: why === null ? facts.how : `${facts.how}: ${why}`,
    isOfMemory: whyMemoryIsLikely(facts) !== null,
    ...(facts.residentBytes !== undefined && { residentBytes: facts.residentBytes }),
  };
}

/** A clock that was set back must not keep a crash for longer. */
const isWithin = (ms: number, { atMs }: Crash, nowMs: number): boolean => Math.abs(nowMs - atMs) < ms;

/** @param crashes oldest first */
export function withCrash(crashes: readonly Crash[], crash: Crash): readonly Crash[] {
  return [...crashes.filter((one) => isWithin(recentHours * hourMs, one, crash.atMs)), crash].slice(
    -mostCountedCrashes,
  );
}

/** Returns null if there was none. */
export function summarizeCrashes(crashes: readonly Crash[], nowMs: number): RecentCrashes | null {
  const recent = crashes.filter((one) => isWithin(recentHours * hourMs, one, nowMs));
  const last = recent.at(-1);
  if (last === undefined) return null;
  return { count: recent.length, ofMemory: recent.filter(({ isOfMemory }) => isOfMemory).length, last };
}

/** Returns the number for the alarm. Crashes that are hours apart add up, but the alarm ends an hour after the last. */
export function countForAlarm(crashes: RecentCrashes | null | undefined, nowMs: number): number {
  return crashes != null && isWithin(hourMs, crashes.last, nowMs) ? crashes.count : 0;
}
