/** The duties of an agent during an adoption. */
import { expect, jest, test } from '@jest/globals';
import type { AdoptionRecord } from '#model/record/adoption.ts';
import { createAdoptionWait, watchAdoption } from '../../../../agent/duties/membership/adoption.ts';
import type { AgentContext } from '../../../../agent/duties/runtime/context.ts';
import { useTimersWithSleep } from '../../../fakes/time.ts';
import type { Partly } from '../../../partly.ts';
import { failing } from '../../commands/fakeMember.ts';
import { contextWith } from '../context.ts';
import { createTrace, noView } from '../trace.ts';
import { mixedCluster } from './mixedCluster.ts';

const noted = ['turn: note foreign voters', 'unchanged'];

test.each([
  ['o1 o2 n1 n2', 'joining', [...noted, 'dns']],
  ['o1 n2- n1', 'leaving', [...noted, 'dns']],
  ['o1 n2 n1', 'joining', []],
  ['n1 o1 o2', 'joining', []],
  ['o1 n1', 'preparing', []],
  ['o1 n1', 'adopted', []],
])('only the first healthy new voter acts for an old leader: %s in the phase %s', async (names, phase, expected) => {
  const { context, state, done } = await mixedCluster(names, phase);
  expect([await watchAdoption(context), done]).toEqual([expected.length > 0 ? state : null, expected]);
});

test("under a lock, only the clients' records follow the members", async () => {
  const { context, state, done } = await mixedCluster('o1 n1', 'joining');
  Object.assign(context.record, { lock: async () => ({ holder: 'an upgrade' }) });
  const reconcile = jest.spyOn(context.dns, 'reconcile');
  expect([await watchAdoption(context), done]).toEqual([state, [...noted, 'dns']]);
  expect(reconcile.mock.calls).toMatchObject([[{ paused: true }]]);
});

test('every agent writes missing lock keys, once it has a view of the cluster', async () => {
  const { context, keys, readClusterView } = await mixedCluster('n2 n1 o1', 'joining', { needsLockKey: true });
  readClusterView.mockResolvedValueOnce(noView);
  expect([await watchAdoption(context), keys.size]).toEqual([null, 0]);
  expect([await watchAdoption(context), keys.size]).toEqual([null, 2]);
});

/** EC2 returns this for the instance of o2. All other instances are terminated. */
async function withInstance(names: string, instance: object | null = null, old = {}) {
  const cluster = await mixedCluster(names, 'joining', old);
  Object.assign(cluster.context.instances, { byId: async (id: string) => (id === 'i-o2' ? instance : null) });
  return cluster;
}

test.each([{ state: 'terminated' }, null])('an old member is removed if EC2 reports %j', async (instance) => {
  const { context, done, audited } = await withInstance('n1 o1 o2-', instance);
  await watchAdoption(context);
  expect(done).toEqual(['turn: remove 3', 'check', 'n1: POST /cluster/member/remove 3', 'changed']);
  const entry = { event: 'membership', what: 'old member o2 removed', why: 'its instance i-o2 is terminated' };
  expect(audited).toEqual([{ ...entry, before: ['1 n1', '2 o1', '3 o2'], after: ['1 n1', '2 o1'] }]);
});

test.each<[string, Parameters<typeof withInstance>]>([
  ['its instance is only stopped', ['n1 o1 o2-', { state: 'stopped' }]],
  ['its instance is unknown', ['n1 o1 o2-', null, { members: [] }]],
  ['it is healthy', ['n1 o1 o2']],
  ['it is a new one', ['n1 o1 o2 n2-']],
])('a member is not removed if %s', async (_, given) => {
  const { context, done } = await withInstance(...given);
  await watchAdoption(context);
  expect(done).toEqual([]);
});

test.each<[string, (state: { readonly members: readonly object[] }) => object | null]>([
  ['no member answers', () => null],
  ['it is healthy again', (state) => ({ ...state, members: state.members.map((one) => ({ ...one, healthy: true })) })],
  [
    'only another one is down',
    (state) => ({ ...state, members: state.members.map((one, n) => ({ ...one, id: `1${n}` })) }),
  ],
  ['the last change has not settled', (state) => ({ ...state, sinceChangeMs: 0 })],
])('a terminated member stays if the agent finds in its turn that %s', async (_, changed) => {
  const { context, state, done, readClusterView } = await withInstance('n1 o1 o2-');
  readClusterView.mockResolvedValueOnce({ state }).mockResolvedValueOnce({ state: changed(state) });
  await watchAdoption(context);
  expect(done).toEqual(['turn: remove 3', 'unchanged']);
});

test('a member is not removed through itself', async () => {
  const { context, state, audited } = await withInstance('n1 o1 o2-');
  Object.assign(state, { peers: [{ ...state.peers[2], healthy: true }] });
  await expect(watchAdoption(context)).rejects.toThrow('no other member answers a linearizable read');
  expect(audited).toEqual([]);
});

function waiting(phase: AdoptionRecord['phase'], settings: object | null, more: Partly<AgentContext> = {}) {
  const { done, call } = createTrace();
  const record = { adoption: async () => ({ phase }), settings: async () => settings };
  const parts = {
    record,
    releases: { install: call('install', 'etcd') },
    transport: { trustOldCluster: call('trust') },
  };
  return { done, reason: createAdoptionWait(contextWith({ ...parts, ...more })) };
}
const adopting = { adopt: { endpoints: [] } };
const untrusting = { transport: { trustOldCluster: failing('denied') } };

test.each<[boolean, AdoptionRecord['phase'], object | null, string | null]>([
  [true, 'joining', adopting, null],
  [true, 'preparing', adopting, 'it is not prepared: denied'],
  [false, 'joining', adopting, 'it is not prepared: denied'],
  [true, 'rolledBack', {}, 'the adoption was rolled back'],
  [false, 'rolledBack', null, null],
])('an instance (adopted: %s) in the phase %s with %j waits because: %s', async (isAdopted, phase, settings, why) => {
  expect(await waiting(phase, settings, untrusting).reason(isAdopted)).toBe(why);
});

test('a waiting instance installs the release of the old cluster, once a minute', async () => {
  const { state } = await mixedCluster('o1- o2', 'preparing');
  const endpoints = state.peers.map(({ address }) => `http://${address}`);
  const { reason, done } = waiting('preparing', { adopt: { endpoints } });
  useTimersWithSleep();
  const calls = [];
  for (const ms of [5_000, 59_999, 1]) {
    jest.advanceTimersByTime(ms);
    expect(await reason(false)).toBe('etcd 3.3.27, the release of the old cluster, is installed');
    calls.push(done.splice(0).join(', '));
  }
  expect(calls).toEqual(['trust, install 3.3.27', '', 'trust, install 3.3.27']);
});
