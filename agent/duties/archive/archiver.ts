/**
 * Archives the committed raft log in the cluster's bucket, so that a cluster that lost all members can be restored with
 * the writes up to a few seconds before. Only the leader's agent does it. A new leader continues where the previous one
 * stopped.
 */

import type { MarkBook } from '#etcd/data/markBook.ts';
import type { RaftProgress } from '#etcd/data/progress.ts';
import { type AgreedData, type ArchiveRecord, archiveTime, isOfClients, type Mark } from '#etcd/formats/archive.ts';
import { entryPlace, type LogRecord } from '#etcd/formats/wal.ts';
import type { Problem } from '#etcd/reports/problems.ts';
import { healthKeys } from '../../clients/etcd/etcdClient.ts';
import { createLogTail, LogGap, type LogTail } from '../../host/logTail.ts';
import type { AgentContext } from '../context.ts';
import { archiveUpload } from './makeBackup.ts';
import { uploadPart } from './uploadPart.ts';

/** What the leader's etcd reported, and when. */
export interface LeaderProgress extends RaftProgress {
  /** X.Y.Z */
  readonly version: string;
  /** Epoch milliseconds. */
  readonly atMs: number;
}

export interface Archiver {
  /**
   * Runs one round, to be called every second.
   * @param progress null if this member does not lead
   */
  round(progress: LeaderProgress | null): Promise<void>;
  /**
   * Age in milliseconds of the oldest write that cannot be restored from the archive; null if this member does not
   * archive.
   */
  behindMs(): number | null;
}

/** Longest time in which a client's write waits for the next part. */
const partEveryMs = 2_000;
/** Health checks and elections alone cause no requests for this long. */
const quietMs = 600_000;
const partBytes = 8 * 1024 * 1024;
/** While clients do not write, the record says so this often. A restore to the last seconds waits for it. */
const noteQuietEveryMs = 10_000;
const retryAfterMs = 5_000;
const lateMs = 60_000;

type Noted = Pick<ArchiveRecord, 'id' | 'clusterId' | 'last' | 'bytes' | 'writes' | 'checkpoint'>;

/** What this leader archives. */
interface Archive extends Noted {
  readonly tail: LogTail;
  readonly clusterToken: string;
  /** Without a backup, writes cannot be restored since then: epoch milliseconds. */
  readonly needsBackupSinceMs: number;
  /** Whether this leader has read a part of the log. Until then, writes may wait since the end of the last part. */
  readonly hasRead: boolean;
  /** What etcd has reported as committed, and the log tail has not returned yet. */
  readonly reported: readonly Mark[];
  /** Committed entries that are not archived yet. */
  readonly waiting: readonly LogRecord[];
  /** The last archived mark. */
  readonly mark: Mark;
  /** When the record was last written: epoch milliseconds. */
  readonly notedMs: number;
  /** When etcd last reported its progress before this round: epoch milliseconds. New entries are younger. */
  readonly seenMs: number;
  /** When the first of them can have been written, and the first one of a client: epoch milliseconds. */
  readonly sinceMs: number;
  readonly clientsSinceMs: number | null;
}

/**
 * @param book has a mark for each progress that a round gets
 * @param agreedData returns the last result of the comparison of the members' data; null if this agent has none
 */
