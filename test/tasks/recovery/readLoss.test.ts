/** A recovery learns from the agents' notes of writes that never reached the archive. */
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
  ['may be lost if the notes cannot be read', 'archive', { sourceRecord: missingTable }, possiblyLost],
  ['may be lost in a clone that knows only the bucket', 'archive', { bucket: 'etcd-test' }, possiblyLost],
])('an overdue write %s', async (_, chosen, more, expected) => {
  await record({ 'presence#i-1': { at: at(90), overdueWrite: { clusterId: 'c', term: 2, index: 50, atMs: 90_000 } } });
  const sources = partly<LossSources>({ archived: { state, flaw: null, problem: null }, record: archive, ...more });
  const { loss } = await readLoss(chosen === 'archive' ? chosen : { lastTerm: 2, lastIndex: chosen }, sources);
  expect(loss).toEqual(expected && expect.objectContaining(expected));
});
