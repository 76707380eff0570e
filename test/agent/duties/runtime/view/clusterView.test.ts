import { describe, expect, test } from '@jest/globals';
import { type AutoScalingGroup, type Ec2Instance, NoSuchGroup } from '../../../../../agent/clients/aws/group.ts';
import type { ListedMember } from '../../../../../agent/clients/etcd/etcdClient.ts';
import { isAlone } from '../../../../../agent/duties/runtime/view/clusterView.ts';
import type { Peer } from '../../../../../agent/duties/runtime/view/peers.ts';
import { inOrder } from '../../trace.ts';
import { type Facts, ids, listed, old, ours, running, surroundings } from '../../viewedCluster.ts';

const statesOf = (members: readonly { name: string; instance: string; healthy: boolean; foreign?: boolean }[]) =>
  Object.fromEntries(
    members.map(({ name, instance: state, healthy, foreign = false }) => [name, [state, healthy, foreign]]),
  );
const allWell = Object.fromEntries(ids.map((id) => [id, ['live', true, false]]));

describe('a member that this cluster did not start', () => {
  test('is foreign, and the agent does not request it from EC2', async () => {
    const cluster = surroundings({ members: [...ours, old] });
    const { members } = await cluster.state();
    expect(statesOf(members)).toEqual({ ...allWell, 'old-1': ['unknown', true, true] });
    expect(cluster.requested).toEqual([]);
  });

  test('is foreign even if its name is an instance id, as in another account', async () => {
    const other = listed('i-0000000f', '10.0.9.1');
    const cluster = surroundings({ members: [...ours, other], silent: ['10.0.9.1'] });
    for (const ms of [0, 6_000, 6_000]) {
      cluster.after(ms);
      expect(statesOf((await cluster.state()).members)['i-0000000f']).toEqual(['unknown', false, true]);
    }
  });

  test('is found if no other is left, unless another cluster has its address by now', async () => {
    const outside = { clusterId: 'c', addresses: ['10.0.9.1'] };
    const { members } = await surroundings({ members: [old], outside }).state();
    expect(statesOf(members)).toEqual({ 'old-1': ['unknown', true, true] });
    const lists = { '10.0.9.1': { clusterId: 'another' } };
    await expect(surroundings({ members: [old], outside, lists }).state()).rejects.toThrow('no member answers');
  });

  test('is reached at the port that it advertises', async () => {
    const elsewhere = listed('old-1', '10.0.9.1', {
      peerUrls: ['http://10.0.9.1:32380'],
      clientUrls: ['http://10.0.9.1:32379'],
    });
    expect(statesOf((await surroundings({ members: [...ours, elsewhere] }).state()).members)['old-1']?.[1]).toBe(true);
  });
});

describe('a member of this cluster', () => {
  const two = running.slice(0, 2);

  test('is gone after EC2 has twice not returned its instance', async () => {
    const cluster = surroundings({ instances: two, silent: ['10.0.0.3'] });
    expect(statesOf((await cluster.state()).members)['i-00000003']).toEqual(['unknown', false, false]);
    cluster.after(6_000);
    expect(statesOf((await cluster.state()).members)['i-00000003']).toEqual(['gone', false, false]);
  });

  test('is not gone if EC2 has returned its instance between two denials', async () => {
    const instances = [...two];
    const cluster = surroundings({ instances, silent: ['10.0.0.3'] });
    await cluster.state();
    instances.push(running[2] as Ec2Instance);
    cluster.after(6_000);
    await cluster.state();
    instances.pop();
    cluster.after(12_000);
    expect(statesOf((await cluster.state()).members)['i-00000003']).toEqual(['unknown', false, false]);
  });

  test('that has not started is known by the new member’s note or by its address', async () => {
    const added = { ...listed('', '10.0.0.3'), id: 'id-new' };
    const members = [...ours.slice(0, 2), added];
    const newMember = { peerUrl: 'http://10.0.0.3:2380', instanceId: 'i-00000003' };
    const noted = surroundings({ members, newMember, instances: two, silent: ['10.0.0.3'] });
    expect((await noted.state()).members[2]?.foreign).toBeUndefined();
    expect((await surroundings({ members, silent: ['10.0.0.3'] }).state()).members[2]?.foreign).toBeUndefined();
    const unknown = surroundings({ members, instances: two, silent: ['10.0.0.3'] });
    expect((await unknown.state()).members[2]?.foreign).toBe(true);
  });

  test.each<[string, Partial<ListedMember>]>([
    ['no peer URL', { peerUrls: [] }],
    ['an invalid peer URL', { peerUrls: ['10.0.0.3'] }],
    ['an IPv6 address', { peerUrls: ['http://[fd00::3]:2380'] }],
    ['a host name', { peerUrls: ['http://etcd-3.internal:2380'] }],
  ])('with %s does not hide the others', async (_, odd) => {
    const members = [...ours.slice(0, 2), { ...listed('i-00000003', '10.0.0.3'), ...odd }];
    const states = statesOf((await surroundings({ members }).state()).members);
    expect(states).toMatchObject({ 'i-00000001': ['live', true, false], 'i-00000002': ['live', true, false] });
  });
});

