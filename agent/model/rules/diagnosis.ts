/**
 * The one diagnosis of a member, which its agent makes from what it has measured (duties/health). Names, shedding, the
 * leadership, `status` and the page use it. A timeout alone proves nothing, and leads to `unknown`. Pure.
 */

export type Condition = 'serving' | 'slow' | 'catchingUp' | 'cutOff' | 'hung' | 'damaged' | 'unknown';

export interface Diagnosis {
  readonly condition: Condition;
  /** Absent: none was measured. */
  readonly cause?: 'disk' | 'network' | 'fileDescriptors' | 'connections' | 'stopped';
  /** The fsync of a slow disk, or the round trip of a slow network. */
  readonly measuredMs?: number;
  /** It fails its health check, but was seen to answer late or to apply entries. */
  readonly isProgressing?: true;
  /** It makes progress, and works nearly all the time. A restart would only move that load to another member. */
  readonly isLoaded?: true;
  /**
   * It has loaded its data, is idle, and has not answered since its start. From 3.0 on, that is all that a restarted
   * etcd shows without a leader (embed/serve.go waits for `ReadyNotify`).
   */
  readonly awaitsLeader?: true;
  /** With the cause `connections`. */
  readonly connections?: HeldConnections;
}

/** Clients hold all connections that etcd accepts. It serves those, and no new one. */
export interface HeldConnections {
  readonly count: number;
  /** The hosts with the most. */
  readonly hosts: readonly { readonly address: string; readonly count: number }[];
}

/** What the examination of a process has found since its health checks began to fail. */
export interface Findings {
  /** Duration of the examination, in which the agent itself has run without a pause. */
  readonly forMs: number;
  /** For how long a signal or a debugger has stopped all threads. */
  readonly stoppedMs: number;
  /** For how long one thread has waited for the disk without waking up. */
  readonly diskWaitMs: number;
  /** A thread has been computing or reading nearly all the time, as for a hash or while the database loads. */
  readonly isBusy: boolean;
  /** Since `isBusy` was last true; `forMs` if it never was. */
  readonly sinceBusyMs: number;
  /** It receives a snapshot, or defragments. */
  readonly isRewriting: boolean;
  readonly lacksDescriptors: boolean;
  /** null: etcd can accept more. */
  readonly heldConnections: HeldConnections | null;
  /** It has answered a read and a write with a client's usual deadline. */
  readonly answersLate: boolean;
  /** Its applied index rises. */
  readonly applies: boolean;
  /** Its database file changes. That shows the applied writes of clients also if it is too busy to answer. */
  readonly writesDatabase: boolean;
  /** Since it last answered, applied or wrote; `forMs` if it never did. */
  readonly sinceProgressMs: number;
  /** For how long it has not reported its index, or has applied none of the entries that it has committed. */
  readonly stuckMs: number;
}

export interface Evidence {
  /** Whether it has passed the read and write of its last health check. */
  readonly serves: boolean;
  /** Whether that check got no answer in time. False if etcd rejected it. */
  readonly timesOut: boolean;
  readonly isLearner: boolean;
  /** Whether this process has ever answered. etcd does so once it has loaded its data and has caught up. */
  readonly hasAnswered: boolean;
  /** Whether it has just reported its state on a connection that the agent keeps open. */
  readonly answersOpenConnection: boolean;
  /** Its volume fails, or its data cannot be used. */
  readonly isDamaged: boolean;
  /** The others commit without it (minority.ts); null: not known. */
  readonly leftBehind: 'withLeader' | 'withoutLeader' | null;
  /** Why it has shed its clients; null: it has served since, or never did. */
  readonly shedAs: Diagnosis | null;
  /** Each null unless it was slow in successive measurements. */
  readonly slowFsyncMs: number | null;
  readonly slowRoundTripMs: number | null;
  /** As last reported; null: unknown. */
  readonly databaseBytes: number | null;
  /** null: it serves, or does not run. */
  readonly findings: Findings | null;
}

/** Longer than an election and than etcd's own timeout of a request, and short enough to shed clients within 30 s. */
export const hungAfterMs = 10_000;
/** While etcd writes a whole database, one fsync can wait behind all of it. */
const rewriteHungAfterMs = 120_000;
/** A process that is busy without a result for longer than it needs to read its database is in a loop. */
const busyAllowed = { leastMs: 180_000, bytesPerMs: 5_000, unknownBytes: 8 * 1024 ** 3 } as const;
/** A write needs several fsyncs in a row, so that such a disk alone makes requests time out. */
const crawlingMs = 1_000;
/** Enough to see a file grow, or a thread wait. */
const firstFindingsMs = 2_000;

export function diagnose(evidence: Evidence): Diagnosis {
  const { serves, isDamaged, findings, shedAs } = evidence;
  if (isDamaged && (serves || findings === null)) return { condition: 'damaged' };
  if (serves) return findSlowPart(evidence) ?? { condition: 'serving' };
  if (findings === null)
    return (evidence.hasAnswered ? findSlowPart(evidence) : null) ?? shedAs ?? { condition: 'unknown' };
  const standstill = findStandstill(evidence, findings);
  if (standstill !== null) return standstill;
  if (findings.isRewriting || evidence.isLearner) return { condition: 'catchingUp' };
  if (evidence.hasAnswered) return diagnoseFailingMember(evidence, findings);
  return diagnoseStartingMember(evidence, findings);
}

