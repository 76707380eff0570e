/** Streams the archived log of a period, from the backup before it: each entry once, and a note for what is missing. */
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { pMapIterable } from 'p-map';
import {
  type ArchivedBackupKey,
  decodeParts,
  type LogPart,
  type LogPartKey,
  logPartsAfter,
  logPrefix,
  parsePartKey,
} from '#model/formats/archive.ts';
import type { LogRecord } from '#storage/wal/records.ts';
import { describeError } from '../../../agent/host/errors.ts';
import type { Bucket } from './bucket.ts';

/** Epoch milliseconds. */
export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
  /** Set if the period was shortened, because the archive has nothing before it. */
  readonly beginsWithArchive?: true;
}

/** What the archive does not tell about a period. */
export interface Note extends Period {
  readonly kind: 'gap' | 'restored' | 'end' | 'untimed' | 'attempted' | 'diverged';
  readonly reason?: string | undefined;
}

/** What a reader of the history makes of each kind of note. With this type, a new kind fails to compile until each has it. */
export type ForEachDoubt<Handling> = Readonly<Record<Note['kind'], Handling>>;

/** The entries that were committed between two marks. */
export interface Stretch extends Period {
  readonly kind: 'entries';
  readonly archive: string;
  /** Index of the first entry. */
  readonly first: number;
  readonly entries: readonly LogRecord[];
  /** etcd's revision in the second mark. */
  readonly revision: number | undefined;
}

interface Archive {
  readonly token: string;
  readonly id: string;
  /** Time of its oldest part: epoch milliseconds. */
  readonly atMs: number;
}

/** Limits for the parts that are downloaded before the replay needs them. */
const mostBytesAhead = 24 * 1024 ** 2;
const mostPartsAhead = 24;

/** @param begin `period` skips the parts between the backup and the period, without which no replay is possible */
export async function* readLog(
  bucket: Bucket,
  backups: readonly ArchivedBackupKey[],
  period: Period,
  begin: 'backup' | 'period' = 'backup',
): AsyncGenerator<Stretch | Note> {
  let reachedMs = period.fromMs;
  let clusterId: string | undefined;
  let damage: string | undefined;
  for await (const read of readAhead(readParts(bucket, backups, period, begin === 'period' ? period.fromMs : 0))) {
    if (read instanceof Error) {
      damage ??= read.message;
      continue;
    }
    const { part, key, nextIndex } = read;
    const beganMs = findBeginMs(read);
    const isBeginning = period.beginsWithArchive && clusterId === undefined;
    if (key.first > nextIndex && beganMs >= period.fromMs && !isBeginning) {
      const kind = (clusterId ?? part.clusterId) === part.clusterId ? 'gap' : 'restored';
      yield { kind, fromMs: Math.min(reachedMs, beganMs), toMs: beganMs, reason: damage };
    }
    yield* splitAtMarks(read).filter(({ fromMs }) => fromMs < period.toMs);
    reachedMs = Math.max(reachedMs, key.atMs);
    clusterId = part.clusterId;
    damage = undefined;
    if (reachedMs >= period.toMs) return;
  }
  yield { kind: damage === undefined ? 'end' : 'gap', fromMs: reachedMs, toMs: period.toMs, reason: damage };
}

/** Returns a time after all entries before a part. Its first mark is older than that if no agent has timed them. */
function findBeginMs({ key, part, findLaterMs }: ReadPart): number {
  if (part.marks.length === 0) return key.atMs;
  return part.marks.find(({ index }) => index >= key.first - 1)?.atMs ?? findLaterMs();
}

/** Returns the period without the time before the oldest part of the log, such as that before the cluster existed. */
export async function narrowToArchive(
  bucket: Bucket,
  backups: readonly ArchivedBackupKey[],
  period: Period,
): Promise<Period> {
  const [oldest] = await listArchives(bucket);
  // A backup without its log is no beginning of the archive, but a gap in it.
  if (oldest === undefined || oldest.atMs <= period.fromMs || backups.some(({ atMs }) => atMs <= period.fromMs))
    return period;
  for await (const first of readLog(bucket, backups, period)) {
    const isBeginning = first.kind === 'gap' && first.reason === undefined && first.toMs < period.toMs;
    // A period does not contain the writes at its first millisecond.
    return isBeginning ? { fromMs: first.toMs - 1, toMs: period.toMs, beginsWithArchive: true } : period;
  }
  return period;
}

/** Requests the next item before it yields one: another thread then unpacks a part while the caller replays. */
async function* readAhead<Item>(items: AsyncIterator<Item>): AsyncGenerator<Item> {
  for (let current = await items.next(); !current.done;) {
    const next = items.next();
    // Prevents an unhandled rejection: the caller gets the error in order, if it needs that item.
    next.catch(() => {});
    yield current.value;
    current = await next;
  }
}

