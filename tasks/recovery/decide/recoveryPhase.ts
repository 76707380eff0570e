/**
 * Decides whether RecoverCluster continues the last recovery or begins a new one: `findRecoveryPhase` finds the phase,
 * and `actions` has what a request does in it. Pure.
 *
 * agent/model/rules/recovery.ts decides whether a recovery has the lock and has chosen its data, because agents use the
 * same rules. serving.ts decides whether the members serve.
 */
import type { ArchiveRecord } from '#model/formats/archive.ts';
import { type DormantRecord, findUncheckedData, isDormant, type StoredData } from '#model/record/dormant.ts';
import type { LockRecord } from '#model/record/record.ts';
import type { RecoveringRecord, StoredMemberData } from '#model/record/recoveryRecord.ts';
import type { Finding } from '#model/reports/findings.ts';
import { ownProgram, toAmend, toRun } from '#model/reports/wayOut.ts';
import { findRecoveryUnderLock, hasChosen, loadAttempts, type RecoveryChoice } from '#model/rules/recovery.ts';
import type { MemberReport } from '../../cluster/decide/memberReports.ts';
import type { CheckedRecovery } from '../tasks.ts';
import { describeRestorePoint } from './recoveryPlan.ts';
import { toRestoreEarlier } from './refusalWays.ts';
import type { Serving } from './serving.ts';
import { findSnapshotUrl } from './snapshotRules.ts';

export interface PhaseFacts {
  readonly cluster: string;
  readonly reports: readonly MemberReport[];
  readonly serving: Serving;
  /** The last recovery. */
  readonly recovering: RecoveringRecord | null;
  /** The copies of its old members' data. */
  readonly copies: readonly StoredMemberData[];
  readonly dormant: DormantRecord | null;
  readonly lock: LockRecord | null;
  readonly archive: ArchiveRecord | null;
}

export type RecoveryPhase =
  /** No recovery has the lock, or its new cluster has started and was lost again. */
  | 'none'
  /** A recovery has halted before it chose its data, and the old members have not run since. */
  | 'stopped'
  /** The same, but old members have run since, and can have accepted writes. */
  | 'ranAgain'
  /** A recovery has halted after it chose its data. All members belong to the new cluster. */
  | 'chosen';

/** Time in which a recovery that has the lock stops the members. */
const stopsWithinMs = 300_000;

export function findRecoveryPhase({ reports, serving, recovering, dormant, lock, archive }: PhaseFacts): RecoveryPhase {
  const halted = findRecoveryUnderLock(recovering, lock);
  if (halted === null) return 'none';
  const hasStarted = halted.endedAt !== undefined || hasResumed(halted, dormant);
  if (hasStarted && serving.verdict === 'no') return 'none';
  if (hasChosen(halted, dormant)) return 'chosen';
  const isAnyEtcdRunning = reports.some(({ description }) => description !== null && description.etcd.pid !== null);
  const hasArchivedSince =
    archive !== null &&
    lock?.takenAt !== undefined &&
    Date.parse(archive.at) > Date.parse(lock.takenAt) + stopsWithinMs;
  return isAnyEtcdRunning || hasArchivedSince ? 'ranAgain' : 'stopped';
}

/** Returns whether the cluster has started with the data of this recovery, also if it has stored later data since. */
export function hasResumed(recovery: RecoveryChoice, dormant: DormantRecord | null): boolean {
  if (dormant === null || !hasChosen(recovery, dormant)) return false;
  return dormant.resumedAt !== undefined || !dormant.data.key.startsWith(recovery.folder);
}

type Action =
  /** Plans a new recovery. */
  | 'begin'
  /** Continues the halted recovery, whose confirmation still counts. */
  | 'continue'
  /** Continues it, but the request needs its own confirmation. */
  | 'confirmAgain'
  /** Waits for its new cluster. */
  | 'await';

/** What a request does that asks for the same state as the halted recovery (or for none), and for another one. */
const actions: Readonly<Record<RecoveryPhase, Readonly<Record<'same' | 'other', Action>>>> = {
  none: { same: 'begin', other: 'begin' },
  stopped: { same: 'continue', other: 'begin' },
  ranAgain: { same: 'confirmAgain', other: 'begin' },
  chosen: { same: 'await', other: 'begin' },
};

/** What an execution recovers. */
export interface ResolvedRequest {
  /** With the time, the confirmation and the choices of the recovery that it continues. */
  readonly request: CheckedRecovery;
  /** The halted recovery that it continues. */
  readonly continued: RecoveringRecord | null;
  /** Whether that recovery has chosen its data. */
  readonly isChosen: boolean;
  /** For an undo, the data of members from which one is restored. */
  readonly from: readonly StoredMemberData[] | null;
  /**
   * The copies of an unfinished recovery, even if the lock was freed since: an old member may no longer exist. Also the
   * stored data of a survivor.
   */
  readonly copies: readonly StoredMemberData[];
}

/**
 * Returns whether a request continues the halted recovery or begins a new one, and with which data.
 * @param checksum of the requested snapshot file. Another file can have replaced the earlier one at its URL
 */
export function resolveRequest(typedRequest: CheckedRecovery, facts: PhaseFacts, checksum?: string): ResolvedRequest {
  const { cluster, recovering, copies, dormant } = facts;
  const action = actions[findRecoveryPhase(facts)][asksForSame(typedRequest, recovering, checksum) ? 'same' : 'other'];
  const continued = action === 'begin' ? null : recovering;
  const confirm = action === 'confirmAgain' ? typedRequest.confirm : cluster;
  const { leases, acceptCorrupt, ignore } = continued ?? {};
  const choices = { ...(leases && { leases }), ...(acceptCorrupt && { acceptCorrupt }), ...(ignore && { ignore }) };
  // The copies are outdated if the cluster has started from stored data since.
  const current = findLastStart(recovering, dormant).dormantToken === recovering?.dormantToken ? copies : [];
  const survivor = findUncopiedSurvivor(dormant, current);
  return {
    request: continued === null ? typedRequest : { ...choices, ...typedRequest, to: continued.to, confirm },
    continued,
    isChosen: action === 'await',
    from: continued?.from ?? (typedRequest.action === 'undo' ? listReplacedData(facts) : null),
    copies: survivor === null ? current : [...current, convertStoredDataToCopy(survivor)],
  };
}