export function createArchiver(
  context: AgentContext,
  book: Pick<MarkBook, 'after'>,
  agreedData: () => AgreedData | null,
): Archiver {
  const { identity, layout, record, backups, reports, log } = context;
  const nowMs = context.clock.preciseMs;
  let { upload } = context;
  let archive: Archive | null = null;
  let retryAtMs = 0;
  /** Since when all rounds have failed. */
  let failingSinceMs: number | null = null;
  let hasGap = false;

  /** Continues the cluster's archive, or begins another one. Returns null before the cluster is created. */
  async function open(progress: LeaderProgress): Promise<Archive | null> {
    const [known, bootstrap] = await Promise.all([record.readArchive(), record.readBootstrap()]);
    // Nothing may stay of a cluster that is never created.
    if (bootstrap !== null && bootstrap.createdAt === undefined) return null;
    const clusterToken = bootstrap?.clusterToken ?? identity.cluster;
    const { clusterId, commit: index, term, atMs } = progress;
    const waiting = {
      needsBackupSinceMs: nowMs(),
      notedMs: nowMs(),
      hasRead: false,
      reported: [],
      waiting: [],
      seenMs: atMs,
      sinceMs: 0,
      clientsSinceMs: null,
    };
    if (known?.clusterId === clusterId && !hasGap) {
      const tail = createLogTail(layout.dataDir, known.last.index);
      const before = { index: known.last.index, atMs: Date.parse(known.at) };
      if (await continues(tail, known.last)) return { ...known, tail, clusterToken, ...waiting, mark: before };
    }
    const last = { index, term };
    const id = `${archiveTime(nowMs())}-${identity.instanceId}`;
    if (known !== null) log('the archive begins again', { id, last, before: known }, 'warn');
    const noted = { id, clusterId, last, bytes: 0, writes: known?.writes ?? 0 };
    await note(noted, atMs);
    hasGap = false;
    const tail = createLogTail(layout.dataDir, index + 1);
    const needsBackupSinceMs = known?.clusterId === clusterId ? Date.parse(known.at) : nowMs();
    return { ...noted, tail, clusterToken, ...waiting, needsBackupSinceMs, mark: { index, atMs } };
  }

  /** Returns whether the log has the last archived entry. After a restore of all disks it can be another one. */
  async function continues(tail: LogTail, { index, term }: Archive['last']): Promise<boolean> {
    try {
      const [entry] = await tail.read(index);
      return entry !== undefined && entryPlace(entry).term === term;
    } catch (error) {
      if (error instanceof LogGap) return false;
      throw error;
    }
  }

  async function note(noted: Noted, atMs: number, more: Pick<ArchiveRecord, 'quietUntil'> = {}): Promise<void> {
    const { id, clusterId, last, bytes, writes, checkpoint } = noted;
    const at = new Date(atMs).toISOString();
    await record.writeArchive({ id, clusterId, last, bytes, writes, at, ...(checkpoint && { checkpoint }), ...more });
  }

  const notNoted = (error: Error) => log('archive not noted', { error: error.message }, 'warn');

  /**
   * Tells a restore that the archive lacks no write. Only after new entries, such as health checks: they prove that this
   * member still leads.
   */
  async function noteQuiet(now: Archive): Promise<Archive> {
    if (now.clientsSinceMs !== null || nowMs() - now.notedMs < noteQuietEveryMs) return now;
    await note(now, now.mark.atMs, { quietUntil: new Date(now.seenMs).toISOString() }).catch(notNoted);
    return { ...now, notedMs: nowMs() };
  }

  /** Reads on, unless much is waiting: the rest stays in etcd's log while the bucket does not answer. */
  async function readOn(now: Archive, { commit: index, atMs }: LeaderProgress): Promise<Archive> {
    const isNew = index > (now.reported.at(-1)?.index ?? now.tail.next - 1);
    const reported = isNew ? [...now.reported, { index, atMs }] : now.reported;
    const entries = reported.length === 0 || sizeOf(now.waiting) >= partBytes ? [] : await now.tail.read(index);
    if (entries.length === 0) return { ...now, reported, seenMs: atMs };
    const reached = reported.filter((mark) => mark.index < now.tail.next);
    const firstMs = now.hasRead ? Math.min(reported[0]?.atMs ?? atMs, now.seenMs) : now.mark.atMs;
    const writes = entries.filter((entry) => isOfClients(entry, healthKeys)).length;
    return {
      ...now,
      hasRead: true,
      // The rest of the log is older than this report.
      seenMs: reached.length < reported.length ? now.seenMs : atMs,
      reported: reported.slice(reached.length),
      waiting: [...now.waiting, ...entries],
      writes: now.writes + writes,
      sinceMs: now.waiting.length === 0 ? firstMs : now.sinceMs,
      clientsSinceMs: now.clientsSinceMs ?? (writes > 0 ? firstMs : null),
    };
  }

  function isDue({ waiting, sinceMs, clientsSinceMs }: Archive): boolean {
    if (waiting.length === 0) return false;
    if (clientsSinceMs !== null && nowMs() - clientsSinceMs >= partEveryMs) return true;
    return nowMs() - sinceMs >= quietMs || sizeOf(waiting) >= partBytes;
  }

  async function store(now: Archive, etcdVersion: string): Promise<Archive> {
    const { id, clusterId, clusterToken, waiting, bytes, writes } = now;
    const last = entryPlace(waiting.at(-1) as LogRecord);
    const marks = [now.mark, ...book.after(now.mark, last.index)];
    const mark = marks.at(-1) ?? now.mark;
    const { atMs } = mark;
    const part = { cluster: identity.cluster, clusterId, etcdVersion, writes, marks, entries: waiting };
    // The archive continues while the record cannot be read.
    upload = await archiveUpload(record, context.upload, nowMs).catch(() => upload);
    await uploadPart(upload, { clusterToken, archive: id }, part);
    const agreed = agreedData();
    const isNew =
      agreed !== null && marks.length > 1 && agreed.index <= mark.index && agreed.index !== now.checkpoint?.index;
    const stored = {
      ...now,
      ...(isNew && { checkpoint: { ...agreed, at: new Date(atMs).toISOString() } }),
      last,
      bytes: bytes + partEffortBytes + effortOf(waiting),
      waiting: [],
      mark,
      notedMs: nowMs(),
      clientsSinceMs: null,
    };
    // The next leader may lack the entries of a minute ago: a new member begins with a snapshot.
    await note(stored, atMs).catch(notNoted);
    return stored;
  }

  /** Returns since when no backup precedes the log, so that it cannot be restored; null if there is one. */
  const withoutBackupSinceMs = () =>
    archive !== null && backups.archive !== archive.id ? archive.needsBackupSinceMs : null;

  /** Returns since when writes are waiting for the archive; null if none are. */
  const behindSinceMs = () =>
    withoutBackupSinceMs() ?? failingSinceMs ?? archive?.clientsSinceMs ?? archive?.reported[0]?.atMs ?? null;

  return {
    async round(progress) {
      if (progress === null) {
        // The next leader can have the entries that this member lacks.
        [archive, failingSinceMs, hasGap] = [null, null, false];
        return reports.set('archive', []);
      }
      if (nowMs() < retryAtMs) return;
      try {
        if (archive?.clusterId !== progress.clusterId) archive = await open(progress);
        if (archive === null) return;
        const { next } = archive.tail;
        archive = await readOn(archive, progress);
        while (isDue(archive)) archive = await readOn(await store(archive, progress.version), progress);
        if (archive.tail.next > next && archive.reported.length === 0) archive = await noteQuiet(archive);
        failingSinceMs = null;
        reports.set('archive', lateProblem(withoutBackupSinceMs(), nowMs(), 'its log has no backup yet'));
      } catch (error) {
        const { message } = error as Error;
        log('log not archived', { error: message }, 'warn');
        retryAtMs = nowMs() + retryAfterMs;
        if (error instanceof LogGap) {
          [archive, hasGap] = [null, true];
          return;
        }
        // The waiting entries are stored with the next part. A leader before this one may have failed, too.
        failingSinceMs ??= archive?.clientsSinceMs ?? archive?.mark.atMs ?? nowMs();
        reports.set('archive', lateProblem(behindSinceMs(), nowMs(), message));
      }
    },
    behindMs() {
      const sinceMs = behindSinceMs();
      if (sinceMs !== null) return Math.max(0, nowMs() - sinceMs);
      return archive === null ? null : 0;
    },
  };
}

/** Small entries take longer to apply than their size suggests: about 20,000 are applied in a second. */
const leastEntryBytes = 256;
/** A recovery downloads each part. So many bytes make a new backup due after some thousand parts. */
const partEffortBytes = 16 * 1024;
const effortOf = (entries: readonly LogRecord[]) =>
  entries.reduce((sum, { data }) => sum + Math.max(data.length, leastEntryBytes), 0);

const sizeOf = (entries: readonly LogRecord[]) => entries.reduce((sum, { data }) => sum + data.length, 0);

function lateProblem(sinceMs: number | null, nowMs: number, message: string): readonly Problem[] {
  if (sinceMs === null || nowMs - sinceMs < lateMs) return [];
  const text = `the archive of the cluster lacks the writes since ${new Date(sinceMs).toISOString()}: ${message}`;
  return [{ text, heading: 'archive-late' }];
}
