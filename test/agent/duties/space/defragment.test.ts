/** How the leader's agent reads the size of a database, and how long a defragmentation holds the turn. */

import { expect, jest, test } from '@jest/globals';
import type { MemberDatabase } from '#model/data/fragmentation.ts';
import type { ClusterState } from '../../../../agent/duties/runtime/view/clusterView.ts';
import { createDefragmentation } from '../../../../agent/duties/space/defragment.ts';
import { useTimersWithSleep } from '../../../fakes/time.ts';
import { partly } from '../../../partly.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { createTrace, inOrder } from '../trace.ts';

const member = partly<MemberDatabase>({ memberId: 'id-i-1', name: 'i-1', database: null });

/** The leader i-1 answers, and the foreign member `old` does not. */
async function cluster(more: object = {}) {
  const metrics = 'etcd_server_quota_backend_bytes 1000';
  const address = await startEtcdStub(1, (path) => (path === '/metrics' ? metrics : { dbSize: 9, dbSizeInUse: 5 }));
  const state = partly<ClusterState>({
    members: [knownMember('i-1', { peerUrls: ['http://127.0.0.1:2380'] }), knownMember('old', { foreign: true })],
    peers: [{ address, version: '3.5.36', healthy: true }],
    leaderId: 'id-i-1',
    settings: { quotaMiB: 2 },
  });
  const { done, turns } = createTrace();
  const context = contextWith({ turns, readClusterView: inOrder({ state }), tuning: { current: () => null }, ...more });
  return { ...createDefragmentation(context), state, done };
}

test('the agent reads the quota from etcd, and includes foreign members', async () => {
  const { stored, state } = await cluster();
  const own = { ...member, healthy: true, isLeader: true, sinceDefragmentedMs: Number.POSITIVE_INFINITY };
  const withQuota = (quotaBytes: number) => ({ ...own, database: { bytes: 9, inUseBytes: 5, quotaBytes } });
  const old = { ...own, memberId: 'id-old', name: 'old', healthy: false, isLeader: false, foreign: true };
  expect(await stored(state)).toEqual([withQuota(1_000), old]);
});

test('the size of the data is remembered with a defragmentation', async () => {
  const { run, stored, state } = await cluster({ record: { audit: async () => {} } });
  await run(member, 950);
  expect((await stored(state)).map((one) => one.defragmentedDataBytes)).toEqual([950, undefined]);
});

test('a slow defragmentation holds the turn for 10 s, and its later failure is still reported', async () => {
  const [auditing, audited] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const audit = () => {
    auditing.resolve();
    return audited.promise;
  };
  const { run, done } = await cluster({ record: { audit } });
  useTimersWithSleep();
  const running = run(member, null);
  await auditing.promise;
  await jest.advanceTimersByTimeAsync(9_999);
  expect(done).toEqual(['turn: defragment i-1', 'check']);
  await jest.advanceTimersByTimeAsync(1);
  expect(done.slice(2)).toEqual(['unchanged']);
  audited.reject(new Error('throttled'));
  await expect(running).rejects.toThrow('throttled');
});
