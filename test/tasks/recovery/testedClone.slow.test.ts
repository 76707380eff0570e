/** The state of a clone is restored in the function first. */

import { expect, jest, test } from '@jest/globals';
import { describeCloneAge, describeShortfalls } from '#model/rules/restoredCluster.ts';
import { stubVariable } from '../../environment.ts';
import { recoveryHandler as handler } from '../explained.ts';
import { at, execution, item, ms, record } from '../localCluster.ts';
import { fakeEtcd, restorableArchive } from './fakeEtcd.ts';
import { offerRelease, part, useLocalArchive } from './localArchive.ts';

const source = { bucket: 'other', sourceRecord: { table: 'etcd-etcd', cluster: 'other' } };
useLocalArchive({ RESTORE_FROM: JSON.stringify(source) });

async function cloneAndReport(): Promise<readonly string[]> {
  await handler({ task: 'restoreClone', input: { execution }, state: 'Restore', redrives: 0, execution });
  return describeShortfalls((await item('dormant')) as never);
}

test.each([
  [30, []],
  [29, [expect.stringMatching(/revision 30 .* but the members had 29/)]],
])('if the members had the revision %i, its start reports %j', async (revision, shortfalls) => {
  stubVariable('RESTORE_FROM', JSON.stringify({ ...source, ignore: ['replay'] }));
  await restorableArchive({}, 'other');
  const marks = [20, 25].map((seconds) => ({ index: 30, atMs: ms(seconds), tookMs: 0, revision }));
  await part(31, 40, 25, { marks, into: 'other' });
  const { starts } = fakeEtcd();
  expect(await cloneAndReport()).toEqual(shortfalls);
  expect(starts).not.toEqual([]);
});

test.each([
  ['lost, with its table', source, /the archive was late .* are lost/],
  ['unknown, with only its bucket', { bucket: 'other' }, /cannot be read.* unknown/],
  [
    'unknown, if its table is gone',
    { ...source, sourceRecord: { table: 'gone', cluster: 'other' } },
    /cannot be read.* unknown/,
  ],
])('the overdue writes of the source are reported as %s', async (_, from, text) => {
  stubVariable('RESTORE_FROM', JSON.stringify(from));
  await restorableArchive({}, 'other');
  const overdueWrite = { clusterId: 'c', term: 2, index: 99, atMs: ms(90) };
  await record({ 'presence#i-1': { cluster: 'other', at: at(90), overdueWrite } });
  fakeEtcd();
  expect(await cloneAndReport()).toEqual([expect.stringMatching(text)]);
});

test('the clone of a copy that ended long ago says how old its data is', async () => {
  stubVariable('RESTORE_FROM', JSON.stringify({ bucket: 'copy-other' }));
  await restorableArchive({}, 'copy-other');
  jest.setSystemTime(ms(90 * 86_400));
  fakeEtcd();
  await cloneAndReport();
  expect(describeCloneAge((await item('dormant'))?.data)).toContain(`up to ${at(20)}, 90 days before`);
});

test.each([
  ['by default', true, true, true],
  ['by the setting', undefined, true, false],
  ['nowhere', true, undefined, false],
])('data whose etcd enforces no users, with auth %s', async (_, isAuthDefault, auth, isRefused) => {
  stubVariable('RESTORE_FROM', JSON.stringify({ ...source, isAuthDefault }));
  offerRelease('2.3.8');
  await restorableArchive({ etcdVersion: '2.3.8', v2Api: true }, 'other');
  await record({ settings: auth ? { auth } : {} });
  fakeEtcd();
  const refusal = await cloneAndReport().then(() => null, String);
  expect(refusal).toEqual(isRefused ? expect.stringMatching(/etcd 2\.3\.8.*auth to true/) : null);
  expect((await item('dormant')) == null).toBe(isRefused);
});
