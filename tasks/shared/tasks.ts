/** Tasks that several operations share. */
import { lockAccess, type Permissions } from './permissions.ts';

export interface SharedTasks {
  takeLock: { input: TakeLockInput; output: { token: number } };
  releaseLock: { input: { execution: string; token: number }; output: { released: true } };
  storeRelease: { input: { version: string }; output: { stored: readonly string[] } };
  explainFailure: { input: { failure: Caught }; output: Explanation };
}

/** An error as a state machine catches it. A failure can lack both values, which are then null. */
export interface Caught {
  readonly Error?: string | null;
  readonly Cause?: string | null;
}

export interface Explanation {
  readonly error: string;
  readonly cause: string;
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
}

/** A task that sends a command to an agent. The agent finishes the state with the task token. */
export interface AgentTask<Input> {
  input: Input & LockHolder & { taskToken: string };
  output: { commandId: string };
}

export const sharedTasks: Permissions<SharedTasks> = {
  // Each operation's own tasks have the permission to describe its executions. All take over from a drill.
  takeLock: [...lockAccess, 'describeDrills'],
  releaseLock: lockAccess,
  storeRelease: ['listReleases', 'storeReleases'],
  explainFailure: [],
};
