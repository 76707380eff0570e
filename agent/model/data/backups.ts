/** Decides when a backup is due, and which member makes it: every day, and before a deleted cluster stops. Pure. */

import type { ArchiveRecord } from '../formats/archive.ts';
import type { Problem } from '../reports/problems.ts';
import { toStart } from '../reports/wayOut.ts';

/** Item `backup` of the cluster record. */
export interface BackupRecord {
  readonly cluster: string;
  readonly item: 'backup';
  /** Increases with each write. A write names the token that it replaces. */
  readonly token: number;
  /** Absent before the first backup. */
  readonly last?: LastBackup;
  /** Epoch milliseconds by AWS's clock. Until then a member is making a backup. */
  readonly busyUntilMs: number;
  /** That backup. */
  readonly running?: RunningBackup;
}

export interface RunningBackup {
  /** Instance id. */
  readonly member: string;
  /** ISO 8601: when it began. */
  readonly at: string;
  /** What it has packed so far. */
  readonly bytes: number;
  /** Set for a routine backup, which pauses between its blocks, and gives way to a request. */
  readonly isPaced?: true;
}

/** Item `backup-request` of the cluster record, written for an operator, and when the last backup may not be right. */
export interface BackupRequestRecord {
  readonly cluster: string;
  readonly item: 'backup-request';
  /** ISO 8601. A backup is due until one has begun since. */
  readonly at: string;
}

/** Item `restore-test` of the cluster record: the last test that succeeded, if any, and a later one that failed. */
export interface RestoreTestItem extends Partial<RestoreTestRecord> {
  /** `at` is ISO 8601. */
  readonly failure?: { readonly at: string; readonly cause: string };
  /** Absent without the setting `copyRegion`. */
  readonly copy?: CopyCheck;
}

/** The last check of the archive's copy. Without `state` and `failure`, the copy was too new for a check. */
export interface CopyCheck {
  readonly region: string;
  /** ISO 8601 */
  readonly at: string;
  /** ISO 8601: the copy had all objects to restore this time. */
  readonly state?: string;
  readonly failure?: string;
}

/** A restore test that succeeded. */
export interface RestoreTestRecord {
  readonly cluster: string;
  readonly item: 'restore-test';
  /** ISO 8601: when it ended. */
  readonly at: string;
  /** ISO 8601: until when the restored data was the newest. Without members, it stays the newest. */
  readonly state: string;
  /** Key of the backup in the bucket, which begins with `base/`. */
  readonly base: string;
  /** etcd's revision of the restored data; null for the v2 API. */
  readonly revision: number | null;
  /** Whether the restored data has the hash that a majority of the members had. Releases before 3.3 have none. */
  readonly hashIsEqual: boolean;
}

export interface LastBackup extends BackupFile {
  /** Name of the cluster, and etcd's id of it, lower-case hex; null before the first part of the log. */
  readonly cluster: string;
  readonly clusterId: string | null;
  /** X.Y.Z of the member that made it. */
  readonly etcdVersion: string;
  /** Instance id. */
  readonly member: string;
  /** ISO 8601: when the member began. It contains all earlier writes. */
  readonly at: string;
  /** It contains at least this raft entry. */
  readonly raftIndex: number;
  /** etcd's revision of the data; null for the v2 API. */
  readonly revision: number | null;
  /** Absent for the v2 API, and in backups from before 1.1. */
  readonly databaseBytes?: number;
  /** Whether the member served the v2 API. */
  readonly v2Api: boolean;
  /** X.Y.Z; null before 2.1. */
  readonly clusterVersion: string | null;
  /** Revision when it was complete: it contains none after it; null for the v2 API. */
  readonly lastRevision: number | null;
  /** Archive whose log continues the backup, and the size of that log when the backup began. */
  readonly archive: string;
  readonly archivedBytes: number;
  /** Number of clients' writes that were archived when the backup began. */
  readonly writes: number;
  /** As in the settings when the backup began. S3 copies only new objects. */
  readonly copyRegion: string;
}

/** An object in the cluster's bucket. */
export interface BackupFile {
  readonly key: string;
  readonly bytes: number;
  /** Hex. */
  readonly sha256: string;
}

const hourMs = 3_600_000;
const backupEveryMs = 24 * hourMs;
/** With less archived log than this, a restore is fast enough. */
const leastLogBytes = 64 * 1024 ** 2;
/** etcd loads the restored log into memory, and it is several times larger there. */
const mostLogBytes = 256 * 1024 ** 2;
const overdueMs = 48 * hourMs;
/** The leader begins to archive its log within seconds, unless this cluster did not start it. */
const archiveAwaitedMs = 60_000;
/** A backup slows its member down, so the leader leaves it to the followers for three of their rounds. */
const leftToFollowersMs = 30_000;

