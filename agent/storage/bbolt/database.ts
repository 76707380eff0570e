/**
 * Reads buckets of etcd's v3 database from its file, which needs no user and no lock. The format is that of bbolt, the
 * same from etcd 3.0 to 3.7 (go.etcd.io/bbolt: internal/common/{meta,page,bucket}.go). All numbers are little-endian.
 */
import { closeSync, fstatSync, fsyncSync, openSync, readSync, writeSync } from 'node:fs';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { hashFileContent } from '../../host/checksums.ts';

export const getDatabasePath = (dataDir: string) => join(dataDir, 'member', 'snap', 'db');

/** Bytes of the file, and the position of the first one. */
export interface PlacedBytes {
  readonly bytes: Buffer;
  readonly at: number;
}

export interface BucketValue {
  readonly key: Buffer;
  readonly value: Buffer;
  /** Position of the value in the file. */
  readonly at: number;
}

/** Size of a page's header (id 8, flags 2, count 2, further pages 4), of each of its elements, and of a bucket's. */
export const headBytes = 16;
export const pageKinds = { branch: 1, leaf: 2 } as const;
const magic = 0xed0cdaed;
/**
 * A meta page has magic at 16, page size at 24, the root's page at 32, the page that lists the free ones at 48, the number
 * of pages at 56, the transaction at 64 and a checksum at 72.
 */
const metaBytes = 80;
/** In place of the list of free pages. bbolt then takes all pages for free that no bucket has (db.go: freepages). */
const noPage = 2n ** 64n - 1n;

/**
 * Returns the keys and values of a bucket; empty if it does not exist.
 * @throws Error if the file is no database, or is cut short
 */
export function readBucketValues(database: string, bucket: string): readonly BucketValue[] {
  return [...iterateBucketValues(database, bucket)];
}

/**
 * As `readBucketValues`, for a bucket of any size: it holds one page of values at a time. If etcd commits meanwhile,
 * the values continue after the last key, as they are in the new commit.
 * @param after only later keys are returned
 */
export function* iterateBucketValues(database: string, bucket: string, after?: Buffer): Generator<BucketValue> {
  const file = openSync(database, 'r');
  try {
    for (let last = after, isComplete = false; !isComplete; )
      try {
        for (const value of readBucket(openNewestCommit(file, database), bucket, last)) {
          last = value.key;
          yield value;
        }
        isComplete = true;
      } catch (error) {
        if (!(error instanceof Outdated)) throw error;
      }
  } finally {
    closeSync(file);
  }
}

/** etcd has committed again, so a page may have been reused. */
class Outdated extends Error {}

interface Commit {
  readonly root: bigint;
  readonly pageBytes: number;
  readonly listsFreePages: boolean;
  /** @throws Outdated */
  readonly page: (id: bigint) => PlacedBytes;
}

/**
 * Returns a reader of the newest commit, which notices when etcd has reused its pages.
 *
 * bbolt changes no page of the newest commit. The next commit overwrites the other meta page, and only the one after it
 * can reuse these pages (db.go: beginRWTx; tx.go: writeMeta). So a page is valid if that meta page is unchanged after
 * the read.
 */
function openNewestCommit(file: number, database: string): Commit {
  const read = (at: number, length: number): Buffer => {
    const bytes = Buffer.allocUnsafe(length);
    if (readSync(file, bytes, 0, length, at) < length) throw new Error(`${database} is cut short`);
    return bytes;
  };
  const first = read(0, metaBytes);
  if (first.readUInt32LE(16) !== magic) throw new Error(`${database} is no database of etcd`);
  const pageBytes = first.readUInt32LE(24);
  const second = read(pageBytes, metaBytes);
  const [meta] = [first, second]
    .filter(isIntact)
    .sort((one, other) => Number(other.readBigUInt64LE(64) - one.readBigUInt64LE(64)));
  if (meta === undefined) throw new Error(`${database} is damaged`);
  const otherMeta = meta === first ? second : first;
  const otherMetaAt = meta === first ? pageBytes : 0;
  const pages = Number(meta.readBigUInt64LE(56));
  const readValid = (at: number, length: number): Buffer => {
    const bytes = read(at, length);
    if (!read(otherMetaAt, metaBytes).equals(otherMeta)) throw new Outdated();
    return bytes;
  };
  return {
    root: meta.readBigUInt64LE(32),
    pageBytes,
    listsFreePages: meta.readBigUInt64LE(48) !== noPage,
    page(id) {
      const at = Number(id) * pageBytes;
      const bytes = readValid(at, pageBytes);
      const further = bytes.readUInt32LE(12);
      if (further > pages) throw new Error(`the database is damaged at byte ${at}`);
      return { bytes: further === 0 ? bytes : readValid(at, (1 + further) * pageBytes), at };
    },
  };
}

function* readBucket(commit: Commit, bucket: string, after?: Buffer): Generator<BucketValue> {
  const top = findTopPage(commit, bucket);
  if (top !== null) for (const values of readLeaves(top, commit.page, after)) yield* values;
}

function findTopPage({ root, page }: Commit, bucket: string): PlacedBytes | null {
  const found = [...readLeaves(page(root), page)].flat().find(({ key }) => String(key) === bucket);
  if (found === undefined) return null;
  const id = found.value.readBigUInt64LE(0);
  // A small bucket has its only page in its value.
  const inline = { bytes: found.value.subarray(headBytes), at: found.at + headBytes };
  return id === 0n ? inline : page(id);
}

