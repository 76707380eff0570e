/** A cluster without members: where its data is, and which instance restarts it. Pure. */
import type { RevokedLeases } from '../data/leases.ts';
import type { Problem } from '../reports/problems.ts';
import type { DataEnd } from './logEnd.ts';

/**
 * Item `dormant` of the cluster record. The last member writes it before it leaves a cluster that wants no members. One
 * new instance claims it, starts the cluster with the data, and sets `resumedAt`. The others join after that.
 */
export interface DormantRecord {
  readonly cluster: string;
  readonly item: 'dormant';
  /** Increases with each write. A write names the token that it replaces. */
  readonly token: number;
  readonly data: StoredData;
  readonly claim?: DormantClaim;
  /** How many times etcd has exited while it loaded the data. */
  readonly notLoaded?: number;
  /** ISO 8601. From then on, the data in the bucket is older than the cluster's. */
  readonly resumedAt?: string;
  /** Names of etcd's alarms at that time. Absent: an agent before 1.1 has started the cluster. */
  readonly alarms?: readonly string[];
  /** What the instance with the claim has not achieved when it restored the data; absent: nothing. */
  readonly shortfalls?: readonly Problem[];
}

/** An archive of a stopped member's data directory in the cluster's bucket, or a backup if all members were lost. */
export interface StoredData {
  readonly key: string;
  readonly bytes: number;
  /** Hex. */
  readonly sha256: string;
  /** X.Y.Z that wrote it. The cluster restarts with this release, not with that of its bootstrap. */
  readonly etcdVersion: string;
  /** Whether the v2 API was enabled (3.4 and 3.5). */
  readonly v2Api: boolean;
  /** Instance id. */
  readonly member: string;
  /** null if etcd did not answer before it was stopped. */
  readonly clusterId: string | null;
  /** Raft index. The data contains at least this entry. */
  readonly raftIndex: number | null;
  /** ISO 8601 */
  readonly storedAt: string;
  /** ISO 8601: it has every write that was acknowledged before. Absent: unknown, or no recovery has chosen it. */
  readonly completeUntil?: string;
  /** ISO 8601: when a clone has read this state from the archive of another cluster. */
  readonly clonedAt?: string;
  /** Key of the backup in the archive of which this is a copy. If etcd rejects it, an earlier one can replace it. */
  readonly base?: string;
  /** Which newer backups were skipped, and whether this data is doubtful. */
  readonly warnings?: readonly string[];
  /** Keys of the archived log since a backup, in order. */
  readonly log?: readonly string[];
  /** Raft index of the last entry of that log to restore; absent: all entries. */
  readonly until?: number;
  /**
   * Set for data that may be older than what clients have seen: the revisions continue above this one, so that watches
   * of old clients end.
   */
  readonly raisesRevisionsTo?: number;
  /**
   * How many revisions clients may have seen after it. Used instead for data with keys of the v2 API, and for that of
   * etcd before 3.2: no tool can convert it. A last member without a quorum sets only this one.
   */
  readonly passesRevisions?: number;
  /** The leases that are revoked before clients connect; absent: none. */
  readonly revokesLeases?: RevokedLeases;
  /** The operator has accepted that etcd had marked the data as corrupt, so that alarm is disarmed. */
  readonly clearsCorrupt?: true;
  /** Key of a damaged object of the archive. The writes that only the archive had from there on are lost. */
  readonly damagedObject?: string;
  /** End of the log of the last member. Absent for other data, and in items from before 1.1. */
  readonly end?: DataEnd;
  /**
   * Members whose disks may have later writes, because the last member had no quorum. Their instances are kept. No
   * instance starts with this data until each has compared its log, or RecoverCluster has chosen it. Absent: none.
   */
  readonly unchecked?: readonly string[];
  /** ISO 8601, beside `unchecked`: when the cluster had last started from stored data. An older archive has another log. */
  readonly lastStartAt?: string;
  /** It was stored after the last backup of a deletion, so a return can restore another state instead. */
  readonly followsLastBackup?: true;
  /** Writes that another source knew of, and that this data lacks: how many at least, and a sentence with the remedy. */
  readonly loss?: { readonly writes: number; readonly text: string };
  /** ISO 8601, for a recovery of the newest state: no record shows whether it has all writes after this time. */
  readonly unknownSince?: string;
  /** Why this state may never have existed. Only items from before 1.1 have it here, and not in `warnings`. */
  readonly doubt?: string;
}