export interface BackupFacts {
  readonly record: BackupRecord | null;
  /** Epoch milliseconds by AWS's clock. */
  readonly nowMs: number;
  /** When the cluster was created; null if it was not. */
  readonly createdAtMs: number | null;
  readonly member: {
    readonly healthy: boolean;
    readonly isLeader: boolean;
    readonly isLearner: boolean;
    /** Whether its data differs from that of the other members. */
    readonly differs: boolean;
    readonly hasDamagedLog: boolean;
  };
  /** For how long this member has seen that the cluster needs a backup. */
  readonly neededForMs: number;
  /** Number of voters that this cluster started. */
  readonly voters: number;
  /** null: no log of this cluster was archived yet. */
  readonly archive: Pick<ArchiveRecord, 'id' | 'bytes' | 'gapSince' | 'gaps'> | null;
  /** X.Y.Z; null before 2.1. */
  readonly clusterVersion: string | null;
  /** As in the settings. */
  readonly copyRegion: string;
  /** As in the item `backup-request`. */
  readonly requestedAt?: string | undefined;
}

/** Returns whether this member makes a backup now. A healthy follower makes it, and the leader if no follower does. */
export function isBackupDue(facts: BackupFacts): boolean {
  const { record, nowMs, member, voters, neededForMs } = facts;
  if (!member.healthy || member.isLearner || member.differs || member.hasDamagedLog) return false;
  if (member.isLeader && voters > 1 && neededForMs < leftToFollowersMs) return false;
  return (record?.busyUntilMs ?? 0) <= nowMs && isBackupNeeded(facts);
}

export type BackupNeed = Omit<BackupFacts, 'member' | 'voters' | 'neededForMs'>;

/**
 * Returns whether the cluster needs a backup: once a day, on request, if the archive needs another one, and if the
 * archive has a new `copyRegion`.
 */
export function isBackupNeeded(facts: BackupNeed): boolean {
  const { record, nowMs, createdAtMs, copyRegion } = facts;
  if (createdAtMs === null) return false;
  // The log continues only backups that were made after its beginning.
  if (facts.archive === null && nowMs - createdAtMs < archiveAwaitedMs) return false;
  const last = record?.last;
  if (isRequested(last, facts.requestedAt)) return true;
  if (last?.copyRegion !== copyRegion && copyRegion !== 'none') return true;
  return last === undefined || nowMs - Date.parse(last.at) >= backupEveryMs || !isContinued(last, facts);
}

/** Returns whether a backup was requested after this one began. */
export function isRequested(last: Pick<LastBackup, 'at'> | undefined, requestedAt: string | undefined): boolean {
  return requestedAt !== undefined && (last === undefined || last.at < requestedAt);
}

/** Returns how much archived log makes the backup after one of this size due. */
export function calculateLogBytesPerBackup(backupBytes: number): number {
  return Math.min(Math.max(backupBytes, leastLogBytes), mostLogBytes);
}

/** Returns whether the archived log continues this backup, and is not longer than the data itself. */
function isContinued(last: LastBackup, { archive, clusterVersion }: BackupNeed): boolean {
  if (archive === null) return true;
  // A release may not be able to read the log of a later minor.
  const isSameMinor = clusterVersion === null || clusterVersion === last.clusterVersion;
  const sinceBytes = archive.bytes - last.archivedBytes;
  return archive.id === last.archive && isSameMinor && sinceBytes <= calculateLogBytesPerBackup(last.bytes);
}

/**
 * Returns whether the next backup cannot wait for the end of an operation, which can take days: it was requested, or
 * the archived log would be of no use.
 */
export function isBackupUrgent(
  last: LastBackup | undefined,
  archive: BackupFacts['archive'],
  requestedAt?: string,
): boolean {
  if (isRequested(last, requestedAt)) return true;
  if (archive === null) return false;
  return last?.archive !== archive.id || archive.bytes - last.archivedBytes > 2 * mostLogBytes;
}

export interface LastBackupFacts extends Pick<BackupFacts, 'record' | 'nowMs'> {
  /** When this member noticed the deletion: epoch milliseconds by AWS's clock. */
  readonly sinceMs: number;
  readonly member: Pick<BackupFacts['member'], 'isLearner' | 'differs' | 'hasDamagedLog'> & {
    /** Whether it answers reads and writes, so that it has all data. */
    readonly isCurrent: boolean;
    /** etcd's revision of its data; null for the v2 API; undefined if etcd does not answer. */
    readonly revision: number | null | undefined;
  };
}

