/** Decides who gets the operation lock. Pure. */

import type { LockRecord } from '#model/record/record.ts';
import { Fault } from '#model/reports/faults.ts';
import type { Wording } from '#model/reports/findings.ts';
import { ownProgram, toRun } from '#model/reports/wayOut.ts';
import { describeRefusedRedrive } from '../../executions/decide/redriveRules.ts';
import type { TakeLockInput } from '../../sharedTasks.ts';

export interface LockRequest extends Readonly<TakeLockInput> {
  readonly cluster: string;
  readonly nowMs: number;
  /** Whether the current holder has ended, and this execution may take over its lock. */
  readonly holderEnded: boolean;
}

/**
 * Returns whether an execution may take over the lock of one that has ended. The same state machine continues its work.
 * RecoverCluster replaces every member, whatever operation was under way.
 * @param holder and execution: ARNs
 */
export function mayTakeOver(holder: string, execution: string): boolean {
  const getMachineArn = (arn: string) => arn.split(':').slice(0, -1).join(':');
  if (!holder.includes(':execution:')) return false;
  return getMachineArn(holder) === getMachineArn(execution) || getMachineArn(execution).endsWith('-RecoverCluster');
}

/**
 * Returns the lock for a new holder. The function is idempotent: the same holder keeps its token. An execution that
 * resumes the work of an ended one gets a new token, and so does the holder after each redrive and each new plan.
 * @throws Fault `LockHeld` if another execution holds the lock, even if its lease has expired: an operator must resume
 * or abandon that one
 */
export function buildLock(current: LockRecord | null, request: LockRequest): LockRecord {
  const {
    cluster,
    execution,
    purpose,
    nowMs,
    leaseSeconds,
    allowsJoining,
    isDrill,
    holderEnded,
    redrives = 0,
    replans = 0,
  } = request;
  const refusal = whyLockIsRefused(current, request);
  if (refusal !== null) throw new Fault('LockHeld', refusal);
  const plansAhead = comparePlans(request, current ?? {});
  // A task from before the last plan can still be running.
  if (current?.holder === execution && plansAhead < 0) return current;
  const again = current?.holder === execution && plansAhead === 0;
  const takenOver = holderEnded || redrives + replans > 0 ? (current?.since ?? current?.token) : undefined;
  const since = again ? current.since : takenOver;
  return {
    cluster,
    item: 'lock',
    holder: execution,
    purpose,
    token: again ? current.token : (current?.token ?? 0) + 1,
    takenAt: again ? (current.takenAt ?? '') : new Date(nowMs).toISOString(),
    leaseUntilMs: nowMs + leaseSeconds * 1000,
    ...(since !== undefined && { since }),
    ...(redrives > 0 && { redrives }),
    ...(replans > 0 && { replans }),
    ...(current?.rebalancingSuspendedIn && { rebalancingSuspendedIn: current.rebalancingSuspendedIn }),
    ...(allowsJoining && { allowsJoining }),
    ...(isDrill && { isDrill }),
  };
}

type PlanCounts = Pick<LockRecord, 'redrives' | 'replans'>;

/** Returns a positive number if the first is a later plan of the execution than the second, and 0 for the same plan. */
function comparePlans(first: PlanCounts, second: PlanCounts): number {
  return (first.redrives ?? 0) - (second.redrives ?? 0) || (first.replans ?? 0) - (second.replans ?? 0);
}

function whyLockIsRefused(current: LockRecord | null, request: LockRequest): Wording | null {
  const { cluster, execution, nowMs, holderEnded, redrives = 0, replans = 0 } = request;
  if (current?.holder === execution) return null;
  if (replans > 0) return `${execution} has lost the operation lock of cluster ${cluster}`;
  if (redrives > 0) return describeRefusedRedrive(current, execution);
  if (current?.holder === undefined || holderEnded) return null;
  const { takenAt, leaseUntilMs = 0 } = current;
  const lease = leaseUntilMs < nowMs ? 'its lease has expired, so it may have crashed' : 'its lease is valid';
  return {
    text: `${nameHolder(current)} has held the operation lock of cluster ${cluster} since ${takenAt}; ${lease}. ${nextStep}`,
    ways: [seeHolder],
  };
}

const nextStep = 'Wait until it has ended';
const seeHolder = toRun('see whether that operation has halted, and its ways out', ownProgram, 'status');

/** Returns `execution NAME` for an ARN. The console lists executions by that name. */
export function nameExecution(holder: string): string {
  return holder.includes(':execution:') ? `execution ${holder.split(':').at(-1)}` : holder;
}

/** Returns `RollingUpgrade (execution NAME)`. */
export function nameHolder({ holder = '', purpose = 'an operation' }: Pick<LockRecord, 'holder' | 'purpose'>): string {
  return `${purpose} (${nameExecution(holder)})`;
}

/**
 * Returns a problem if another operation holds the lock, unless it has ended and this one may take over.
 * @param advice a sentence without its full stop
 */
export function lockProblems(
  { lock, holderEnded }: { readonly lock: LockRecord | null; readonly holderEnded: boolean },
  advice: string = nextStep,
): readonly Wording[] {
  if (lock?.holder === undefined || holderEnded) return [];
  return [
    { text: `${nameHolder(lock)} has held the operation lock since ${lock.takenAt}. ${advice}`, ways: [seeHolder] },
  ];
}

/** Returns how an operator frees a recovery from the running holder of the lock; null if that is no other operation. */
export function adviseToStop({ holder, purpose }: LockRecord): string | null {
  if (!holder?.includes(':execution:') || purpose === 'RecoverCluster') return null;
  return `Before a recovery, stop the execution ${holder}`;
}

/** Returns the lock of an operation that also counts with these instances. An operation without a list gets none. */
export function withInstances(lock: LockRecord, instanceIds: readonly string[]): LockRecord {
  if (lock.instances === undefined) return lock;
  return { ...lock, instances: [...new Set([...lock.instances, ...instanceIds])] };
}