interface ReadPart {
  readonly key: LogPartKey;
  readonly part: LogPart;
  /** Index after the last entry of the backup or the parts before; 0 if there is none. */
  readonly nextIndex: number;
  /** Returns a time after all entries of the part, for those that no mark follows. */
  readonly findLaterMs: () => number;
}

async function* readParts(
  bucket: Bucket,
  backups: readonly ArchivedBackupKey[],
  { fromMs, toMs }: Period,
  skippedBeforeMs: number,
): AsyncGenerator<ReadPart | Error> {
  const archives = await listArchives(bucket);
  for (const archive of archives.filter((_, at) => (archives[at + 1]?.atMs ?? fromMs) >= fromMs)) {
    const backup = backups.findLast((one) => one.archive === archive.id && one.atMs <= fromMs);
    const { keys, atOnce } = await listParts(bucket, archive, backup, toMs);
    let nextIndex = backup === undefined ? 0 : backup.from + 1;
    for await (const [key, content] of pMapIterable(
      keys.filter(({ atMs }) => atMs >= skippedBeforeMs),
      async (key) => [key, await download(bucket, key)] as const,
      { concurrency: atOnce },
    )) {
      // A new leader repeats entries.
      if (key.last < nextIndex) continue;
      const part = await unpackPart(key, content);
      const findLaterMs = () => keys.find(({ first, atMs }) => first > key.last && atMs > key.atMs)?.atMs ?? Date.now();
      yield part instanceof Error ? part : { key, part, nextIndex, findLaterMs };
      if (!(part instanceof Error)) nextIndex = key.last + 1;
    }
  }
}

/** Returns the archives that have a part, oldest first. It lists one key of each. */
async function listArchives(bucket: Bucket, after?: string): Promise<readonly Archive[]> {
  for await (const { key } of bucket.list('log/', after)) {
    const part = parsePartKey(key);
    if (part === null) continue;
    const [, token = ''] = key.split('/');
    const others = await listArchives(bucket, `${logPrefix(token, part.archive)}~`);
    return [{ token, id: part.archive, atMs: part.atMs }, ...others].sort((one, other) => one.atMs - other.atMs);
  }
  return [];
}

async function listParts(bucket: Bucket, { token, id }: Archive, backup: ArchivedBackupKey | undefined, toMs: number) {
  const keys: LogPartKey[] = [];
  let largestBytes = 1;
  let partsAfterPeriod = 0;
  for await (const { key, bytes } of bucket.list(logPrefix(token, id), backup && logPartsAfter(token, backup))) {
    const part = parsePartKey(key);
    if (part === null) continue;
    keys.push(part);
    largestBytes = Math.max(largestBytes, bytes);
    // One of the next parts can repeat a missing one.
    if (part.atMs > toMs && ++partsAfterPeriod > 2) break;
  }
  keys.sort((one, other) => one.first - other.first);
  return { keys, atOnce: Math.min(mostPartsAhead, Math.ceil(mostBytesAhead / largestBytes)) };
}

/** Returns null if the part has expired since it was listed. Any other failure is no proof of a gap, and is thrown. */
async function download(bucket: Bucket, part: LogPartKey, triesLeft = 2): Promise<Buffer | null> {
  try {
    return Buffer.concat(await (await bucket.open(part.key)).toArray());
  } catch (error) {
    if ((error as Error).name === 'NoSuchKey') return null;
    // The SDK does not retry once the content has begun.
    if (triesLeft > 0 && (error as NodeJS.ErrnoException).code === 'ECONNRESET')
      return download(bucket, part, triesLeft - 1);
    throw error;
  }
}

async function unpackPart({ key, first, last }: LogPartKey, content: Buffer | null): Promise<LogPart | Error> {
  if (content === null) return new Error(`${key} was deleted`);
  try {
    // gzip ends with the size of its content (RFC 1952, 2.3.1). One chunk of that size saves a copy.
    const chunkSize = Math.min(content.readUInt32LE(content.length - 4), mostBytesAhead) + 64;
    const [part] = decodeParts(await promisify(gunzip)(content, { chunkSize }));
    if (part?.entries.length !== last - first + 1) throw new Error('it has other entries than its name');
    return part;
  } catch (error) {
    return new Error(`${key} is damaged: ${describeError(error)}`);
  }
}

function splitAtMarks({ key, part, nextIndex, findLaterMs }: ReadPart): readonly Stretch[] {
  const isMarked = (part.marks.at(-1)?.index ?? 0) >= key.last;
  const marks: LogPart['marks'] = isMarked ? part.marks : [...part.marks, { index: key.last, atMs: findLaterMs() }];
  return marks.flatMap(({ index, atMs: toMs, revision }, at) => {
    const before = marks[at - 1] ?? { index: 0, atMs: toMs };
    const first = Math.max(nextIndex, key.first, before.index + 1);
    if (index < first) return [];
    const entries = part.entries.slice(first - key.first, index + 1 - key.first);
    return { kind: 'entries', archive: key.archive, first, entries, fromMs: before.atMs, toMs, revision };
  });
}