/** Acknowledged writes that can be missing after a loss: five seconds of a busy cluster. */
export const mostLostWrites = 20_000;

export interface DormantClaim {
  readonly instanceId: string;
  /** Availability zone. */
  readonly zone: string;
  /** ISO 8601 */
  readonly claimedAt: string;
}

/** Returns whether the cluster has no members and waits for an instance that restarts it. */
export function isDormant(record: DormantRecord | null): record is DormantRecord & { readonly resumedAt?: undefined } {
  return record !== null && record.resumedAt === undefined;
}

/**
 * Returns whether the stored data of another member, or a backup that the operator has chosen, replaces this member's
 * data. This member's data is then older. An instance with the claim has started from the stored data, and has newer
 * data.
 */
export function isSuperseded(record: DormantRecord | null, instanceId: string): boolean {
  return isDormant(record) && record.data.member !== instanceId && record.claim?.instanceId !== instanceId;
}

/** Returns whether the disk of an instance may have later writes than the stored data. */
export function isUnchecked(record: DormantRecord | null, instanceId: string): boolean {
  return isDormant(record) && record.data.unchecked?.includes(instanceId) === true;
}

/** Returns the stored data if it may lack acknowledged writes, so that no instance starts with it; otherwise null. */
export function findUncheckedData(record: DormantRecord | null): StoredData | null {
  return isDormant(record) && record.claim === undefined && record.data.unchecked?.length ? record.data : null;
}

/** Returns whether an instance may end, because the stored data has every acknowledged write of its disk. */
export function isCovered(record: DormantRecord | null, instanceId: string): boolean {
  return isDormant(record) && record.claim?.instanceId !== instanceId && !isUnchecked(record, instanceId);
}

export interface ResumeFacts {
  readonly record: DormantRecord;
  readonly instanceId: string;
  /** Whether EC2 reports that the instance with the claim is terminated. */
  readonly claimantIsGone: boolean;
  /** Whether the home region must restart the cluster: it has the quorum, and wants members. */
  readonly leftToHome: boolean;
}

export interface ResumeDecision {
  readonly action: 'claim' | 'start' | 'wait';
  readonly reason: string;
}

/**
 * Selects exactly one instance to restart the cluster. A claim ends if its instance is terminated, or gives it up
 * before it has the data, never after a timeout.
 */
export function decideResume({ record, instanceId, claimantIsGone, leftToHome }: ResumeFacts): ResumeDecision {
  const { claim, data } = record;
  const stored = `the data that ${data.member} saved at ${data.storedAt}`;
  if (claim?.instanceId === instanceId) return { action: 'start', reason: `the cluster starts from ${stored}` };
  if (claim !== undefined && !claimantIsGone)
    return {
      action: 'wait',
      reason: `${claim.instanceId} starts the cluster from ${stored}: this instance joins then`,
    };
  const unchecked = findUncheckedData(record)?.unchecked ?? [];
  if (unchecked.length > 0)
    return {
      action: 'wait',
      reason: `${unchecked.join(', ')} may have later writes than ${stored}: start those instances. If they are terminated, only a recovery starts the cluster`,
    };
  if (leftToHome) return { action: 'wait', reason: `an instance of the home region starts the cluster from ${stored}` };
  const before = claim === undefined ? '' : `; ${claim.instanceId}, which had claimed it, is terminated`;
  return { action: 'claim', reason: `this instance claims ${stored}${before}` };
}
