/** The committed entries that wait in the leader's agent for the archive's next part, and when that part is due. */
import { extendCoverage } from '#model/data/coverage.ts';
import type { MarkBook } from '#model/data/markBook.ts';
import { isOfClients } from '#storage/wal/entries.ts';
import type { LogRecord } from '#storage/wal/records.ts';
import { readBytes } from '#storage/wal/tail.ts';
import { healthKeys } from '../../clients/etcd/etcdClient.ts';
import type { LeaderProgress, OpenedArchive } from './openArchive.ts';

/** The archive that this leader writes, and the entries that it lacks. Times are epoch milliseconds. */
export interface ArchiveInProgress extends OpenedArchive {
  /** The log tail has returned all entries that were committed before this time. */
  readonly readUntilMs: number;
  /** Committed entries that are read, but not archived yet. */
  readonly waiting: readonly LogRecord[];
  /** The earliest time at which a waiting entry can have been written. */
  readonly waitingSinceMs: number;
  /** The same for the writes of clients; null if only health checks and elections wait. */
  readonly clientsWaitSinceMs: number | null;
  /** When this agent last wrote the archive's position to the record. */
  readonly recordedAtMs: number;
}

/** Longest time for which a client's write waits for the next part. */
const clientsWaitMs = 2_000;
/** Longest time for which other entries wait. Health checks and elections alone cause few requests to S3. */
const othersWaitMs = 600_000;
/** A part is stored at once when it has this size. */
const fullPartBytes = readBytes;

/** Returns the state of an archive that was just opened. */
export function withNothingWaiting(opened: OpenedArchive, nowMs: number): ArchiveInProgress {
  return {
    ...opened,
    readUntilMs: opened.mark.atMs,
    waiting: [],
    waitingSinceMs: 0,
    clientsWaitSinceMs: null,
    recordedAtMs: nowMs,
  };
}

/**
 * Adds the newly committed entries to the waiting ones. Reads none while a full part waits: as long as the bucket does
 * not answer, they stay in etcd's log instead of the agent's memory.
 * @throws LogGap if this member's log lacks the next entry
 */
export async function readNewEntries(
  archive: ArchiveInProgress,
  progress: LeaderProgress,
  markBook: Pick<MarkBook, 'after'>,
): Promise<ArchiveInProgress> {
  const { tail, waiting, readUntilMs: writtenSinceMs } = archive;
  const { commit, atMs } = progress;
  const shouldRead = tail.next <= commit && countBytes(waiting) < fullPartBytes;
  const entries = shouldRead ? await tail.read(commit) : [];
  const clientWrites = entries.filter((entry) => isOfClients(entry, healthKeys)).length;
  return {
    ...archive,
    coverage: extendCoverage(archive.coverage, { entries, progress, markBook, healthKeys }),
    readUntilMs: tail.next > commit ? atMs : archive.readUntilMs,
    waiting: [...waiting, ...entries],
    writes: archive.writes + clientWrites,
    waitingSinceMs: waiting.length === 0 ? writtenSinceMs : archive.waitingSinceMs,
    clientsWaitSinceMs: archive.clientsWaitSinceMs ?? (clientWrites > 0 ? writtenSinceMs : null),
  };
}

/** Returns whether the waiting entries have to be stored now. */
export function isPartDue({ waiting, waitingSinceMs, clientsWaitSinceMs }: ArchiveInProgress, nowMs: number): boolean {
  if (waiting.length === 0) return false;
  if (clientsWaitSinceMs !== null && nowMs - clientsWaitSinceMs >= clientsWaitMs) return true;
  return nowMs - waitingSinceMs >= othersWaitMs || countBytes(waiting) >= fullPartBytes;
}

/** Small entries take longer to apply than their size suggests: about 20,000 are applied in a second. */
const leastEntryBytes = 256;
/** A recovery downloads each part. So many bytes make a new backup due after some thousand parts. */
const partEffortBytes = 16 * 1024;

/** Returns the work that a part with these entries adds to a restore, in bytes. The sum makes a new backup due. */
export function estimateRestoreBytes(entries: readonly LogRecord[]): number {
  return entries.reduce((sum, { data }) => sum + Math.max(data.length, leastEntryBytes), partEffortBytes);
}

function countBytes(entries: readonly LogRecord[]): number {
  return entries.reduce((sum, { data }) => sum + data.length, 0);
}
