/**
 * Judges a database by those of the other members. All hold the same keys, so the smallest shows what the data needs.
 * bbolt cannot reuse a page while an older read transaction is open, and etcd counts such pages as in use (bbolt: README,
 * "Caveats & Limitations"; etcd: backend.begin). A snapshot stream is such a transaction, so a client that stops reading
 * one can fill its member's quota, which stops the writes of all. Pure; sizes in bytes.
 */
import type { DatabaseSize } from '../reports/metrics.ts';
import { hasSpace } from './fragmentation.ts';
import { formatMebibytes, mebibyte } from './volumeSpace.ts';

export interface Oversize {
  /** Of this member's file. */
  readonly bytes: number;
  /** What the smallest other member uses. */
  readonly dataBytes: number;
  /** Whether etcd counts the surplus as in use. Otherwise its pages are free, or etcd does not report that. */
  readonly isHeld: boolean;
  /** Whether it is worth a restart. */
  readonly isUrgent: boolean;
}

/** Share of the quota at which the alarm `DatabaseNearQuota` starts. */
const nearQuotaAt = 0.8;
const leastSurplusBytes = 32 * mebibyte;

export const isNearQuota = ({ bytes, quotaBytes }: DatabaseSize): boolean => bytes >= nearQuotaAt * quotaBytes;
/** Before 3.4, etcd reports only the file. */
export const getUsedBytes = ({ bytes, inUseBytes }: DatabaseSize): number => inUseBytes ?? bytes;

/**
 * Returns null unless the database is far larger than another one.
 * @param others of voters that have just answered a linearizable read. Others can lack data
 */
export function judgeOversize(own: DatabaseSize, others: readonly DatabaseSize[]): Oversize | null {
  if (others.length === 0) return null;
  const dataBytes = Math.min(...others.map(getUsedBytes));
  const surplus = (own.inUseBytes ?? 0) - dataBytes;
  const room = own.quotaBytes - dataBytes;
  // The members' pages are never equally full.
  const isHeld = surplus > dataBytes / 10 && surplus >= Math.min(Math.max(dataBytes, leastSurplusBytes), room / 4);
  // Free pages do no harm, until the file nears the quota.
  const isFileTooLarge = isNearQuota(own) && others.some(({ bytes }) => bytes <= (2 / 3) * own.bytes);
  if (!isHeld && !isFileTooLarge) return null;
  // The other two thirds of the room are the time for a drain.
  return { bytes: own.bytes, dataBytes, isHeld, isUrgent: isFileTooLarge || surplus >= room / 3 };
}

/** Returns the size that the database would report without the pages that it holds back. */
export function withoutHeldPages(database: DatabaseSize, oversize: Oversize | null): DatabaseSize {
  return oversize?.isHeld ? { ...database, inUseBytes: oversize.dataBytes } : database;
}

/** Returns the databases whose size no other one contradicts. */
export function withoutOversized(databases: readonly DatabaseSize[]): readonly DatabaseSize[] {
  return databases.filter((own, at) => judgeOversize(own, databases.toSpliced(at, 1)) === null);
}

/** Returns whether the keys and their history would fill the quota on every member. */
export function isFilledByData(databases: readonly DatabaseSize[]): boolean {
  return databases.length > 0 && databases.every((one) => isNearQuota({ ...one, bytes: getUsedBytes(one) }));
}

/** Names the member and the likely cause. */
export function describeOversize(name: string, { bytes, dataBytes, isHeld }: Oversize): string {
  const cause = isHeld
    ? 'a stalled snapshot stream or another long read likely keeps its old pages'
    : 'its file has not shrunk, as after a stalled snapshot stream or another long read';
  return `the database of ${name} has ${formatMebibytes(bytes)}, but the same data takes ${formatMebibytes(dataBytes)} on another member: ${cause}`;
}

/** The snapshots that a member is sending. A defragmentation would block the member until all have ended. */
export interface SnapshotStreams {
  readonly toClients: number;
  readonly toMembers: number;
  /** Messages of all streams to clients since etcd's start. */
  readonly sentMessages: number;
}

export const countStreams = ({ toClients, toMembers }: SnapshotStreams): number => toClients + toMembers;

export interface SizeFacts {
  readonly name: string;
  readonly database: DatabaseSize;
  readonly oversize: Oversize | null;
  readonly streams: SnapshotStreams;
  /** For how long the open streams to clients have sent nothing. */
  readonly stalledMs: number;
  /** How many of those are the agent's backups. They end themselves near the quota (makeBackup.ts). */
  readonly ownSnapshots: number;
  readonly hasAlarm: boolean;
}

export interface SizeFinding {
  readonly text: string;
  /** Only a restart ends a stream. */
  readonly remedy: 'none' | 'defragment' | 'restart';
  readonly oversize: Oversize | null;
}

/** etcd itself warns of a snapshot after 30 s (backend: minSnapshotWarningTimeout). */
const stalledAfterMs = 30_000;

/** Returns what a member's own agent reports and does about the size of its database; null: nothing. */
export function decideSizeFinding(facts: SizeFacts): SizeFinding | null {
  const { name, database, oversize, streams, stalledMs, ownSnapshots, hasAlarm } = facts;
  const hasForeignStream = streams.toClients > ownSnapshots;
  if (oversize === null) {
    // No other member contradicts an only member, or members that all send a snapshot.
    if (!hasForeignStream || stalledMs < stalledAfterMs || !isNearQuota(database)) return null;
    const text = `the database of ${name} is near its quota, and a stalled snapshot stream keeps its old pages`;
    return { text, remedy: 'restart', oversize };
  }
  const text = describeOversize(name, oversize);
  if (hasForeignStream)
    return {
      text: `${text}. A client has a snapshot open there`,
      remedy: oversize.isUrgent ? 'restart' : 'none',
      oversize,
    };
  // The cluster's own snapshot is ended only to keep the writes.
  if (countStreams(streams) > 0)
    return hasAlarm || (oversize.isHeld && !hasSpace(database)) ? { text, remedy: 'restart', oversize } : null;
  // Without a stream, a smaller surplus can come from pages that compactions have left half empty.
  return oversize.isUrgent && ownSnapshots === 0 ? { text, remedy: 'defragment', oversize } : null;
}