function diagnoseStartingMember({ shedAs, timesOut }: Evidence, findings: Findings): Diagnosis {
  const isIdle = findings.sinceBusyMs >= firstFindingsMs && findings.stoppedMs === 0;
  const waiting = timesOut && isIdle && ({ awaitsLeader: true } as const);
  // A restart ends a hang, but neither a partition nor a slow disk.
  if (shedAs !== null && shedAs.condition !== 'hung') return { ...shedAs, ...waiting };
  return { condition: findings.isBusy ? 'catchingUp' : 'unknown', ...waiting };
}

/** Returns what the kernel shows, also of an etcd that answers nothing. */
function findStandstill(evidence: Evidence, findings: Findings): Diagnosis | null {
  const { hasAnswered, answersOpenConnection, leftBehind } = evidence;
  if (findings.stoppedMs >= hungAfterMs) return { condition: 'hung', cause: 'stopped' };
  const allowedMs = findings.isRewriting || !hasAnswered ? rewriteHungAfterMs : hungAfterMs;
  if (findings.diskWaitMs >= allowedMs && !makesProgress(findings)) return { condition: 'hung', cause: 'disk' };
  // Clients also pile up connections at an etcd that hangs, or is cut off.
  const isAlive = leftBehind === null && (answersOpenConnection || findings.sinceProgressMs < hungAfterMs);
  const connections = isAlive ? findings.heldConnections : null;
  if (connections !== null) return { condition: 'slow', cause: 'connections', connections };
  return findings.lacksDescriptors ? { condition: 'slow', cause: 'fileDescriptors' } : null;
}

function diagnoseFailingMember(evidence: Evidence, findings: Findings): Diagnosis {
  const slowPart = findSlowPart(evidence);
  if (isCutOff(evidence, findings)) return { condition: 'cutOff' };
  const progress = findProgress(evidence, findings);
  if (progress !== null) return { condition: 'slow', ...slowPart, ...progress };
  const readsForMs = (evidence.databaseBytes ?? busyAllowed.unknownBytes) / busyAllowed.bytesPerMs;
  const works = findings.isBusy && findings.sinceProgressMs < busyAllowed.leastMs + readsForMs;
  // A long read slows the disk too, but not that much.
  if (slowPart !== null && (slowPart.measuredMs ?? 0) >= (works ? 2 * crawlingMs : crawlingMs)) return slowPart;
  if (findings.stuckMs >= hungAfterMs && findings.diskWaitMs < firstFindingsMs)
    return { condition: works ? 'catchingUp' : 'hung' };
  return slowPart === null || (works && findings.forMs >= hungAfterMs) ? { condition: 'unknown' } : slowPart;
}

function findProgress(
  { slowFsyncMs }: Evidence,
  findings: Findings,
): Pick<Diagnosis, 'isProgressing' | 'isLoaded'> | null {
  // A thread that waits for a crawling disk counts as busy too.
  const isLoaded = findings.isBusy && (slowFsyncMs ?? 0) < crawlingMs;
  if (!makesProgress(findings) && !(isLoaded && findings.writesDatabase)) return null;
  return { isProgressing: true, ...(isLoaded && { isLoaded }) };
}

/** A member also stands still while it waits for its disk, or for a snapshot. */
function isCutOff({ leftBehind, slowFsyncMs }: Evidence, { forMs, diskWaitMs }: Findings): boolean {
  if (leftBehind === 'withoutLeader') return diskWaitMs < firstFindingsMs;
  return leftBehind === 'withLeader' && forMs >= firstFindingsMs && diskWaitMs === 0 && (slowFsyncMs ?? 0) < crawlingMs;
}

function makesProgress({ answersLate, applies }: Findings): boolean {
  return answersLate || applies;
}

function findSlowPart({ slowFsyncMs, slowRoundTripMs }: Evidence): Diagnosis | null {
  if (slowFsyncMs !== null && slowFsyncMs >= (slowRoundTripMs ?? 0))
    return { condition: 'slow', cause: 'disk', measuredMs: slowFsyncMs };
  return slowRoundTripMs === null ? null : { condition: 'slow', cause: 'network', measuredMs: slowRoundTripMs };
}

/** Returns whether a member has a fault of its own. Without a cause, a slow member may only wait for its leader. */
export function isSick(diagnosis: Diagnosis | undefined): boolean {
  return diagnosis?.cause !== undefined || diagnosis?.condition === 'hung';
}

/** Returns whether a measured cause makes a member too slow for clients, even if it passes a health check. */
export function isCrawling(diagnosis: Diagnosis | undefined): boolean {
  const { cause, measuredMs = 0 } = diagnosis ?? {};
  return cause === 'fileDescriptors' || cause === 'connections' || measuredMs >= crawlingMs;
}
