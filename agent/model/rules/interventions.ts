/**
 * All that an agent does to a running member: whether the operator's pause (record/pause.ts) stops it, and how often it
 * may repeat. duties/runtime/interventions.ts applies both, and counts each restart and move. Pure.
 *
 * What is not listed continues in a pause, such as the start of a crashed etcd, joining, leaving, the removal of a lost
 * member, names, auth and the archive. Data is replaced once a day at most, by a claim (replacement.ts, data/memberData.ts).
 */
import type { InterveningDuty } from './lockRules.ts';
import type { StopPurpose } from './stopping.ts';

/** Why the leadership moves. successors.ts says where to. */
export type Move =
  | 'handOver'
  | 'slowLeader'
  | 'unexplainedSlowLeader'
  | 'betterLeader'
  | 'unreachedLeader'
  | 'wrongData'
  | 'damagedLeader'
  | 'takeover';

export type Intervention = StopPurpose | Move | InterveningDuty;

export interface DoneIntervention {
  readonly intervention: Intervention;
  /** Whose agent did it. */
  readonly instanceId: string;
  /** Epoch milliseconds by AWS's clock. */
  readonly atMs: number;
  readonly why?: string;
}

/** An entry of the agent's file. */
export interface StoredIntervention extends DoneIntervention {
  /** Only from agents of 2.0: the true kind, if `intervention` is a similar one. */
  readonly exactly?: Intervention;
}

export function fromStored({ exactly, ...done }: StoredIntervention): DoneIntervention {
  return { ...done, intervention: exactly ?? done.intervention };
}

/** Item `moves`. */
export interface MovesRecord {
  readonly cluster: string;
  readonly item: 'moves';
  /** Increases with each write. A write names the token that it replaces. */
  readonly token: number;
  readonly moves: readonly DoneIntervention[];
}

interface Brake {
  /** Only these use up its allowance, so that routine work never delays the remedy of a fault. */
  readonly counts: readonly Intervention[];
  /** `cluster`: the action hands the duty to another agent, so those of all agents count. */
  readonly of: 'member' | 'cluster';
  /** The wait after the first, the second and each further one in a row. The last value repeats. */
  readonly waitsMs: readonly number[];
  /**
   * Whether a move counts that etcd has not confirmed. Raft drops writes during each attempt (`stepLeader` in raft.go).
   * That is worth repeating without a brake only if the leader has a fault of its own.
   */
  readonly countsAttempts?: true;
}

const minuteMs = 60_000;
export const longestBrakeMs = 60 * minuteMs;
/** The fault has ended if the remedy was allowed for an hour, and not needed. */
const rowEndsAfterMs = 2 * longestBrakeMs;
/** Two faults in a row can be chance. */
const backOff = [0, minuteMs, 5 * minuteMs, 20 * minuteMs, longestBrakeMs];
/** If the leadership returns at once, the other members may be busy, or their links bad. */
const betweenMovesMs = 2 * minuteMs;
export const takeoversUntilHourly = 12;
const hourlyAfter = (times: number) => [...Array<number>(times - 1).fill(0), longestBrakeMs];

