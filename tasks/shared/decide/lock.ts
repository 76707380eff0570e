/** Decides who gets the operation lock. Pure. */

import type { LockRecord } from '#model/record/record.ts';
import { Fault } from '#model/reports/faults.ts';
import type { TakeLockInput } from '../tasks.ts';
import { describeRefusedRedrive } from './redrive.ts';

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
 * resumes the work of an ended one gets a new token, and so does the holder after each redrive.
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
  } = request;
  const refusal = whyLockIsRefused(current, request);
  if (refusal !== null) throw new Fault('LockHeld', refusal);
  const heldRedrives = current?.redrives ?? 0;
  // A task from before the last redrive can still be running.
  if (current?.holder === execution && heldRedrives > redrives) return current;
  const again = current?.holder === execution && heldRedrives === redrives;
  const takenOver = holderEnded || redrives > 0 ? (current?.since ?? current?.token) : undefined;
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
    ...(allowsJoining && { allowsJoining }),
    ...(isDrill && { isDrill }),
  };
}

function whyLockIsRefused(current: LockRecord | null, request: LockRequest): string | null {
  const { cluster, execution, nowMs, holderEnded, redrives = 0 } = request;
  if (current?.holder === execution) return null;
  if (redrives > 0) return describeRefusedRedrive(current, execution);
  if (current?.holder === undefined || holderEnded) return null;
  const { holder, takenAt, purpose, leaseUntilMs = 0 } = current;
  const lease = leaseUntilMs < nowMs ? 'its lease has expired, so it may have crashed' : 'its lease is valid';
  return `${holder} has held the operation lock of cluster ${cluster} since ${takenAt} (${purpose}); ${lease}`;
}

/** Returns a problem if another operation holds the lock, unless it has ended and this one may take over. */
export function lockProblems({
  lock,
  holderEnded,
}: {
  readonly lock: LockRecord | null;
  readonly holderEnded: boolean;
}): readonly string[] {
  if (lock?.holder === undefined || holderEnded) return [];
  return [`${lock.holder} has held the operation lock since ${lock.takenAt} (${lock.purpose})`];
}
