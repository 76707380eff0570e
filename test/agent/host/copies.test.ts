/** Copies of old data are deleted to free space, except for one that may still be needed. */
import fs, { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from '@jest/globals';
import { createCopies } from '../../../agent/host/copies.ts';
import { type Layout, layoutBelow } from '../../../agent/host/layout.ts';
import { replace } from '../../fakes/builtins.ts';
import { newFolder } from '../../folders.ts';

let layout: Layout;

beforeEach(() => {
  layout = layoutBelow(newFolder());
});

function setAside(...names: readonly string[]): void {
  for (const name of names) {
    mkdirSync(join(layout.setAside, name, 'member'), { recursive: true });
    writeFileSync(join(layout.setAside, name, 'member', 'db'), 'x'.repeat(1_000));
  }
}
const left = () => readdirSync(layout.setAside).sort();
/** More bytes than any disk has. */
const all = Number.MAX_SAFE_INTEGER;
const [first, second, third] = [
  '2026-01-01T100000.000Z-corrupt',
  '2026-01-02T100000.000Z-corrupt',
  '2026-01-03T100000.000Z-wiped',
] as const;

test('without copies there is nothing to delete', () => {
  const copies = createCopies(layout);
  copies.release();
  expect([copies.freeSpace(all), copies.kept(), copies.reclaimable()]).toEqual([[], null, 0]);
});

test('a volume with enough space is not read, since it may have stalled', () => {
  setAside(first, second);
  replace(fs, 'readdirSync', () => {
    throw new Error('the volume was read');
  });
  expect(createCopies(layout).freeSpace(1)).toEqual([]);
});

test('the first copy since the member was a healthy voter is kept, for any needed space', () => {
  setAside(first, second, third);
  const copies = createCopies(layout);
  expect(copies.reclaimable()).toBe(2_000);
  expect(copies.freeSpace(all)).toEqual([second, third]);
  expect(left()).toEqual([first]);
  expect(copies.kept()).toEqual({ path: join(layout.setAside, first), bytes: 1_000 });
});

test('what the operator has put into the folder is neither deleted nor taken for the newest copy', () => {
  const ofOperator = [`${first}.tar.gz`, 'inspected'];
  setAside(first, ...ofOperator);
  const copies = createCopies(layout);
  copies.release();
  setAside(second);
  expect(copies.freeSpace(all)).toEqual([first]);
  expect(left()).toEqual([second, ...ofOperator].sort());
});

test('the oldest surplus copies are deleted, except for the one that may be needed', () => {
  setAside(first, second, third);
  const copies = createCopies(layout);
  copies.limit(2);
  expect(left()).toEqual([first, third]);
  copies.release();
  setAside(second);
  copies.limit(2);
  expect(left()).toEqual([second, third]);
});

test('a healthy voter needs no copy; the next one is kept again, also after a restart', () => {
  setAside(first, second);
  createCopies(layout).release();
  setAside(third);
  const copies = createCopies(layout);
  expect(copies.freeSpace(0)).toEqual([]);
  expect(left()).toEqual([first, second, third]);
  expect(copies.freeSpace(all)).toEqual([first, second]);
  expect(left()).toEqual([third]);
  copies.release();
  expect(copies.freeSpace(all)).toEqual([third]);
});

test('no more copies are deleted than the space or the limit requires', () => {
  setAside(first, second, third);
  replace(fs, 'statfsSync', () => ({ bavail: 3 - left().length, bsize: 1_000 }));
  const copies = createCopies(layout);
  copies.limit(4);
  expect(copies.freeSpace(1_000)).toEqual([second]);
});
