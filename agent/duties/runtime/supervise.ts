/** Keeps etcd running: restarts it with back-off after it ended, and reports a crash loop. */
import { type ExitFacts, whyEtcdEnded } from '#model/process/crashes.ts';
import { type EtcdExit, keepsFailing, listFailedRuns, planNextStart } from '#model/process/restarts.ts';
import type { StopPurpose } from '#model/rules/stopping.ts';
import { deferred } from '../../host/deferred.ts';
import { describeError, fallBackTo } from '../../host/errors.ts';
import type { EtcdCommand, EtcdProcess } from '../../host/etcdProcess.ts';
import { keptNote } from '../../host/keptNote.ts';
import { markersOnRoot } from '../../host/markers.ts';
import type { AgentBasics } from './basics.ts';
import type { CrashLog } from './crashLog.ts';
import { endEtcd } from './endEtcd.ts';

export interface Supervision {
  /** Starts since the agent first ran on this instance, and how many of them followed a crash. */
  readonly starts: number;
  readonly crashes: number;
  readonly lastExit: string | null;
}

/** Why etcd is started. */
export interface StartCause {
  /** true: a requested restart. false: a boot, or an unexpected exit. */
  readonly meant: boolean;
  /** End of the log of the previous run; empty: unknown. */
  readonly lastOutput: string;
  /** How often in a row etcd ended with an error. */
  readonly failures: number;
}

/**
 * Why etcd does not start with its data again. The agent sets the data aside, and joins as a new member
 * (docs/internals/agent.md, "When data is set aside"). With `notJoined`, etcd has written nothing, and keeps its registration.
 */
export type WhyGivenUp = 'wiped' | 'removed' | 'forgotten' | 'anotherCluster' | 'corrupt' | 'failing' | 'notJoined';

/** The command to start, why the data is given up, or the reason why etcd must not start yet. */
export type StartDecision = EtcdCommand | { readonly giveUp: WhyGivenUp } | { readonly hold: string };

export interface Kept {
  /** Resolves with the reason when the data is given up. */
  readonly givenUp: Promise<string>;
}

/** Each stop has a purpose. If that has checks, the stop is refused unless `Interventions.clearStop` has just passed them. */
export interface Supervisor {
  /** Starts etcd, or adopts a running one, and keeps it running until its data is given up. */
  keepRunning(command: EtcdCommand): Promise<Kept>;
  /**
   * Restarts etcd with the current command, or a changed one.
   * @param change called while etcd is stopped
   * @throws Error as swap, and if etcd was stopped permanently or given up, so that nothing restarts
   */
  restart(purpose: StopPurpose, change?: (current: EtcdCommand) => EtcdCommand | Promise<EtcdCommand>): Promise<void>;
  /**
   * Stops etcd and keeps another command running instead. Resolves once it was started, or the start failed and is
   * retried with back-off.
   * @param next called while etcd is stopped, and persists what a later agent needs. If it throws, the previous command
   * starts again. null: etcd is not started again.
   * @throws Error of `next`, or if etcd could not be stopped, or the agent does not start it within 10 s
   */
  swap(purpose: StopPurpose, next: () => Promise<EtcdCommand | null>): Promise<void>;
  /** End of etcd's log since its last start. */
  lastOutput(): Promise<string>;
  /** Stops etcd permanently. It does not wait for a process that outlives its kill. */
  stop(purpose: StopPurpose, graceMs: number): Promise<void>;
  /** Stops supervising. etcd keeps running. */
  leave(): void;
  readonly pid: number | null;
  readonly version: string | null;
  /** Whether etcd exits soon after each start. It does not serve then. */
  readonly crashLooping: boolean;
  /** Whether etcd ends with an error repeatedly, after runs of any length. It may serve in between. */
  readonly keepsFailing: boolean;
  /** Why etcd must not start now; null if it may. */
  readonly whyNotStarted: string | null;
  readonly supervision: Supervision;
}

/** The process that is supervised, and the decisions about its starts. */
export interface Supervised {
  readonly etcd: EtcdProcess;
  /** Folder of the agent's own state; null: nothing is persisted. */
  readonly state: string | null;
  /** X.Y.Z of the command. */
  readonly versionOf: (command: EtcdCommand) => string;
  /** Called before each start. */
  readonly beforeStart: (command: EtcdCommand, cause: StartCause) => Promise<StartDecision>;
  /** Makes a hung etcd log its stacks; absent: it is stopped without them. */
  readonly requestStacks?: () => Promise<void>;
  /** Returns whether new flags caused this exit. It then counts as no failure, and etcd starts again at once. */
  readonly isOfFlags?: (lastOutput: string) => boolean;
  readonly crashLog?: CrashLog;
}

type Ending = Pick<ExitFacts, 'how' | 'residentBytes' | 'isOomKill'>;