export interface BucketPages extends Pick<Commit, 'pageBytes' | 'listsFreePages'> {
  /** The top page is the first. */
  readonly ids: readonly number[];
}

/** Returns the pages of a bucket; null if it has none of its own. etcd must be stopped. Throws like `readBucketValues`. */
export function readBucketPages(database: string, bucket: string): BucketPages | null {
  const file = openSync(database, 'r');
  try {
    const commit = openNewestCommit(file, database);
    const { pageBytes, listsFreePages } = commit;
    const top = findTopPage(commit, bucket);
    if (top === null || top.bytes.length < pageBytes) return null;
    const ids: number[] = [];
    function notePages(page: PlacedBytes): PlacedBytes {
      for (let at = page.at; at < page.at + page.bytes.length; at += pageBytes) ids.push(at / pageBytes);
      return page;
    }
    for (const _ of readLeaves(notePages(top), (id) => notePages(commit.page(id))));
    return { ids, pageBytes, listsFreePages };
  } finally {
    closeSync(file);
  }
}

/**
 * Returns the revision that `etcdutl snapshot status` reports, without reading the whole file. etcd must be stopped.
 * Throws like `readBucketValues`.
 */
export function readLastRevision(database: string): number {
  const file = openSync(database, 'r');
  try {
    const commit = openNewestCommit(file, database);
    const top = findTopPage(commit, 'key');
    // Each key of this bucket begins with its revision, big-endian.
    return top === null ? 0 : Number(readLastLeaf(top, commit.page).at(-1)?.key.readBigUInt64BE() ?? 0);
  } finally {
    closeSync(file);
  }
}

function readLastLeaf(top: PlacedBytes, page: Commit['page']): readonly BucketValue[] {
  const { bytes } = top;
  if (bytes.readUInt16LE(8) !== pageKinds.branch) return [...readLeaves(top, page)].flat();
  const lastElement = bytes.readUInt16LE(10) * headBytes;
  return readLastLeaf(page(bytes.readBigUInt64LE(lastElement + 8)), page);
}

/**
 * Returns the size that etcd compares with its quota. The file can be larger, since bbolt extends it in steps.
 * @param head the beginning of the file. Its meta page can be one commit old
 * @returns null if that page is damaged
 */
export function parseDeclaredBytes(head: Buffer): number | null {
  if (head.length < metaBytes || !isIntact(head)) return null;
  return head.readUInt32LE(24) * Number(head.readBigUInt64LE(56));
}

/** As `parseDeclaredBytes`, for a file. */
export function readDeclaredBytes(database: string): number {
  const file = openSync(database, 'r');
  const head = Buffer.alloc(metaBytes);
  try {
    readSync(file, head);
    return parseDeclaredBytes(head) || fstatSync(file).size;
  } finally {
    closeSync(file);
  }
}

/** Returns whether a meta page has the right checksum, which is FNV-1a with 64 bits. */
function isIntact(meta: Buffer): boolean {
  const step = (sum: bigint, byte: number) => BigInt.asUintN(64, (sum ^ BigInt(byte)) * 0x100000001b3n);
  return [...meta.subarray(16, 72)].reduce(step, 0xcbf29ce484222325n) === meta.readBigUInt64LE(72);
}

/**
 * Yields the values of each leaf. An element of a branch has the offset and size of its first key at 0 and 4, and its
 * page at 8. One of a leaf has the key's offset at 4, and the sizes at 8 and 12.
 */
function* readLeaves(
  { bytes, at }: PlacedBytes,
  page: Commit['page'],
  after?: Buffer,
): Generator<readonly BucketValue[]> {
  const kind = bytes.readUInt16LE(8);
  const elements: number[] = [];
  for (let index = 1, count = bytes.readUInt16LE(10); index <= count; index++) elements.push(index * headBytes);
  if (kind === pageKinds.branch) {
    const getFirstKey = (one: number) =>
      bytes.subarray(one + bytes.readUInt32LE(one)).subarray(0, bytes.readUInt32LE(one + 4));
    const from = after === undefined ? 0 : elements.findLastIndex((one) => getFirstKey(one).compare(after) <= 0);
    for (const [index, one] of elements.slice(Math.max(from, 0)).entries())
      yield* readLeaves(page(bytes.readBigUInt64LE(one + 8)), page, index === 0 ? after : undefined);
    return;
  }
  if (kind !== pageKinds.leaf) throw new Error(`the database is damaged at byte ${at}`);
  const values = elements.map((one) => {
    const key = one + bytes.readUInt32LE(one + 4);
    const value = key + bytes.readUInt32LE(one + 8);
    const end = value + bytes.readUInt32LE(one + 12);
    return { key: bytes.subarray(key, value), value: bytes.subarray(value, end), at: at + value };
  });
  yield after === undefined ? values : values.filter(({ key }) => key.compare(after) > 0);
}

/** Replaces bytes in the database of a stopped etcd, and syncs it once. */
export function overwriteDatabase(database: string, changes: Iterable<PlacedBytes>): void {
  const file = openSync(database, 'r+');
  try {
    for (const { at, bytes } of changes)
      if (writeSync(file, bytes, 0, bytes.length, at) < bytes.length)
        throw new Error(`the disk took only a part of a write to ${database}`);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}

/** Appends the SHA-256 of a database to it, which makes it a file of `etcdctl snapshot save`. */
export async function appendChecksum(database: string): Promise<void> {
  await appendFile(database, Buffer.from(await hashFileContent(database), 'hex'));
}
