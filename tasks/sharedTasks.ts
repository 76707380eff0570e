/** Tasks that several operations share. */
import type { FaultFacts } from '#model/reports/faults.ts';
import { lockAccess, type Permissions } from './permissions.ts';

/** The event that a state sends (workflows/states/step.ts). */
export interface TaskEvent {
  readonly task: string;
  readonly input: unknown;
  /** Name of the state. */
  readonly state: string;
  /** ARN of the execution. */
  readonly execution: string;
  /** How often it has been redriven. A task refuses an event without it. */
  readonly redrives?: number;
  /** The same of the execution that has started an internal machine. */
  readonly parent?: Pick<TaskEvent, 'execution' | 'redrives'>;
}

export interface SharedTasks {
  takeLock: { input: TakeLockInput; output: { token: number } };
  releaseLock: { input: { execution: string; token: number }; output: { released: true } };
  storeRelease: { input: { version: string }; output: { stored: readonly string[] } };
  /** `halting`: ARN of the execution that keeps the lock after this failure. The output then has a summary. */
  explainFailure: {
    input: { failure: Caught; halting?: string; isNested?: boolean; stateInput?: { notStored?: Caught } };
    output: Explanation & { actions?: string };
  };
  /** With `hop` and `previous`, as for `chooseMember`, the function of upgrades also chooses the next member. */
  awaitHealthyCluster: { input: LockHolder & { hop?: HopTarget; previous?: string }; output: HealthReport };
  halt: {
    input: { error: string; cause: string; taskToken: string; redrives: number; knownRedrives: number };
    output: { resumes: boolean };
  };
  takeLockAgain: { input: TakeLockInput & { redrives: number }; output: { token: number } };
  /** `waitSeconds`: how long the operation may wait for a successor. */
  findLoss: {
    input: LockHolder & { failure: Caught; waitSeconds: number };
    output: Loss | { continues: false };
  };
  checkStrength: {
    input: LockHolder & { loss: Loss };
    output: { isFull: boolean; waitsFor: readonly string[]; waitSeconds: number };
  };
}

/** A loss after which the operation continues. */
export interface Loss {
  /** For a person. */
  readonly summary: string;
  readonly continues: true;
  /** Start of the wait in ISO 8601. */
  readonly beganAt: string;
  /** Such as `i-0123 was lost`. */
  readonly what: string;
  /** ISO 8601. The operation halts if the cluster lacks its full strength then. */
  readonly deadline: string;
  /** ISO 8601. The end of the operator's pause after a member. */
  readonly pausesUntil: string;
  /** The silent members, if AWS has reported no loss. The operation halts at `until` (ISO 8601), unless AWS has by then. */
  readonly silence?: { readonly members: readonly string[]; readonly until: string };
  /** As in the lock, including the plan that follows. */
  readonly replans: number;
}

/** The fields of an upgrade's `Hop` that say how each member has to run. */
export interface HopTarget {
  readonly to: string;
  readonly snapshotCount: number;
  readonly v2Api: boolean;
}

export interface HealthReport {
  readonly members: readonly HealthyMember[];
  /** The next member by the same answers, and when it was chosen, in epoch milliseconds. */
  readonly choice?: { readonly next: NextMember; readonly atMs: number };
}

export interface HealthyMember {
  /** Its name, which is its instance id. */
  readonly member: string;
  /** X.Y.Z */
  readonly version: string;
  readonly leads: boolean;
}

/** Input of the task that checks a redrive, and returns the request with which the execution plans again. */
export interface RedriveInput<Request> {
  execution: string;
  /** Of the execution. */
  input: Readonly<Record<string, unknown>>;
  request: Request;
  /** The execution has not ended, but continues after a lost instance. It keeps its time limit and its consents. */
  isAfterLoss?: boolean;
}

/** An error as a state machine catches it. A failure can lack both values, which are then null. */
export interface Caught {
  readonly Error?: string | null;
  readonly Cause?: string | null;
}

/** A caught error as data. It has no code if only a sentence is known, as from an execution of 2.0. */
export interface Failure extends FaultFacts {
  readonly error: string;
  /** What has happened, without the ways out. */
  readonly text: string;
}

/** The output of the state that explains a failure. Commands, the page and parent executions read it. */
export interface Explanation extends Failure {
  /** For the console: the text, the ways out and the runbook. */
  readonly cause: string;
  /** Of a halt, for the console: where it has halted, and how to continue. */
  readonly summary?: string;
  /** Of a halt, such as `at member 2 of 3 (i-0123): its agent does not answer`. */
  readonly finding?: string;
}

export interface TakeLockInput {
  /** ARN of the execution. */
  execution: string;
  purpose: string;
  leaseSeconds: number;
  /** Whether new instances may join while the lock is held. */
  allowsJoining: boolean;
  /** As in the lock. */
  isDrill?: boolean;
  /** Set by a redriven holder, which needs a new token. */
  redrives?: number;
  /** Set by a holder that has planned again after a lost instance, which needs one too. */
  replans?: number;
}

/** Part of the input of every task that works under the lock. */
export interface LockHolder {
  /** ARN of the execution. */
  execution: string;
  /** Fencing token. */
  token: number;
  /** Duration of the lease from now on. Longer than the longest wait that may follow. */
  leaseSeconds: number;
  /** Pause after the task, by which the lease is longer. Default: 0. */
  pauseSeconds?: number;
}

/** The next member of an operation that changes all members, one by one. */
export interface NextMember {
  readonly step: 'upgrade' | 'reconfigure' | 'done';
  /** Name of the member, which is its instance id. Empty if all members are done. */
  readonly member: string;
  readonly leads: boolean;
  readonly remaining: number;
  /** Names of all members. */
  readonly members: readonly string[];
  /** The members that follow this one, in the expected order. The others are done. */
  readonly later: readonly string[];
}

/** A task that sends a command to an agent. The agent finishes the state with the task token. */
export interface AgentTask<Input> {
  input: Input & LockHolder & { taskToken: string };
  /** The last event of the history has it while the agent works. `summary` is for a person. */
  output: { summary?: string; commandId: string };
}

export const sharedTasks: Permissions<SharedTasks> = {
  // Each operation's own tasks have the permission to describe its executions. All take over from a drill.
  takeLock: [...lockAccess, 'describeDrills'],
  releaseLock: lockAccess,
  storeRelease: ['listReleases', 'storeReleases'],
  explainFailure: ['readRecord', 'describeGroup', 'describeInstances'],
  awaitHealthyCluster: [...lockAccess, 'describeGroup', 'sendCommand'],
  halt: ['finishStates'],
  takeLockAgain: lockAccess,
  findLoss: [...lockAccess, 'describeGroup', 'describeInstances', 'sendCommand'],
  checkStrength: [...lockAccess, 'describeGroup', 'describeInstances', 'sendCommand'],
};