/** Returns the stored data that waits for a recovery, unless the copies have it. It competes like a member's copy. */
export function findUncopiedSurvivor(
  dormant: DormantRecord | null,
  copies: readonly StoredMemberData[],
): StoredData | null {
  const data = findUncheckedData(dormant);
  return copies.some(({ member }) => member === data?.member) ? null : data;
}

export function convertStoredDataToCopy(data: StoredData): StoredMemberData {
  const { member, key, bytes, sha256, etcdVersion, v2Api, end } = data;
  const log = end === undefined ? null : { lastTerm: end.lastTerm, lastIndex: end.lastIndex };
  return {
    member,
    key,
    bytes,
    sha256,
    etcdVersion,
    v2Api,
    log,
    ...(end?.writes !== undefined && { writes: end.writes }),
  };
}

/**
 * Refuses a relative time while a recovery has halted. An operator who repeats "10m ago" to continue it would begin
 * another one, to a later state.
 */
export function listRelativeTimeRefusals(request: CheckedRecovery, facts: PhaseFacts): readonly Finding[] {
  if (!request.isRelative || findRecoveryPhase(facts) === 'none') return [];
  const to = facts.recovering?.to == null ? '' : ` to ${describeRestorePoint(facts.recovering.to)}`;
  // The halted recovery has its own `ignore`, and a confirmation would accept another loss.
  const omits = (['to', 'ignore', 'confirm'] as const).filter((field) => request[field] != null);
  const ways = [
    toAmend('continue the halted recovery', {}, { omits }),
    toRestoreEarlier(undefined, 'restore the state of an exact time, without the later writes'),
  ];
  return [{ text: `a recovery${to} has halted, and a relative time now means a later state`, ways }];
}

/** Refuses another value of `leases` once the data is chosen: the leases to revoke are stored with that data. */
export function listLeaseRefusals({ isChosen, request, continued }: ResolvedRequest): readonly Finding[] {
  if (!isChosen || request.leases === continued?.leases) return [];
  const ways = [
    toAmend('continue it', {}, { omits: ['leases'] }),
    toRun('end it, so that a new recovery to an earlier time can choose other leases', ownProgram, 'unlock'),
  ];
  return [{ text: 'the halted recovery has chosen its data already, and which leases it revokes', ways }];
}

/** Returns whether a request names the state of the last recovery, or no state. */
function asksForSame({ action, to }: CheckedRecovery, recovering: RecoveringRecord | null, checksum?: string): boolean {
  if (checksum !== undefined) return recovering?.from?.[0]?.snapshotChecksum === checksum;
  // An undo restores copies of members. The only other source in `from` is a snapshot file.
  if (action === 'undo') return recovering?.from !== null && findSnapshotUrl(recovering?.from) === null;
  return to === null || (recovering?.to != null && describeRestorePoint(to) === describeRestorePoint(recovering.to));
}

/**
 * Returns the data that the last recovery has replaced. Data that differed from the majority's, or that etcd could not
 * load, only if there is no other.
 */
function listReplacedData({ recovering, copies, dormant, serving }: PhaseFacts): readonly StoredMemberData[] {
  // A recovery that halted early has replaced nothing.
  if (recovering === null || (!hasChosen(recovering, dormant) && serving.verdict !== 'no')) return [];
  const { differing, notLoaded = [] } = recovering;
  const sound = copies.filter(({ member }) => ![...differing, ...notLoaded].includes(member));
  return sound.length > 0 ? sound : copies;
}

const isOfRecovery = ({ data }: DormantRecord): boolean => data.key.includes('/recovered-');

/**
 * Returns the item `dormant` while the cluster waits for an instance that starts it; otherwise null. A state of the
 * archive that etcd has rejected does not count: the archive can give the same state from another backup.
 */
export function findWaitingData(dormant: DormantRecord | null): DormantRecord | null {
  if (!isDormant(dormant) || findUncheckedData(dormant) !== null) return null;
  const isRejected = dormant.data.member === 'archive' && (dormant.notLoaded ?? 0) >= loadAttempts;
  return isRejected && isOfRecovery(dormant) ? null : dormant;
}

/**
 * Returns when the old cluster had last started from stored data, as in the item `recovering`. What members stored
 * before that is older, and its log cannot be compared.
 */
export function findLastStart(
  lastRecovery: RecoveringRecord | null,
  dormant: DormantRecord | null,
): Pick<RecoveringRecord, 'dormantToken' | 'resumedAt' | 'startedWith'> {
  const { token: dormantToken = 0, resumedAt, data } = dormant ?? {};
  // The cluster has not started with the data that a recovery has chosen.
  const isWaiting = isDormant(dormant) && isOfRecovery(dormant);
  if (!isWaiting || lastRecovery === null)
    return resumedAt === undefined
      ? { dormantToken, resumedAt: findUncheckedData(dormant)?.lastStartAt, startedWith: undefined }
      : { dormantToken, resumedAt, startedWith: data };
  return {
    dormantToken: lastRecovery.dormantToken,
    resumedAt: lastRecovery.resumedAt,
    startedWith: lastRecovery.startedWith,
  };
}
