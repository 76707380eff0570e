/** A recovery counts the writes that its data lacks from the parts and the backups in the bucket. */
import { describe, expect, test } from '@jest/globals';
import { InternalRaftRequest } from '#storage/protobuf/messages.ts';
import { type LossSources, readLoss } from '../../../tasks/recovery/choosing/readLoss.ts';
import { entry } from '../../agent/storage/wal/logRecords.ts';
import { partly } from '../../partly.ts';
import { at, ms, record } from '../localCluster.ts';
import { archive, archived, backup, part, put, remove, useLocalArchive } from './localArchive.ts';
import { writes } from './packedMember.ts';

useLocalArchive();

/** Each entry is a write, so the number of writes until an entry is its index. */
const storeTenWrites = (first: number, more: object = {}) =>
  part(first, first + 9, 20, { entries: writes(first, 10), writes: first + 9, ...more });

/** Returns the keys of the parts 11 to 20, and 21 to 30. */
async function storeArchive() {
  await backup(10, 1);
  return { first: await storeTenWrites(11), last: await storeTenWrites(21) };
}

/** @param chosen a number is the last index of a survivor */
async function findLoss(chosen: Parameters<typeof readLoss>[0] | number, more: object = {}) {
  const sources = partly<LossSources>({ archived: { state: null }, record: null, ...more });
  return (await readLoss(typeof chosen === 'number' ? { lastTerm: 2, lastIndex: chosen } : chosen, sources)).loss;
}

const exactly = (writes: number) => expect.objectContaining({ isKnown: true, writes, isCounted: true });
const atLeast = (writes: number) => expect.objectContaining({ isKnown: true, writes, isCounted: false });
const state = { backup: { key: 'base/etcd/backup', from: 10 }, parts: [{ term: 2, last: 30 }], atMs: ms(20) };
const recordUntil = (index: number) => ({ ...archived, last: { term: 2, index }, writes: index });

describe('the log', () => {
  test.each([
    [9, atLeast(20)],
    [10, exactly(20)],
    [15, exactly(15)],
    [20, exactly(10)],
    [29, exactly(1)],
    [30, null],
  ])('shows what a survivor lacks that ends at entry %s', async (index, expected) => {
    await storeArchive();
    expect(await findLoss(index)).toEqual(expected);
  });

  test('has entries that are no loss: elections and compactions', async () => {
    await storeArchive();
    const compaction = Buffer.from([(InternalRaftRequest.compaction << 3) | 2, 0]);
    const entries = [entry(2, 31, Buffer.alloc(0)), entry(2, 32, compaction), ...writes(33, 3)];
    await part(31, 35, 25, { entries, writes: 34 });
    expect(await findLoss(25)).toEqual(exactly(8));
    expect(await findLoss(31)).toEqual(exactly(3));
  });

  test('gives a lower bound if its last part is damaged', async () => {
    await put((await storeArchive()).last, 'damaged');
    expect(await findLoss(15)).toEqual(atLeast(5));
  });

  test('is counted from the last part that the survivor has, if the next one is deleted', async () => {
    remove((await storeArchive()).last);
    await storeTenWrites(31);
    expect(await findLoss(20)).toEqual(exactly(20));
    expect(await findLoss(25)).toEqual(atLeast(10));
  });

  test('is counted to its end if it has many parts', async () => {
    await backup(10, 1);
    for (let first = 11; first < 1_000; first += 10) await storeTenWrites(first);
    expect(await findLoss(15)).toEqual(exactly(985));
    expect(await findLoss(905)).toEqual(exactly(95));
  });

  test('is counted after a gap, from the end of the state before it', async () => {
    await storeArchive();
    await storeTenWrites(41);
    const parts = [
      { term: 1, last: 20 },
      { term: 2, last: 30 },
    ];
    const beforeGap = { state: { ...state, parts }, flaw: { until: at(20) } };
    expect(await findLoss('archive', { archived: beforeGap })).toEqual(exactly(20));
  });

  test('replaces the entries of a leader that was cut off, however many it has', async () => {
    await storeArchive();
    expect(await findLoss({ lastTerm: 1, lastIndex: 500_000 })).toEqual(atLeast(20));
  });
});

describe('the newest backup', () => {
  test.each<[string, number, Record<string, unknown>, object, unknown]>([
    ['adds nothing if the log has its last entry', 30, { v2Api: true }, {}, exactly(15)],
    ['adds nothing if the record has its last entry', 40, {}, { record: recordUntil(40) }, exactly(25)],
    ['adds nothing if it has the last revision of the log', 31, { lastRevision: 30 }, {}, exactly(15)],
    ['adds an unknown number if it has a later revision', 31, {}, {}, atLeast(15)],
  ])('%s', async (_, from, description, sources, expected) => {
    await storeArchive();
    await backup(from, 30, description);
    expect(await findLoss(15, sources)).toEqual(expected);
  });

  test('is compared with the last revision that any part reports', async () => {
    await storeArchive();
    const marks = [
      { index: 40, atMs: ms(19), revision: 40 },
      { index: 40, atMs: ms(20) },
    ];
    await storeTenWrites(31, { marks });
    await backup(45, 30, { lastRevision: 40 });
    expect(await findLoss(40)).toBeNull();
  });

  test('counts also if its description is damaged', async () => {
    await put((await backup(40, 30)).key, 'damaged');
    expect(await findLoss(30)).toEqual(atLeast(0));
  });

  test('does not count if it is from before the last start', async () => {
    await backup(40, 30);
    expect(await findLoss(30, { resumedAt: at(29) })).toEqual(atLeast(0));
    expect(await findLoss(30, { resumedAt: at(30) })).toBeNull();
  });

  const withoutFlaw = { archived: { state, flaw: null, problem: null } };
  const recordBackup = () => record({ backup: { last: { archive, raftIndex: 40, at: at(29) } } });

  test('is a loss for a state of the archive only if the choice of that state could not see it', async () => {
    await storeArchive();
    const { key } = await backup(40, 30);
    expect(await findLoss('archive', withoutFlaw)).toBeNull();
    await recordBackup();
    expect(await findLoss('archive', withoutFlaw)).toBeNull();
    remove(key);
    expect(await findLoss('archive', withoutFlaw)).toEqual(atLeast(0));
  });

  test('of this cluster says nothing about the archive of another', async () => {
    await recordBackup();
    const ofClone = { ...withoutFlaw, bucket: 'other', sourceRecord: { table: 'etcd-etcd', cluster: 'other' } };
    expect(await findLoss('archive', ofClone)).toBeNull();
  });
});