const brakes = {
  sickMember: { counts: ['hung', 'stalledDisk', 'slow'], of: 'member', waitsMs: backOff },
  /** A database that fragments faster has another cause, which an operator must find. */
  defragmentation: { counts: ['defragmentation'], of: 'member', waitsMs: [longestBrakeMs] },
  /** A finding takes four comparisons, until its member is replaced. */
  hash: { counts: ['hash'], of: 'member', waitsMs: hourlyAfter(5) },
  /** A client can stall its next snapshot too. These stay short, since the alternative is that all writes stop. */
  snapshotStream: { counts: ['snapshotStream'], of: 'member', waitsMs: [0, minuteMs, 5 * minuteMs] },
  snapshotStreamWithoutSpace: {
    counts: ['snapshotStreamWithoutSpace'],
    of: 'member',
    waitsMs: [minuteMs, 5 * minuteMs],
  },
  slowLeader: { counts: ['slowLeader'], of: 'member', waitsMs: backOff },
  /** A cause that was not measured on the member may follow the leadership. */
  unexplainedSlowLeader: { counts: ['unexplainedSlowLeader'], of: 'cluster', waitsMs: backOff, countsAttempts: true },
  betterLeader: {
    counts: ['betterLeader', 'slowLeader', 'unexplainedSlowLeader'],
    of: 'cluster',
    waitsMs: backOff.map((ms) => Math.max(ms, betweenMovesMs)),
    countsAttempts: true,
  },
  /**
   * Without pre-vote, a member that returns can depose the new leader. The waits begin later than those of `betterLeader`,
   * so that they never keep a leader which that move has chosen just before its link broke again.
   */
  unreachedLeader: { counts: ['unreachedLeader'], of: 'cluster', waitsMs: [0, ...backOff], countsAttempts: true },
  /** Such a member cannot be replaced before it has handed over, so this does not back off. */
  unsoundLeader: { counts: ['wrongData', 'damagedLeader'], of: 'member', waitsMs: [betweenMovesMs] },
  /** Each move renews all leases, so that long ones would never expire. The item `leadership` has the times. */
  takeover: { counts: ['takeover'], of: 'member', waitsMs: hourlyAfter(takeoversUntilHourly) },
} as const satisfies Record<string, Brake>;

interface Rule {
  /** Completes "the agent would ...". */
  readonly does: string;
  /** `runs`: it keeps the data safe, or a person has started it. `runsForOperation`: if the lock allows restarts. */
  readonly inPause: 'stops' | 'runs' | 'runsForOperation';
  /**
   * Absent: its cause does not repeat by itself, such as a deployment, an operation or a partition. The bound on the log
   * is a setting that rises only after a day (process/logLoad.ts).
   */
  readonly brake?: Brake;
}

const rules: Readonly<Record<Intervention, Rule>> = {
  // Stops of etcd (stopping.ts)
  settings: { does: 'restart etcd for its settings', inPause: 'runsForOperation' },
  certificates: { does: 'restart etcd for certificates, or to end access', inPause: 'runs' },
  settingsWithoutSpace: { does: 'restart etcd for its settings under NOSPACE', inPause: 'runs' },
  defragmentation: { does: 'defragment the database', inPause: 'stops', brake: brakes.defragmentation },
  defragmentationWithoutSpace: { does: 'defragment a database under NOSPACE', inPause: 'runs' },
  snapshotStream: { does: 'restart etcd to end a snapshot', inPause: 'stops', brake: brakes.snapshotStream },
  snapshotStreamWithoutSpace: {
    does: 'restart etcd to end a snapshot under NOSPACE',
    inPause: 'runs',
    brake: brakes.snapshotStreamWithoutSpace,
  },
  hash: { does: 'drain the member for a hash of its data', inPause: 'stops', brake: brakes.hash },
  operationStep: { does: 'restart etcd for an operation', inPause: 'runs' },
  rollback: { does: 'restart etcd to undo the step of an operation', inPause: 'runs' },
  removal: { does: 'stop etcd to remove its member', inPause: 'runs' },
  drill: { does: 'cause the failure of a drill', inPause: 'stops' },
  cutOff: { does: 'restart a partitioned etcd', inPause: 'stops' },
  hung: { does: 'restart a hung etcd', inPause: 'stops', brake: brakes.sickMember },
  stalledDisk: { does: 'restart an etcd whose disk stalls', inPause: 'stops', brake: brakes.sickMember },
  slow: { does: 'restart a slow etcd', inPause: 'stops', brake: brakes.sickMember },
  failedFlags: { does: 'restart etcd with the proven flags', inPause: 'runs' },
  recovery: { does: 'stop etcd for a recovery', inPause: 'runs' },
  regionGivenUp: { does: 'stop etcd in a region that was given up', inPause: 'runs' },
  fenced: { does: 'stop an etcd whose writes would be thrown away', inPause: 'runs' },
  termination: { does: 'stop etcd to save its data', inPause: 'runs' },

  // Moves of the leadership
  handOver: { does: 'transfer the leadership', inPause: 'runs' },
  slowLeader: { does: 'transfer the leadership from a slow member', inPause: 'stops', brake: brakes.slowLeader },
  unexplainedSlowLeader: {
    does: 'transfer the leadership from a member that answers late',
    inPause: 'stops',
    brake: brakes.unexplainedSlowLeader,
  },
  betterLeader: { does: 'transfer the leadership to a preferred member', inPause: 'stops', brake: brakes.betterLeader },
  unreachedLeader: {
    does: 'transfer the leadership to a member that more voters reach',
    inPause: 'stops',
    brake: brakes.unreachedLeader,
  },
  wrongData: { does: 'transfer the leadership from differing data', inPause: 'runs', brake: brakes.unsoundLeader },
  damagedLeader: {
    does: 'transfer the leadership from a damaged member',
    inPause: 'runs',
    brake: brakes.unsoundLeader,
  },
  takeover: { does: 'take over the leadership', inPause: 'runs', brake: brakes.takeover },

  // Duties (lockRules.ts)
  replaceData: { does: 'replace the data of an etcd that keeps failing', inPause: 'stops' },
  replaceDamagedData: { does: 'replace damaged data', inPause: 'stops' },
  replaceDifferingData: { does: 'replace data that differs', inPause: 'stops' },
  replaceInstance: { does: 'replace the instance for its data volume', inPause: 'stops' },
  takeAgentRelease: { does: 'update itself', inPause: 'stops' },
};