export type LastBackupStep = 'make' | 'copy' | 'wait' | 'leave';

/** The members of a deleted cluster notice the deletion within this time of each other. */
const noticedWithinMs = 15_000;

/**
 * Returns what a member of a deleted cluster does before it leaves. All members wait for one backup, made by a member
 * that has all data. Without a quorum, no member knows whether it has all data. Each member then makes a backup if its
 * data is newer than that of the last one. A member with a damaged log uploads a `copy` if no other makes the backup.
 */
export function decideLastBackupStep({ record, nowMs, sinceMs, member }: LastBackupFacts): LastBackupStep {
  const { revision, isCurrent, isLearner, differs, hasDamagedLog } = member;
  if (isLearner || differs) return 'leave';
  const last = record?.last;
  const lastMs = last === undefined ? Number.NEGATIVE_INFINITY : Date.parse(last.at);
  const isDone = lastMs >= sinceMs - noticedWithinMs;
  const isNewer = revision === null ? !isDone : revision !== undefined && revision > (last?.revision ?? 0);
  // A daily backup from just before the deletion can lack writes. Clients may also write after the last backup.
  if (isDone && (!isNewer || (isCurrent && lastMs >= sinceMs))) return 'leave';
  if ((record?.busyUntilMs ?? 0) > nowMs) return 'wait';
  if (isCurrent && !hasDamagedLog) return 'make';
  if (nowMs - sinceMs < noticedWithinMs) return 'wait';
  if (!isCurrent && !isNewer) return 'leave';
  return hasDamagedLog ? 'copy' : 'make';
}

/** Age of the newest restored state at which the alarm `RestoreUntested` starts. */
export const untestedAfterSeconds = 36 * 3600;

/**
 * Reports a last backup that is more than two days old, or missing in a cluster of that age, and a missing restore
 * test.
 * @param testedAtMs time of the newest state that a restore test has restored: epoch milliseconds; null: none
 */
export function listBackupProblems({
  record,
  nowMs,
  createdAtMs,
  testedAtMs,
}: Pick<BackupFacts, 'record' | 'nowMs' | 'createdAtMs'> & { readonly testedAtMs: number | null }): readonly Problem[] {
  return [...findOverdueBackup(record?.last, nowMs, createdAtMs), ...findMissingTest(nowMs, testedAtMs ?? createdAtMs)];
}

export function describeCopyCheck({ region, at, state, failure }: CopyCheck): string {
  if (failure !== undefined) return `the copy in ${region} failed its check of ${at}`;
  if (state === undefined) return `the copy in ${region} was not checked at ${at}: it had no backup of an hour before`;
  return `the copy in ${region} is checked up to ${state}`;
}

/** Reports a failed restore test, and a failed check of the copy, each until another one succeeds. */
export function listFailedTestProblems(test: RestoreTestItem | null | undefined): readonly Problem[] {
  return [...findFailedRestore(test), ...findFailedCopy(test?.copy)];
}

function findFailedCopy(copy: CopyCheck | undefined): readonly Problem[] {
  if (copy?.failure === undefined) return [];
  return [{ text: `${describeCopyCheck(copy)}: ${copy.failure}`, heading: 'copy-incomplete' }];
}

function findFailedRestore(test: RestoreTestItem | null | undefined): readonly Problem[] {
  if (test?.failure === undefined) return [];
  const { at, cause } = test.failure;
  const text = `the restore test of ${at} failed: ${cause}`;
  const ways = [toStart('make a new backup and test it', 'TestRestore', { backup: true })];
  return [{ text, heading: 'restore-test-failed', since: at, ways }];
}

function findMissingTest(nowMs: number, sinceMs: number | null): readonly Problem[] {
  if (sinceMs === null || nowMs - sinceMs <= untestedAfterSeconds * 1000) return [];
  const text = `no restore test has restored a state since ${new Date(sinceMs).toISOString()}`;
  return [{ text, heading: 'restore-test-overdue' }];
}

function findOverdueBackup(
  last: LastBackup | undefined,
  nowMs: number,
  createdAtMs: number | null,
): readonly Problem[] {
  const sinceMs = last === undefined ? createdAtMs : Date.parse(last.at);
  if (sinceMs === null || nowMs - sinceMs <= overdueMs) return [];
  const text =
    last === undefined
      ? `the cluster has no backup, although it was created at ${new Date(sinceMs).toISOString()}`
      : `the last backup of the cluster was made at ${last.at}, more than two days ago`;
  return [{ text, heading: 'backup-overdue' }];
}
