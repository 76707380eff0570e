/** A recovery learns from the agents' notes, and from the record, of writes that its data lacks. */
import { beforeAll, expect, test } from '@jest/globals';
import type { LossSources } from '../../../tasks/recovery/choosing/readLoss.ts';
import { readLoss } from '../../../tasks/recovery/choosing/readLoss.ts';
import { partly } from '../../partly.ts';
import { localAws, record, useLocalCluster } from '../localCluster.ts';

useLocalCluster({ BUCKET: 'etcd-test' });
beforeAll(() => void localAws.services.s3.store.createBucket('etcd-test'));

const at = (second: number) => new Date(second * 1_000).toISOString();
const archive = { id: 'a', clusterId: 'c', last: { index: 40, term: 2 }, bytes: 1, writes: 1, at: at(20) };
const state = { backup: { key: 'archive/token/backup', from: 1 }, parts: [{ term: 2, last: 40 }], atMs: 20_000 };
const lost = { isKnown: true, writes: 1, isCounted: false };
const possiblyLost = { isKnown: false, writes: 0 };
const missingTable = { table: 'gone', cluster: 'other' };

test.each<[string, 'archive' | number, Partial<LossSources>, object | null]>([
  ['is lost with the archive', 'archive', {}, lost],
  ['is lost with a survivor that ends before it', 49, {}, lost],
  ['is not lost with a survivor that has it', 50, {}, null],
  ['does not count if it is from before the last recovery', 49, { resumedAt: at(100) }, null],
  ['does not count if it is of another cluster', 49, { record: partly({ ...archive, clusterId: 'other' }) }, null],
  [
    'is lost in a clone that knows the table',
    'archive',
    { bucket: 'etcd-test', record: null, sourceRecord: { table: 'etcd-etcd', cluster: 'etcd' } },
    lost,
  ],
  ['may be lost if the notes cannot be read', 'archive', { sourceRecord: missingTable }, possiblyLost],
  ['may be lost in a clone that knows only the bucket', 'archive', { bucket: 'etcd-test' }, possiblyLost],
])('an overdue write %s', async (_, chosen, more, expected) => {
  await record({ 'presence#i-1': { at: at(90), overdueWrite: { clusterId: 'c', term: 2, index: 50, atMs: 90_000 } } });
  const sources = partly<LossSources>({ archived: { state, flaw: null, problem: null }, record: archive, ...more });
  const { loss } = await readLoss(chosen === 'archive' ? chosen : { lastTerm: 2, lastIndex: chosen }, sources);
  expect(loss).toEqual(expected && expect.objectContaining(expected));
});

const backupAt = (raftIndex: number) => ({ backup: { last: { archive: 'a', clusterId: 'c', raftIndex, at: at(30) } } });
const uncounted = { isKnown: true, writes: 0, isCounted: false };
const unused = [{ member: 'i-2', end: { lastTerm: 2, lastIndex: 60, writes: 8 } }];

test.each<[string, 'archive' | 'lastStart' | number, object, Record<string, object>, object | null]>([
  ['a survivor lacks the end of the archive', 39, {}, {}, { isKnown: true, until: at(20) }],
  ['the data of the last start lacks the archive', 'lastStart', {}, {}, { isKnown: true }],
  [
    'a state from before the last start lacks the new archive',
    'archive',
    { resumedAt: at(25), record: { ...archive, at: at(30) } },
    {},
    { isKnown: true },
  ],
  [
    'the archive and the backup from before the last start do not count',
    39,
    { resumedAt: at(100) },
    backupAt(50),
    null,
  ],
  ['a survivor lacks the last backup', 39, {}, backupAt(50), { ...uncounted, until: at(30) }],
  ['a survivor has the last backup', 50, {}, backupAt(50), null],
  ['the last backup has no further write', 40, { record: { ...archive, quietUntil: at(60) } }, backupAt(50), null],
  ['the archive ends before a flaw', 'archive', { archived: { state, flaw: { until: at(30) } } }, {}, uncounted],
  ['that flaw does not concern a survivor', 50, { archived: { state, flaw: { until: at(30) } } }, {}, null],
  ['a copy that cannot be used has more writes', 'archive', { unused }, {}, { isKnown: true, writes: 7 }],
])('without notes, %s', async (_, chosen, more, items, expected) => {
  await record(items);
  const sources = partly<LossSources>({ archived: { state, flaw: null, problem: null }, record: archive, ...more });
  const { loss } = await readLoss(typeof chosen === 'string' ? chosen : { lastTerm: 2, lastIndex: chosen }, sources);
  expect(loss).toEqual(expected && expect.objectContaining(expected));
});

test('a cluster without an archive has no time from which its writes are unknown', async () => {
  const sources = partly<LossSources>({ archived: { state: null }, record: null });
  expect(await readLoss({ lastTerm: 2, lastIndex: 40 }, sources)).toEqual({ loss: null });
});

test('the writes of a survivor are unknown from the last time that the record covers', async () => {
  await record(backupAt(40));
  const sources = partly<LossSources>({ archived: { state: null }, record: archive });
  expect(await readLoss({ lastTerm: 2, lastIndex: 40 }, sources)).toEqual({ loss: null, unknownSince: at(30) });
});
