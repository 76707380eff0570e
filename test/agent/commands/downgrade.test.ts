import { expect, test } from '@jest/globals';
import { awaitClusterVersion, prepareDowngrade } from '../../../agent/commands/clusterVersion.ts';
import { endDowngrade } from '../../../agent/duties/membership/endDowngrade.ts';
import type { Peer } from '../../../agent/duties/runtime/view/peers.ts';
import { inFakeTime } from '../../fakes/time.ts';
import { partly } from '../../partly.ts';
import { contextWith as dutyContextWith } from '../duties/context.ts';
import { fakeEtcd } from '../etcdStub.ts';
import { contextWith, failing } from './fakeMember.ts';
import { fault } from './upgradeWorld.ts';

const down = { clusterVersion: '3.5.0', timeoutMs: 5_000 };

/** An etcd 3.6 that changes its cluster version at once. */
async function member(versions: { etcdcluster: string; storage: string }, parts = {}, converts = true) {
  const actions: string[] = [];
  const { address } = await fakeEtcd({
    'GET /version': () => ({ etcdserver: '3.6.17', ...versions }),
    'GRPC /kv/put': {},
    'GRPC /kv/range': { kvs: [{ value: 'dg==' }] },
    'GRPC /maintenance/status': () => ({
      raftIndex: '40',
      downgradeInfo: { enabled: versions.etcdcluster === '3.5.0' },
    }),
    'GRPC /maintenance/downgrade': (body) => {
      const { action, version = '3.6.0' } = JSON.parse(body);
      actions.push(`${action} ${version}`);
      if (action !== 'VALIDATE') Object.assign(versions, { etcdcluster: version }, converts && { storage: version });
      return {};
    },
  });
  return {
    actions,
    address,
    context: contextWith({ address, disk: { member: () => ({ version: '3.6.17' }) }, ...parts }),
  };
}
const at = (version: string) => ({ etcdcluster: version, storage: version });

test('the agent validates and enables a downgrade, once', async () => {
  const { actions, context } = await member(at('3.6.0'));
  for (const _ of [1, 2])
    expect(await inFakeTime(() => prepareDowngrade(down, context))).toMatchObject({ member: 'i-1' });
  expect(actions).toEqual(['VALIDATE 3.5.0', 'ENABLE 3.5.0']);
});

test('a member whose data is not converted is not ready', async () => {
  const { actions, context } = await member(at('3.6.0'), {}, false);
  expect(await inFakeTime(() => prepareDowngrade(down, context))).toEqual({
    ...fault('ClusterVersionNotReached', /storage version 3\.5\.0 within 5 s: .*storage version 3\.6\.0/),
    ms: 6_000,
  });
  expect(actions).toEqual(['VALIDATE 3.5.0', 'ENABLE 3.5.0']);
});

test('a member with the older storage version also needs the older cluster version', async () => {
  const { actions, context } = await member({ etcdcluster: '3.6.0', storage: '3.5.0' });
  expect(await inFakeTime(() => prepareDowngrade(down, context))).toEqual({ member: 'i-1', ms: 1_000 });
  expect(actions).toEqual(['VALIDATE 3.5.0', 'ENABLE 3.5.0']);
});

test('an error is retried until the timeout, and the fault names it', async () => {
  const { context } = await member(at('3.6.0'), { record: { lock: failing('throttled') } });
  const ended = await inFakeTime(() => prepareDowngrade(down, context));
  expect(ended).toEqual({ ...fault('ClusterVersionNotReached', '5 s: throttled'), ms: 6_000 });
});

test('a wait for an even older version cancels no downgrade', async () => {
  const { actions, context } = await member(at('3.5.0'));
  await inFakeTime(() => awaitClusterVersion({ clusterVersion: '3.4.0', timeoutMs: 1 }, context));
  expect(actions).toEqual([]);
});

test('a member with the older release is ready without an answer of its etcd', async () => {
  const context = contextWith({ disk: { member: () => ({ version: '3.5.36' }) } });
  expect(await inFakeTime(() => prepareDowngrade(down, context))).toEqual({ member: 'i-1', ms: 0 });
});

test('an operation that has lost the lock enables nothing', async () => {
  const { actions, context } = await member(at('3.6.0'), { fencingToken: 6 });
  expect(JSON.stringify(await inFakeTime(() => prepareDowngrade(down, context)))).toContain('StaleToken');
  expect(actions).toEqual([]);
});

test.each([
  [false, ['CANCEL 3.6.0']],
  [true, []],
])('a wait for the newer version cancels a downgrade, unless it is superseded (%s)', async (isSuperseded, expected) => {
  const { actions, context } = await member(at('3.5.0'), { isSuperseded: () => isSuperseded });
  await inFakeTime(() => awaitClusterVersion({ clusterVersion: '3.6.0', timeoutMs: 1_000 }, context));
  expect(actions).toEqual(expected);
});

test.each([
  ['3.6.17', '3.5.0', 1],
  ['3.6.17', '3.6.0', 0],
  ['3.5.36', '3.5.0', 1],
  ['3.5.31', '3.5.0', 0],
])(
  'through %s with the cluster version %s, a duty cancels and records %i downgrades',
  async (version, cluster, count) => {
    const audited: object[] = [];
    const { actions, address } = await member(at(cluster));
    const context = dutyContextWith({ record: { audit: async (entry) => void audited.push(entry) } });
    await endDowngrade(partly<Peer>({ address, version }), context);
    expect([actions.length, audited.length]).toEqual([count, count]);
  },
);

test('a cancellation that etcd only pretends is an error', async () => {
  const { address } = await fakeEtcd({
    'GRPC /maintenance/status': { downgradeInfo: { enabled: true } },
    'GRPC /maintenance/downgrade': {},
  });
  await expect(endDowngrade(partly<Peer>({ address, version: '3.7.4' }), dutyContextWith({}))).rejects.toThrow(
    'has not cancelled',
  );
});
