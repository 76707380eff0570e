/**
 * Decides whether a quorum is permanently lost. Only EC2 can prove that an instance no longer exists. A missing
 * response proves nothing.
 */
import type { DormantRecord, StoredData } from '../record/dormant.ts';
import type { LogEnd } from '../record/logEnd.ts';
import type { LockRecord } from '../record/record.ts';
import type { RecoveringRecord } from '../record/recoveryRecord.ts';
import type { Problem } from '../reports/problems.ts';
import { assess } from './assessment.ts';

export interface OtherMember {
  /** Instance id, or the name of a member that is not an instance of the cluster. */
  readonly name: string;
  /** `running`, `stopped`, ...; null if EC2 does not know it. */
  readonly state: string | null;
  /** EC2 of its region reports it as terminated, or as unknown while its group does not contain it. */
  readonly gone: boolean;
  /** Its group terminates it, and it is stopped or its lifecycle hook has expired. Absent: it is not. */
  readonly isStranded?: boolean;
  /** End of its log when it had lost its leader; null if its agent has not recorded it. */
  readonly log: LogEnd | null;
}

/**
 * Returns the problem of a quorum that is permanently lost because too many members are terminated.
 * @param listed names of all members; null if they are unknown: then all others must be terminated
 * @param silentRegions their instances are among the others only if they are listed
 */
export function findPermanentQuorumLoss(
  listed: readonly string[] | null,
  others: readonly OtherMember[],
  silentRegions: readonly string[] = [],
): Problem | null {
  const lost = others.filter(({ name, gone }) => gone && (listed?.includes(name) ?? true)).map(({ name }) => name);
  const isLost =
    listed === null
      ? lost.length > 0 && lost.length === others.length && silentRegions.length === 0
      : isRecoveryRequired(listed, lost);
  if (!isLost) return null;
  const text = `the quorum is permanently lost: ${lost.sort().join(', ')} are terminated`;
  return { text, heading: 'quorum-permanently-lost' };
}

function isRecoveryRequired(listed: readonly string[], lost: readonly string[]): boolean {
  const members = lost.map((id) => ({ id, state: 'lost' as const }));
  return assess({ members, lists: [listed.map((id) => ({ id }))] }).judgeRecovery() === 'required';
}

/** Compares logs as raft does in an election. */
export function reachesFurther(log: LogEnd, than: LogEnd): boolean {
  return log.lastTerm === than.lastTerm ? log.lastIndex > than.lastIndex : log.lastTerm > than.lastTerm;
}

/**
 * Returns the recovery whose execution has the operation lock, or had it when it failed or was stopped; null: none.
 * After the lock was freed, its choices no longer count. An execution that took over the lock may have failed before it
 * wrote a record.
 */
export function findRecoveryUnderLock(
  recovering: RecoveringRecord | null,
  lock: LockRecord | null,
): RecoveringRecord | null {
  if (recovering === null || lock?.holder === undefined) return null;
  const isHeld = recovering.token >= (lock.since ?? lock.token) && recovering.token <= lock.token;
  return isHeld ? recovering : null;
}

/** After this many failed starts, RecoverCluster chooses other data. A single failure can have another cause. */
export const loadAttempts = 2;

/** Returns the name under which the item `recovering` lists data that etcd could not load. */
export function getSourceName({ base, member }: Pick<StoredData, 'base' | 'member'>): string {
  return base ?? member;
}

/** The folders of clones in the bucket begin with this. */
export const clonesPrefix = 'data/restored/';

/** Returns whether etcd has rejected the backup of a clone. ClusterBootstrap then chooses an earlier one. */
export function isRejectedClone({ data, notLoaded = 0 }: Pick<DormantRecord, 'data' | 'notLoaded'>): boolean {
  return notLoaded >= loadAttempts && data.base !== undefined && data.key.startsWith(clonesPrefix);
}

/** Returns whether a state machine replaces the stored data: no instance may start the cluster with it. */
export function isReplaced(
  { data, notLoaded = 0 }: Pick<DormantRecord, 'data' | 'notLoaded'>,
  recovering: RecoveringRecord | null,
  lock: LockRecord | null,
): boolean {
  if (isRejectedClone({ data, notLoaded })) return true;
  const recovery = findRecoveryUnderLock(recovering, lock);
  if (recovery === null || recovery.endedAt !== undefined) return false;
  return notLoaded >= loadAttempts || !hasChosen(recovery, { data });
}

/** What `hasChosen` needs. */
export type RecoveryChoice = Pick<RecoveringRecord, 'chosenAt' | 'folder' | 'notLoaded'>;

/** Returns whether a recovery has chosen its data. The new cluster can have stored later data since. */
export function hasChosen(
  { chosenAt, folder, notLoaded = [] }: RecoveryChoice,
  dormant: { readonly data: Pick<StoredData, 'key' | 'base' | 'member'> } | null,
): boolean {
  if (chosenAt !== undefined) return true;
  return dormant?.data.key.startsWith(folder) === true && !notLoaded.includes(getSourceName(dormant.data));
}
