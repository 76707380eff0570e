/** Where the view of the cluster gets its facts, and which members it queries. */
import { expect, test } from '@jest/globals';
import { inOrder } from '../../trace.ts';
import { listed, old, ours, running, surroundings } from '../../viewedCluster.ts';

const adoptionIn = (phase: string) => ({ phase, old: { clusterId: 'c', members: [{ address: '10.0.9.1' }] } });
const recordWith = (settings: object, phase = 'joining') => ({
  settings: inOrder({ groupName: 'group', regions: [], ...settings }),
  adoption: inOrder(adoptionIn(phase)),
});

test('the view has the facts of etcd, EC2 and the record', async () => {
  const record = { data: inOrder({ findings: [], agreedVoters: ['a'] }) };
  const outside = { clusterId: 'c', addresses: ['10.0.9.1'] };
  const state = await surroundings({ record, outside }).state();
  expect(state).toMatchObject({ leaderId: 'id-i-00000001', clusterId: 'c', sinceChangeMs: 60_000, transport: 'plain' });
  expect(state).toMatchObject({ instances: running, outside, agreedVoters: ['a'], group: { desiredCapacity: 3 } });
  expect(state.members[1]).toStrictEqual({
    id: 'id-i-00000002',
    name: 'i-00000002',
    peerUrls: ['http://10.0.0.2:2380'],
    isLearner: false,
    zone: 'eu-west-1a',
    region: 'eu-west-1',
    healthy: true,
    instance: 'live',
  });
});

test.each([
  [{ adopt: {} }, adoptionIn('joining')],
  [{ legacyNames: {} }, adoptionIn('joining')],
  [{}, undefined],
])('the view has the adoption only while a setting needs it: %o', async (settings, adoption) => {
  expect((await surroundings({ record: recordWith(settings) }).state()).adoption).toEqual(adoption);
});

test.each([
  ['serving', ['old-1']],
  ['removing', undefined],
])('old members alone are the cluster only until their removal begins: %s', async (phase, names) => {
  const { state } = await surroundings({ members: [old], record: recordWith({ adopt: {} }, phase) }).readClusterView();
  expect(state?.members.map(({ name }) => name)).toEqual(names);
});

test('each running instance with an address is queried once', async () => {
  const pending = { instanceId: 'i-00000009', state: 'running', address: '', zone: '' };
  const stopped = { ...pending, instanceId: 'i-00000008', state: 'stopped', address: '10.0.0.8' };
  const { state, queried } = surroundings({ instances: [...running, pending, stopped] });
  await state();
  expect(queried).toEqual([['10.0.0.1', '10.0.0.2', '10.0.0.3']]);
});

test('a member that answers on its instance is healthy, also if it advertises another client port', async () => {
  const members = [listed('i-00000001', '10.0.0.1', { clientUrls: ['http://10.0.0.1:2381'] })];
  const { state } = surroundings({ members: ours.slice(0, 1), lists: { '10.0.0.1': { members } } });
  expect((await state()).members).toMatchObject([{ healthy: true }]);
});

test('the note about a new member does not apply to a member at another peer URL', async () => {
  const newMember = { peerUrl: 'http://10.0.0.3:2380', instanceId: 'i-00000003' };
  const { state } = surroundings({ members: [...ours.slice(0, 2), listed('', '10.0.9.1')], newMember });
  expect((await state()).members[2]).toMatchObject({ foreign: true, instance: 'unknown' });
});

test('a failed read of a claim makes no member ours: an adopted one stays old, and another one leaves no view', async () => {
  const members = [...ours, old];
  const readStarted = inOrder(new Error('timed out'));
  const unknown = await surroundings({ members, record: { readStarted } }).readClusterView();
  expect(unknown).toMatchObject({ state: null, reason: expect.stringMatching(/old-1.*timed out/) });
  const readAdoption = inOrder({ phase: 'removing', old: { clusterId: 'c', members: [{ name: 'old-1' }] } });
  const record = { ...recordWith({ adopt: {} }), readStarted, adoption: readAdoption };
  const state = await surroundings({ members, record }).state();
  expect(state.members.filter(({ foreign }) => foreign).map(({ name }) => name)).toEqual(['old-1']);
});