const killedWithinMs = 10_000;
/** Longer than the grace of each stop. A wait for the process or the volume cannot be ended, and is reported then. */
const reportedAfterMs = 30_000;
/** After a start of the agent, a release may be downloading, or the record may not answer. */
const beginsWithinMs = 10_000;
/** Pause between two checks whether etcd may start, while `beforeStart` answers `hold`. */
const checkAgainMs = 2_000;
/** How many exits the back-off considers. */
const rememberedExits = 20;
const checkIsSlow = 'the check of its data has not ended. The data volume or DynamoDB may not answer';
const requestedStart: StartCause = { meant: true, lastOutput: '', failures: 0 };

export function createSupervisor(
  {
    log,
    clock,
    memoryBytes,
    interventions,
    reports,
  }: Pick<AgentBasics, 'log' | 'clock' | 'memoryBytes' | 'interventions' | 'reports'>,
  { etcd, state, versionOf, beforeStart, isOfFlags, requestStacks, crashLog }: Supervised,
): Supervisor {
  const first: Supervision = { starts: 0, crashes: 0, lastExit: null };
  const kept = keptNote(state === null ? null : markersOnRoot(state).supervision, first, log);
  let exits: EtcdExit[] = [];
  let crashLooping = false;
  let whyNotStarted: string | null = null;
  let version: string | null = null;
  let current: EtcdCommand | null = null;
  /** Resolved while a command is supervised. Replaced only when none is, so that waiting swaps continue. */
  let begun = deferred();
  /** Serializes swaps. */
  let swaps: Promise<unknown> = Promise.resolve();
  let hasLeft = false;
  /** Counts starts. A delayed restart is dropped if etcd was started in the meantime. */
  let runNumber = 0;
  /** Set while an exit is expected, which does not count as a crash. */
  let expectedExit: (() => void) | null = null;
  /** The last start. With systemd, etcd has no pid until it has ended. */
  let starting: Promise<unknown> = Promise.resolve();
  let giveUp: (why: string) => void = () => {};

  async function start(command: EtcdCommand, cause: StartCause): Promise<void> {
    const ownRunNumber = ++runNumber;
    /** Returns whether no other start and no shutdown of the agent happened in between. */
    const isCurrent = () => !hasLeft && ownRunNumber === runNumber;
    try {
      const decision = await reports.during(
        'the start of etcd',
        checkIsSlow,
        reportedAfterMs,
        beforeStart(command, cause),
      );
      if (!isCurrent()) return;
      const before = whyNotStarted;
      whyNotStarted = 'hold' in decision ? decision.hold : null;
      if ('giveUp' in decision) return abandon(decision.giveUp);
      if ('hold' in decision) {
        if (whyNotStarted !== before) log('etcd is not started yet', { why: whyNotStarted }, 'error');
        void clock.sleep(checkAgainMs).then(() => (isCurrent() ? start(command, cause) : undefined));
        return;
      }
      starting = etcd.start(decision);
      await starting;
      kept.set({ ...kept.value, starts: kept.value.starts + 1 });
      log('etcd started', { pid: etcd.pid(), version });
    } catch (error) {
      if (!isCurrent()) return;
      const nowMs = clock.monotonicMs();
      const how = `not started: ${describeError(error)}`;
      void handleExit(command, { startedAtMs: nowMs, exitedAtMs: nowMs }, { how });
    }
  }

  async function readExitFacts(ending: Ending): Promise<ExitFacts> {
    return { ...ending, lastOutput: await etcd.lastOutput().catch(fallBackTo('')), memoryBytes };
  }

  async function handleExit(command: EtcdCommand, exit: EtcdExit, ending: Ending): Promise<void> {
    if (hasLeft) return;
    const endedRunNumber = runNumber;
    const before = exits;
    exits = [...exits, exit].slice(-rememberedExits);
    const next = planNextStart(exits);
    crashLooping = next.crashLooping;
    const facts = await readExitFacts(ending);
    const { how, lastOutput } = facts;
    const why = whyEtcdEnded(facts);
    const lastExit = `${how} at ${new Date(clock.epochMs()).toISOString()}${why === null ? '' : `: ${why}`}`;
    kept.set({ ...kept.value, crashes: kept.value.crashes + 1, lastExit });
    log(
      'etcd ended',
      { how, why, ranMs: Math.round(exit.exitedAtMs - exit.startedAtMs), nextStartInMs: next.delayMs, crashLooping },
      crashLooping ? 'error' : 'warn',
    );
    if (exit.failed && endedRunNumber === runNumber && isOfFlags?.(lastOutput)) {
      exits = before;
      crashLooping = false;
      return start(command, requestedStart);
    }
    crashLog?.noteExit(kept.value.starts, facts);
    await clock.sleep(next.delayMs);
    if (!hasLeft && endedRunNumber === runNumber)
      await start(command, { meant: false, lastOutput, failures: listFailedRuns(exits).length });
  }

  function abandon(why: string): void {
    exits = [];
    crashLooping = false;
    current = null;
    if (begun.isResolved()) begun = deferred();
    log('etcd is not started again', { why }, 'error');
    giveUp(why);
  }

  async function runSwap(purpose: StopPurpose, next: () => Promise<EtcdCommand | null>): Promise<void> {
    await awaitSupervision();
    const before = current;
    if (before === null || hasLeft) return;
    // Cancels a delayed restart.
    runNumber++;
    let command: EtcdCommand | null;
    try {
      await stopEtcd(purpose);
      command = await next();
    } catch (error) {
      if (!hasLeft && etcd.pid() === null) await start(before, requestedStart);
      throw error;
    }
    if (command === null) hasLeft = true;
    if (hasLeft || command === null) return;
    if (command !== before) {
      exits = [];
      crashLooping = false;
    }
    current = command;
    version = versionOf(command);
    await start(command, requestedStart);
  }

  /** Rejects a swap that would happen long after it was decided. */
  async function awaitSupervision(): Promise<void> {
    if (begun.isResolved()) return;
    const inTime = await Promise.race([begun.resolved.then(() => true), clock.sleep(beginsWithinMs).then(() => false)]);
    if (!inTime) throw new Error('the agent has not started etcd yet: try again');
  }

  async function stopEtcd(purpose: StopPurpose): Promise<void> {
    await starting.catch(() => {});
    if (etcd.pid() === null) return;
    interventions.admitStop(purpose);
    log('etcd is stopped', { purpose });
    // The duty that has waited for this stop reports again only after the whole restart.
    reports.markWaitsStale();
    const exited = deferred();
    expectedExit = exited.resolve;
    const printStacks = async () =>
      requestStacks?.().catch((error: Error) => log('stacks not requested', { error: describeError(error) }, 'warn'));
    try {
      const reason = `the process ${etcd.pid()} has not ended, although it was killed. It may wait for the data volume`;
      const ended = endEtcd(purpose, { stop: etcd.stop, requestStacks: printStacks, exited: exited.resolved }, clock);
      await reports.during('the restart of etcd', reason, reportedAfterMs, ended);
    } finally {
      expectedExit = null;
    }
  }

  function swap(purpose: StopPurpose, next: () => Promise<EtcdCommand | null>): Promise<void> {
    const mine = swaps.then(() => runSwap(purpose, next));
    swaps = mine.catch(() => undefined);
    return mine;
  }

  etcd.onExit(({ startedAtMs, exitedAtMs, ...ending }) => {
    if (expectedExit !== null) expectedExit();
    else if (current !== null)
      void handleExit(current, { startedAtMs, exitedAtMs, failed: /^exit [1-9]/.test(ending.how) }, ending);
  });

  return {
    async keepRunning(command) {
      version = versionOf(command);
      current = command;
      const givenUp = new Promise<string>((resolve) => {
        giveUp = resolve;
      });
      if (await etcd.adopt(command.dataDir)) log('etcd runs already', { pid: etcd.pid(), version });
      else {
        await crashLog?.noteAbsence(kept.value.starts, (how) => readExitFacts({ how }));
        await start(command, { ...requestedStart, meant: false });
      }
      if (current !== null) begun.resolve();
      return { givenUp };
    },
    async restart(purpose, change = (command) => command) {
      let hasStopped = false;
      await swap(purpose, async () => {
        hasStopped = true;
        return change(current as EtcdCommand);
      });
      if (!hasStopped || hasLeft) throw new Error('etcd was not restarted: the agent no longer supervises it');
    },
    swap,
    lastOutput: () => etcd.lastOutput(),
    async stop(purpose, graceMs) {
      interventions.admitStop(purpose);
      log('etcd is stopped', { purpose });
      hasLeft = true;
      await Promise.race([etcd.stop(graceMs), clock.sleep(graceMs + killedWithinMs)]);
    },
    leave() {
      hasLeft = true;
    },
    get pid() {
      return etcd.pid();
    },
    get version() {
      return version;
    },
    get crashLooping() {
      // A long run since the last exit ends the crash loop.
      const last = exits.at(-1);
      if (crashLooping && last !== undefined && etcd.pid() !== null && clock.monotonicMs() - last.exitedAtMs > 60_000)
        crashLooping = false;
      return crashLooping;
    },
    get keepsFailing() {
      return keepsFailing(exits, clock.monotonicMs());
    },
    get whyNotStarted() {
      return whyNotStarted;
    },
    get supervision() {
      return kept.value;
    },
  };
}
