/**
 * Archives the committed raft log in the cluster's bucket, so that a cluster that lost all members can be restored with
 * the writes up to a few seconds before. Only the leader's agent does it. A new leader continues where the previous one
 * stopped.
 */
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import {
  type AgreedData,
  type ArchiveRecord,
  archiveTime,
  encodePart,
  isOfClients,
  logPartKey,
  type Mark,
} from '#etcd/archive.ts';
import type { Problem } from '#etcd/problems.ts';
import type { MemberProgress } from '#etcd/progress.ts';
import { entryPlace, type LogRecord } from '#etcd/wal.ts';
import type { Identity } from '../clients/aws/identity.ts';
import type { ClusterRecord } from '../clients/aws/record.ts';
import { healthKeys } from '../clients/etcd/etcdClient.ts';
import type { Layout } from '../host/layout.ts';
import type { Log } from '../host/log.ts';
import { createLogTail, LogGap, type LogTail } from '../host/logTail.ts';
import { archiveUpload, type Upload } from './makeBackup.ts';
import type { Reports } from './reports.ts';

export interface ArchiverOptions {
  readonly identity: Pick<Identity, 'cluster' | 'instanceId'>;
  readonly layout: Pick<Layout, 'dataDir'>;
  readonly record: Pick<ClusterRecord, 'readArchive' | 'writeArchive' | 'readBootstrap' | 'readSettings'>;
  readonly upload: Upload;
  /** Returns the archive whose log continues the last backup; null if there is no backup, or it is unknown. */
  readonly archiveOfBackup: () => string | null;
  /** Returns the last result of the comparison of the members' data; null if this agent has none. */
  readonly agreedData: () => AgreedData | null;
  /** Epoch milliseconds by AWS's clock. */
  readonly nowMs: () => number;
  readonly reports: Reports;
  readonly log: Log;
}

/** What the leader's etcd reported, and when. */
export interface LeaderProgress extends MemberProgress {
  /** Of the store; null before 3.4. */
  readonly revision: number | null;
  /** X.Y.Z */
  readonly version: string;
  /** Epoch milliseconds by AWS's clock. */
  readonly atMs: number;
}

export interface Archiver {
  /** Runs one round, to be called every second. @param progress null if this member does not lead */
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
const uploadTimeoutMs = 60_000;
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
  /** Times of the waiting entries. The first mark precedes them. */
  readonly marks: readonly [Mark, ...Mark[]];
  /** When etcd last reported its progress before this round: epoch milliseconds. New entries are younger. */
  readonly seenMs: number;
  /** When the first of them can have been written, and the first one of a client: epoch milliseconds. */
  readonly sinceMs: number;
  readonly clientsSinceMs: number | null;
}