test('instances without an address or a zone are listed', async () => {
  const odd = { instanceId: 'i-00000009', state: 'running', address: '', zone: '' };
  const { members, instances } = await surroundings({ instances: [...running, odd] }).state();
  expect(statesOf(members)).toEqual(allWell);
  expect(instances).toHaveLength(4);
});

describe('inconsistent responses', () => {
  test('an etcd of another cluster at the address of a foreign member is not that member', async () => {
    const cluster = surroundings({
      members: [...ours, old],
      lists: { '10.0.9.1': { clusterId: 'other', members: [] } },
    });
    const { members, odd } = await cluster.state();
    expect(statesOf(members)).toEqual({ ...allWell, 'old-1': ['unknown', false, true] });
    expect(odd).toEqual([
      {
        address: '10.0.9.1',
        elsewhere: true,
        text: expect.stringContaining('at 10.0.9.1, where a member is listed, belongs to another'),
      },
    ]);
  });

  test('an etcd of another cluster at the address of a terminated member is not that member', async () => {
    const cluster = surroundings({ instances: running.slice(0, 2), lists: { '10.0.0.3': { clusterId: 'other' } } });
    expect(await cluster.readClusterView()).toMatchObject({
      state: null,
      reason: expect.stringContaining('two clusters'),
    });
    cluster.after(6_000);
    expect(statesOf((await cluster.state()).members)['i-00000003']).toEqual(['gone', false, false]);
  });

  test('two clusters on this cluster’s instances leave the view unknown, since either may hold the data', async () => {
    const { readClusterView } = surroundings({ lists: { '10.0.0.3': { clusterId: 'other' } } });
    expect(await readClusterView()).toMatchObject({ state: null, reason: expect.stringContaining('two clusters') });
  });

  test('an instance in another cluster does not invalidate the cluster that was seen for a minute', async () => {
    const lists: NonNullable<Facts['lists']> = {};
    const cluster = surroundings({ lists });
    cluster.after(100_000);
    await cluster.state();
    cluster.after(59_900);
    await cluster.state();
    lists['10.0.0.3'] = { clusterId: 'other' };
    expect((await cluster.readClusterView()).state).toBeNull();
    cluster.after(100);
    const { members, clusterId, odd } = await cluster.state();
    expect([clusterId, odd.map(({ address }) => address)]).toEqual(['c', ['10.0.0.3']]);
    expect(statesOf(members)).toEqual({ ...allWell, 'i-00000003': ['live', false, false] });
  });

  test('two lists with two leaders are two clusters even with one id, and leave the view unknown', async () => {
    const alone = { members: ours.slice(2), leaderId: 'id-i-00000003' };
    const cluster = surroundings({ lists: { '10.0.0.3': alone } });
    for (const ms of [0, 6_000, 60_000]) {
      cluster.after(ms);
      expect((await cluster.readClusterView()).state).toBeNull();
    }
  });

  test('a list that differs briefly leaves the view unknown; later the view ignores it', async () => {
    const cluster = surroundings({ lists: { '10.0.0.3': { members: [...ours, old] } } });
    const reason = '10.0.0.3 lists other members than 10.0.0.1';
    expect(await cluster.readClusterView()).toMatchObject({ state: null, reason });
    cluster.after(4_900);
    expect(await cluster.readClusterView()).toMatchObject({ state: null, reason });
    cluster.after(200);
    const { members, odd, peers } = await cluster.state();
    expect(statesOf(members)).toEqual({ ...allWell, 'i-00000003': ['live', false, false] });
    expect(odd.map(({ address }) => address)).toEqual(['10.0.0.3']);
    expect(peers.find(({ healthy }) => healthy)?.address).not.toBe('10.0.0.3');
  });

  test('without a quorum for one list the view stays unknown', async () => {
    const cluster = surroundings({ lists: { '10.0.0.3': { members: [...ours, old] } }, silent: ['10.0.0.2'] });
    for (const ms of [0, 6_000, 6_000]) {
      cluster.after(ms);
      expect((await cluster.readClusterView()).state).toBeNull();
    }
  });
});

