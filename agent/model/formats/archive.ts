import { type LogRecord, recordKinds } from '#storage/wal/records.ts';
import type { DataHash } from '../data/memberData.ts';

/**
 * Item `archive` of the cluster record. The leader's agent writes it after each part, so it may be older than the
 * archive.
 */
export interface ArchiveRecord {
  readonly cluster: string;
  readonly item: 'archive';
  /** Names the archive in the bucket. After a gap, a new archive begins. */
  readonly id: string;
  /** etcd's id, lower-case hex. */
  readonly clusterId: string;
  /** Index and term of the last archived entry. */
  readonly last: { readonly index: number; readonly term: number };
  /**
   * Size of all archived entries, each of which counts at least 256 bytes, and 16 KiB for each part. A restore takes
   * longer the larger it is.
   */
  readonly bytes: number;
  /** Number of clients' writes in all archives of the cluster. */
  readonly writes: number;
  /** ISO 8601. All writes that were acknowledged before are in the archive. */
  readonly at: string;
  /**
   * ISO 8601. Until then, clients wrote nothing after the last archived entry. Absent while they write, and with agents
   * of 1.0.
   */
  readonly quietUntil?: string;
  /** The leader's revision at that time, with which a replay is compared. Absent before etcd 3.4. */
  readonly quietRevision?: number;
  /**
   * ISO 8601. Until this archive has a backup, the writes since then cannot be restored. Absent if no gap precedes it, and
   * in items from before 1.1.
   */
  readonly gapSince?: string;
  /** The last gaps, the oldest first. Absent if there are none, and in items from before 1.1. */
  readonly gaps?: readonly ArchiveGap[];
  /** Absent before the first comparison of the members' data. */
  readonly checkpoint?: Checkpoint;
}

export interface ArchiveGap {
  /** ISO 8601: the last time before it that can be restored. */
  readonly since: string;
  /** Id of the archive that has begun after it. */
  readonly next: string;
}

/**
 * The data that a majority of the members had at one revision, with which a restore test compares the restored data.
 */
export interface AgreedData extends DataHash {
  readonly revision: number;
  /** Index of an entry that a member had applied after the comparison. */
  readonly index: number;
}

export interface Checkpoint extends AgreedData {
  /** ISO 8601: time of the data. */
  readonly at: string;
}

/** A moment in the log: a restore to a time or a revision ends at one. */
export interface Mark {
  /** Index of the last entry that was committed. */
  readonly index: number;
  /** Epoch milliseconds when the leader had reported the index. All entries up to it were sent before. */
  readonly atMs: number;
  /** The index was read up to this long before. Absent in parts of 1.0, and in a mark that is taken from the record. */
  readonly tookMs?: number;
  /**
   * Revision of the store. etcd reports both separately, so it can be that of an entry shortly before or after. Absent
   * before 3.4.
   */
  readonly revision?: number;
}

export interface LogPart {
  readonly cluster: string;
  /** etcd's id, lower-case hex. A restored cluster has a new one. */
  readonly clusterId: string;
  /** X.Y.Z that wrote the entries. */
  readonly etcdVersion: string;
  /** As in the item `archive`, with those of this part. */
  readonly writes: number;
  /**
   * In the order of time. The first one is the last of the part before. An index has a second mark if it stayed the
   * newest for a while.
   */
  readonly marks: readonly Mark[];
  readonly entries: readonly LogRecord[];
}

/** A part of the log in the bucket. Its key says what a list of the bucket needs. */
export interface LogPartKey {
  readonly key: string;
  readonly archive: string;
  /** Index of the first and last entry, and term of the last one. */
  readonly first: number;
  readonly last: number;
  readonly term: number;
  /** Time of the last mark: epoch milliseconds. */
  readonly atMs: number;
  /** Present if every time from the part before to `atMs` can be restored. Otherwise, only its marks can tell. */
  readonly isTimed?: true;
}

/** A backup in the archive, below `base/`. The object describes it (`LastBackup`). */
export interface ArchivedBackupKey {
  readonly key: string;
  readonly archive: string;
  /** Raft indexes: it contains all entries up to `from`, and none after `upTo`. */
  readonly from: number;
  readonly upTo: number;
  /** It contains all writes that were acknowledged before: epoch milliseconds. */
  readonly beganMs: number;
  /** When it was complete: epoch milliseconds. */
  readonly atMs: number;
}

const digits = (index: number) => String(index).padStart(16, '0');

/**
 * Keys sort by the last index, so that a list can begin after a backup. The bucket's lifecycle rule for `log/` needs
 * this prefix. A zero before the term means `isTimed`: 1.0 reads only keys that consist of these four numbers.
 */