export function getInterventionRule(intervention: Intervention): Rule {
  return rules[intervention];
}

/** Returns whether the brake of another agent counts it. */
export function isShared(intervention: Intervention): boolean {
  return Object.values<Brake>(brakes).some(({ of, counts }) => of === 'cluster' && counts.includes(intervention));
}

/**
 * Returns until when the brake holds an intervention back; null if it may happen.
 * @param done what this agent has done, and for a brake of the cluster also the others
 * @param nowMs epoch milliseconds by AWS's clock
 */
export function findBrakeEndMs(
  intervention: Intervention,
  done: readonly Pick<DoneIntervention, 'intervention' | 'atMs'>[],
  nowMs: number,
): number | null {
  const { counts = [], waitsMs = [] } = getInterventionRule(intervention).brake ?? {};
  const timesMs = done
    .filter((one) => counts.includes(one.intervention))
    .map(({ atMs }) => atMs)
    // A time from a wrong clock must not hold the brake for days.
    .filter((atMs) => atMs <= nowMs + minuteMs)
    .sort((a, b) => b - a);
  const beforeRow = timesMs.findIndex((atMs, at) => (timesMs[at - 1] ?? nowMs) - atMs >= rowEndsAfterMs);
  const count = beforeRow < 0 ? timesMs.length : beforeRow;
  const waitMs = waitsMs[Math.min(count, waitsMs.length) - 1] ?? 0;
  const untilMs = (timesMs[0] ?? 0) + waitMs;
  return waitMs > 0 && nowMs < untilMs ? untilMs : null;
}

const keptForMs = 24 * longestBrakeMs;
/** More than any brake tells apart, except that of takeovers. */
const keptOfEach = 6;

/** Returns those that the brakes and `status` still need, the oldest first. */
export function selectRecent(done: readonly DoneIntervention[], nowMs: number): readonly DoneIntervention[] {
  const listLater = (at: number) => done.slice(at + 1).filter((one) => one.intervention === done[at]?.intervention);
  return done.filter(({ atMs }, at) => nowMs - atMs < keptForMs && listLater(at).length < keptOfEach);
}