test.each<[string, Facts]>([
  ['has not written the settings', { record: { settings: inOrder(null) } }],
  ['eu-west-1 has no group', { group: inOrder<AutoScalingGroup>(new NoSuchGroup()) }],
  ['throttled', { record: { data: inOrder(new Error('throttled')) } }],
])('an unknown view names its reason, and claims nothing else: %s', async (reason, facts) => {
  expect(await surroundings(facts).readClusterView()).toEqual({ state: null, reason: expect.stringContaining(reason) });
});

test('the view marks relieved members and those whose data differs', async () => {
  const findings = [{ memberId: 'id-i-00000003' }, { memberId: 'removed' }];
  const record = { relievedMembers: inOrder(['i-00000002']), data: inOrder({ findings }) };
  const { members } = await surroundings({ record }).state();
  expect(members.map(({ relieved = false, differs = false }) => `${relieved} ${differs}`)).toEqual([
    'false false',
    'true false',
    'false true',
  ]);
});

test.each([
  ['its only healthy member', true, '3.5.36'],
  ['the foreign members if none of its own is healthy', false, '3.4.9'],
])('the version of a cluster is the lowest of %s', async (_whose, healthy, version) => {
  const answers = {
    '10.0.0.1': { healthy },
    '10.0.9.1': { version: '3.4.37' },
    '10.0.9.2': { version: '3.4.9' },
  };
  const members = [listed('i-00000001', '10.0.0.1'), old, listed('old-2', '10.0.9.2')];
  const outside = { clusterId: 'another', addresses: [] };
  expect(await surroundings({ members, answers, outside }).state()).toMatchObject({ version });
});

test('the version is the lowest of this cluster’s healthy members, which come first', async () => {
  const answers = {
    '10.0.0.1': { version: '3.4.0', healthy: false },
    '10.0.0.3': { version: '3.5.9' },
    '10.0.9.1': { version: '3.4.37' },
  };
  const outside = { clusterId: 'another', addresses: [] };
  const { version, peers } = await surroundings({ members: [...ours, old], answers, outside }).state();
  expect([version, peers.at(-1)?.address]).toEqual(['3.5.9', '10.0.0.1']);
});

test('a member is alone if the cluster lists no other', async () => {
  const views = [ours.slice(0, 1), ours.slice(0, 2)].map((members) => surroundings({ members }).readClusterView());
  expect((await Promise.all(views)).map(isAlone)).toEqual([true, false]);
});

describe('without a healthy member', () => {
  test.each<[number, string, boolean, boolean, boolean]>([
    [1, 'terminated', true, false, true],
    [1, 'running', false, false, false],
    [1, 'stopped', true, false, false],
    [0, 'shutting-down', false, true, true],
    [3, 'terminated', false, false, true],
  ])(
    'at capacity %i with another instance %s: alone %s, unwanted %s, last %s',
    async (desiredCapacity, state, alone, unwanted, last) => {
      const instances = running.slice(0, 2).map((one, index) => (index === 0 ? one : { ...one, state }));
      const view = await surroundings({
        members: [],
        instances,
        group: inOrder({ desiredCapacity }),
      }).readClusterView();
      expect([view, isAlone(view)]).toMatchObject([{ state: null, unwanted, last }, alone]);
    },
  );

  const lost = { healthy: false, leaderId: null };

  test.each<[string, Partial<Peer>, boolean]>([
    ['no member reports a leader', lost, true],
    ['a member follows a leader', { healthy: false }, false],
    ['only etcd 3.3 reports a leader, which it may have lost', { healthy: false, version: '3.3.27' }, true],
  ])('%s: leaderless after a minute', async (_, first, leaderless) => {
    const cluster = surroundings({ answers: { '10.0.0.1': first, '10.0.0.2': lost, '10.0.0.3': lost } });
    for (const ms of [0, 30_000, 29_999, 1]) {
      cluster.after(ms);
      expect(await cluster.readClusterView()).toMatchObject({ leaderless: leaderless && ms === 1 });
    }
  });

  test('a healthy answer restarts that minute', async () => {
    const answers = { '10.0.0.1': lost as Partial<Peer> };
    const cluster = surroundings({ members: ours.slice(0, 1), answers });
    for (const answer of [lost, lost, lost, {}, lost]) {
      answers['10.0.0.1'] = answer;
      cluster.after(15_000);
      expect(await cluster.readClusterView()).not.toMatchObject({ leaderless: true });
    }
  });
});
