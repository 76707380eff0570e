/**
 * Removes keys from a bucket of a stopped etcd's database, in bbolt's format (database.ts). The remaining keys get a new
 * tree in the bucket's own pages, with the same top page, so nothing outside the bucket changes.
 */
import { type BucketPages, type BucketValue, headBytes, overwriteDatabase, pageKinds } from './database.ts';

interface Page {
  readonly id: number;
  readonly firstKey: Buffer;
  readonly bytes: Buffer;
}

type KeyValue = Pick<BucketValue, 'key' | 'value'>;

/**
 * Leaves only these keys in a bucket. After a failure or a crash, the database is damaged.
 * @param kept some of the bucket's keys, in order, at least one. All have the same length, and each fits into a page
 */
export function pruneBucket(database: string, { pageBytes, ids }: BucketPages, kept: readonly KeyValue[]): void {
  const [topId = 0, ...freeIds] = ids;
  const pages: Page[] = [];

  function addLevel<Item extends { readonly key: Buffer }>(
    groups: readonly (readonly Item[])[],
    encode: (id: number, items: readonly Item[], pageBytes: number) => Buffer,
  ): readonly Page[] {
    return groups.map((items) => {
      const id = groups.length === 1 ? topId : freeIds.pop();
      if (id === undefined || items[0] === undefined)
        throw new Error(`the keys do not fit into the pages of ${database}`);
      const page = { id, firstKey: items[0].key, bytes: encode(id, items, pageBytes) };
      pages.push(page);
      return page;
    });
  }

  let level = addLevel(fillLeaves(kept, pageBytes), encodeLeaf);
  const mostChildren = Math.floor((pageBytes - headBytes) / (headBytes + (kept[0]?.key.length ?? 0)));
  while (level.length > 1) {
    const children = level.map(({ id, firstKey }) => ({ id, key: firstKey }));
    level = addLevel(divideEvenly(children, mostChildren), encodeBranch);
  }
  overwriteDatabase(
    database,
    pages.map(({ id, bytes }) => ({ at: id * pageBytes, bytes })),
  );
}

/** Fills each leaf, so that the keys need no more pages than they had. */
function fillLeaves(pairs: readonly KeyValue[], pageBytes: number): readonly (readonly KeyValue[])[] {
  const leaves: KeyValue[][] = [];
  let freeBytes = 0;
  for (const pair of pairs) {
    const bytes = headBytes + pair.key.length + pair.value.length;
    if (bytes > freeBytes) {
      leaves.push([]);
      freeBytes = pageBytes - headBytes;
    }
    leaves.at(-1)?.push(pair);
    freeBytes -= bytes;
  }
  return leaves;
}

/** bbolt expects at least two children in each branch (node.go: rebalance), so the last one must not get the rest. */
function divideEvenly<Item>(items: readonly Item[], most: number): readonly (readonly Item[])[] {
  const count = Math.ceil(items.length / most);
  const beginOf = (group: number) => Math.floor((group * items.length) / count);
  return Array.from({ length: count }, (_, group) => items.slice(beginOf(group), beginOf(group + 1)));
}

function beginPage(id: number, kind: number, count: number, pageBytes: number): Buffer {
  const page = Buffer.alloc(pageBytes);
  page.writeBigUInt64LE(BigInt(id));
  page.writeUInt16LE(kind, 8);
  page.writeUInt16LE(count, 10);
  return page;
}

function encodeLeaf(id: number, pairs: readonly KeyValue[], pageBytes: number): Buffer {
  const page = beginPage(id, pageKinds.leaf, pairs.length, pageBytes);
  let at = (1 + pairs.length) * headBytes;
  for (const [index, { key, value }] of pairs.entries()) {
    const element = (1 + index) * headBytes;
    page.writeUInt32LE(at - element, element + 4);
    page.writeUInt32LE(key.length, element + 8);
    page.writeUInt32LE(value.length, element + 12);
    at += key.copy(page, at);
    at += value.copy(page, at);
  }
  return page;
}

function encodeBranch(id: number, children: readonly { id: number; key: Buffer }[], pageBytes: number): Buffer {
  const page = beginPage(id, pageKinds.branch, children.length, pageBytes);
  let at = (1 + children.length) * headBytes;
  for (const [index, child] of children.entries()) {
    const element = (1 + index) * headBytes;
    page.writeUInt32LE(at - element, element);
    page.writeUInt32LE(child.key.length, element + 4);
    page.writeBigUInt64LE(BigInt(child.id), element + 8);
    at += child.key.copy(page, at);
  }
  return page;
}