export function logPartKey(clusterToken: string, part: Omit<LogPartKey, 'key'>): string {
  const { archive, first, last, atMs } = part;
  const term = `${part.isTimed ? '0' : ''}${part.term}`;
  return `${logPrefix(clusterToken, archive)}${digits(last)}-${digits(first)}-${term}-${Math.ceil(atMs)}.gz`;
}

/** The ids of archives begin with their time, so that they can be compared. */
export const archiveTime = (atMs: number) => new Date(atMs).toISOString().replace(/[-:]|\.\d+/g, '');

/** Returns when an archive began, in epoch milliseconds. */
export function parseArchiveTime(id: string): number {
  return Date.parse(id.replace(/^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ).*/, '$1-$2-$3:$4:$5'));
}

export function logPrefix(clusterToken: string, archive: string): string {
  return `log/${clusterToken}/${archive}/`;
}

/** The key after which the parts with later entries follow. */
export function logPartsAfter(
  clusterToken: string,
  { archive, from }: Pick<ArchivedBackupKey, 'archive' | 'from'>,
): string {
  return `${logPrefix(clusterToken, archive)}${digits(from)}-~`;
}

export function archivedBackupKey(clusterToken: string, backup: Omit<ArchivedBackupKey, 'key'>): string {
  const { archive, from, upTo, beganMs, atMs } = backup;
  return `base/${clusterToken}/${archive}/${digits(from)}-${digits(upTo)}-${Math.floor(beganMs)}-${Math.ceil(atMs)}.json`;
}

/** Colons are omitted, since some file systems do not allow them. */
export function formatKeyTime(atMs: number): string {
  return new Date(atMs).toISOString().replace(/:|\.\d+/g, '');
}

interface BackupOrigin {
  readonly clusterToken: string;
  readonly archive: string;
  /** When the backup began: epoch milliseconds. */
  readonly atMs: number;
  readonly member: string;
}

/** Returns the key of a backup's data. */
export function formatBackupDataKey({ clusterToken, archive, atMs, member }: BackupOrigin): string {
  return `base/${clusterToken}/${archive}/${formatKeyTime(atMs)}-${member}.tar.gz`;
}

/** Returns what the key of a part of the log says; null for a key of another kind of object. */
export function parsePartKey(key: string): LogPartKey | null {
  const [, archive = '', ...numbers] = /^log\/[^/]+\/([^/]+)\/(\d+)-(\d+)-(\d+)-(\d+)\.gz$/.exec(key) ?? [];
  const [last, first, term, atMs] = numbers.map(Number);
  if (first === undefined || last === undefined || term === undefined || atMs === undefined) return null;
  return { key, archive, first, last, term, atMs, ...(/^0\d/.test(numbers[2] ?? '') && { isTimed: true }) };
}

/** Returns what the key of a backup says; null for a key of another kind of object. */
export function parseBackupKey(key: string): ArchivedBackupKey | null {
  const [, archive = '', ...numbers] = /^base\/[^/]+\/([^/]+)\/(\d+)-(\d+)-(\d+)-(\d+)\.json$/.exec(key) ?? [];
  const [from, upTo, beganMs, atMs] = numbers.map(Number);
  if (from === undefined || upTo === undefined || beganMs === undefined || atMs === undefined) return null;
  return { key, archive, from, upTo, beganMs, atMs };
}

/**
 * A part is a line of JSON, which describes it, and the data of its entries. It has no checksum of its own: it is
 * stored with gzip, which has one.
 */
export function encodePart(part: LogPart): Buffer {
  return Buffer.concat([encodePartDescription(part), ...part.entries.map(({ data }) => data)]);
}

/** Returns the first line of a part. */
export function encodePartDescription({ entries, ...about }: LogPart): Buffer {
  return Buffer.from(`${JSON.stringify({ ...about, lengths: entries.map(({ data }) => data.length) })}\n`);
}

/** Returns the parts that follow each other in `content`. Throws if one is truncated. */
export function decodeParts(content: Buffer): readonly LogPart[] {
  const parts: LogPart[] = [];
  for (let at = 0; at < content.length;) {
    const begin = content.indexOf('\n', at) + 1;
    const { lengths, ...about } = JSON.parse(content.toString('utf8', at, begin)) as Description;
    at = begin;
    const entries = lengths.map((length) => {
      const data = content.subarray(at, at + length);
      at += length;
      return { kind: recordKinds.entry, data };
    });
    if (at > content.length) throw new Error(`the part lacks ${at - content.length} bytes`);
    parts.push({ ...about, entries });
  }
  return parts;
}

/** With the length of each entry in bytes. */
type Description = Omit<LogPart, 'entries'> & { readonly lengths: readonly number[] };
