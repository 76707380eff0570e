/** Paging through keys, against a store that counts as etcd does: all keys of the range, whatever the limit. */
import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { type Page, type PageRequest, pagesOf } from '../../../../agent/clients/etcd/etcdKeys.ts';

/** Keys are hex here, which sorts as their bytes do. */
const toHex = (base64: string) => Buffer.from(base64, 'base64').toString('hex');

async function readAll(keys: readonly string[], prefix: string, keysAtOnce?: number) {
  const sorted = [...new Set(keys)].sort();
  function placeOf(key: string): number {
    let [low, high] = [0, sorted.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((sorted[middle] as string) < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
  let [counted, requests] = [0, 0];
  async function readPage({ key, range_end, limit }: PageRequest): Promise<Page> {
    const from = placeOf(toHex(key));
    const count = Math.max(0, (range_end === 'AA==' ? sorted.length : placeOf(toHex(range_end))) - from);
    counted += count;
    requests++;
    const kvs = sorted.slice(from, from + Math.min(count, limit));
    return {
      kvs: kvs.map((one) => ({ key: Buffer.from(one, 'hex').toString('base64') })),
      more: count > limit,
      count: `${count}`,
    };
  }
  const pages = await Readable.from(pagesOf(readPage, Buffer.from(prefix, 'hex'), { keysAtOnce })).toArray();
  expect(pages.flat().map(({ key }) => toHex(key))).toEqual(sorted.filter((key) => key.startsWith(prefix)));
  return { counted, requests };
}

test('each key of the prefix is read once, in order, whatever its bytes', () => {
  const bytes = (minLength: number, maxLength: number) =>
    fc.array(fc.constantFrom('00', '61', 'fe', 'ff'), { minLength, maxLength }).map((all) => all.join(''));
  const keys = fc.array(bytes(1, 6), { minLength: 300, maxLength: 600 });
  const pageSizes = fc.integer({ min: 1, max: 3 });
  return fc.assert(
    fc.asyncProperty(
      keys,
      bytes(0, 1),
      pageSizes,
      async (all, prefix, size) => void (await readAll(all, prefix, size)),
    ),
    { seed: 1 },
  );
});

test.each<[string, (number: number) => string]>([
  ['numbers', (number) => `/app/${String(number).padStart(9, '0')}`],
  ['hashes', (number) => `/app/${hash('md5', `${number}`)}`],
  ['folders', (number) => `/registry/pods/namespace-${number % 997}/pod-${number}`],
])('ten times as many keys with %s cost etcd about ten times as much', async (_, keyOf) => {
  const read = (length: number) =>
    readAll(
      Array.from({ length }, (_, number) => Buffer.from(keyOf(number)).toString('hex')),
      '',
    );
  const [usual, tenfold] = [await read(10_000), await read(100_000)];
  expect(tenfold.counted).toBeLessThan(20 * usual.counted);
  expect(tenfold.requests).toBeLessThan(15 * usual.requests);
});