export function createArchiver(options: ArchiverOptions): Archiver {
  const { identity, layout, record, agreedData, nowMs, reports, log } = options;
  let { upload } = options;
  let archive: Archive | null = null;
  let retryAtMs = 0;
  /** Since when all rounds have failed. */
  let failingSinceMs: number | null = null;
  let hasGap = false;

  /** Continues the cluster's archive, or begins another one. @returns null before the cluster is created */
  async function open(progress: LeaderProgress): Promise<Archive | null> {
    const [known, bootstrap] = await Promise.all([record.readArchive(), record.readBootstrap()]);
    // Nothing may stay of a cluster that is never created.
    if (bootstrap !== null && bootstrap.createdAt === undefined) return null;
    const clusterToken = bootstrap?.clusterToken ?? identity.cluster;
    const { clusterId, commit: index, term, atMs } = progress;
    const waiting = {
      needsBackupSinceMs: nowMs(),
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
      if (await continues(tail, known.last)) return { ...known, tail, clusterToken, ...waiting, marks: [before] };
    }
    const last = { index, term };
    const id = `${archiveTime(nowMs())}-${identity.instanceId}`;
    if (known !== null) log('the archive begins again', { id, last, before: known }, 'warn');
    const noted = { id, clusterId, last, bytes: 0, writes: known?.writes ?? 0 };
    await note(noted, atMs);
    hasGap = false;
    const tail = createLogTail(layout.dataDir, index + 1);
    const needsBackupSinceMs = known?.clusterId === clusterId ? Date.parse(known.at) : nowMs();
    return { ...noted, tail, clusterToken, ...waiting, needsBackupSinceMs, marks: [{ index, atMs }] };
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

  async function note({ id, clusterId, last, bytes, writes, checkpoint }: Noted, atMs: number): Promise<void> {
    const at = new Date(atMs).toISOString();
    await record.writeArchive({ id, clusterId, last, bytes, writes, at, ...(checkpoint && { checkpoint }) });
  }

  /** Reads on, unless much is waiting: the rest stays in etcd's log while the bucket does not answer. */
  async function readOn(now: Archive, { commit: index, atMs, revision }: LeaderProgress): Promise<Archive> {
    const isNew = index > (now.reported.at(-1) ?? now.marks.at(-1) ?? now.marks[0]).index;
    const reported = isNew ? [...now.reported, { index, atMs, ...(revision !== null && { revision }) }] : now.reported;
    const entries = sizeOf(now.waiting) >= partBytes ? [] : await now.tail.read(index);
    if (entries.length === 0) return { ...now, reported, seenMs: atMs };
    const reached = reported.filter((mark) => mark.index < now.tail.next);
    const firstMs = now.hasRead ? Math.min(reported[0]?.atMs ?? atMs, now.seenMs) : now.marks[0].atMs;
    const writes = entries.filter((entry) => isOfClients(entry, healthKeys)).length;
    return {
      ...now,
      hasRead: true,
      // The rest of the log is older than this report.
      seenMs: reached.length < reported.length ? now.seenMs : atMs,
      reported: reported.slice(reached.length),
      waiting: [...now.waiting, ...entries],
      writes: now.writes + writes,
      marks: [...now.marks, ...reached],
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
    const { id, clusterId, clusterToken, waiting, marks, bytes, writes } = now;
    const last = entryPlace(waiting.at(-1) as LogRecord);
    const mark = marks.at(-1) ?? marks[0];
    const { atMs } = mark;
    const about = { cluster: identity.cluster, clusterId, etcdVersion, writes, marks };
    const content = await promisify(gzip)(encodePart({ ...about, entries: waiting }));
    const key = logPartKey(clusterToken, {
      archive: id,
      first: now.last.index + 1,
      last: last.index,
      term: last.term,
      atMs,
    });
    // The archive continues while the record cannot be read.
    upload = await archiveUpload(options).catch(() => upload);
    await upload(key, Readable.from([content]), { 'etcd-version': etcdVersion }, uploadTimeoutMs);
    const agreed = agreedData();
    const isNew = agreed !== null && agreed.index <= mark.index && agreed.index !== now.checkpoint?.index;
    const stored = {
      ...now,
      ...(isNew && { checkpoint: { ...agreed, at: new Date(atMs).toISOString() } }),
      last,
      bytes: bytes + partEffortBytes + effortOf(waiting),
      waiting: [],
      marks: [mark] as const,
      clientsSinceMs: null,
    };
    // The next leader may lack the entries of a minute ago: a new member begins with a snapshot.
    await note(stored, atMs).catch((error: Error) => log('archive not noted', { error: error.message }, 'warn'));
    return stored;
  }

  /** Returns since when no backup precedes the log, so that it cannot be restored; null if there is one. */
  const withoutBackupSinceMs = () =>
    archive !== null && options.archiveOfBackup() !== archive.id ? archive.needsBackupSinceMs : null;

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
        archive = await readOn(archive, progress);
        while (isDue(archive)) archive = await readOn(await store(archive, progress.version), progress);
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
        failingSinceMs ??= archive?.clientsSinceMs ?? archive?.marks[0].atMs ?? nowMs();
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
