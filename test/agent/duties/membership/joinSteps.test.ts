/** One step of a new instance: what it checks before it changes the membership, and before it starts etcd. */
import { mkdirSync, readdirSync } from 'node:fs';
import { describe, expect, jest, test } from '@jest/globals';
import type { TransportMode } from '#model/record/start.ts';
import { join } from '../../../../agent/duties/membership/join.ts';
import type { AgentContext } from '../../../../agent/duties/runtime/context.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { newFolder } from '../../../folders.ts';
import type { Partly } from '../../../partly.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { boundedEnter, busyTurns, createTrace, inOrder, membershipOf, noView, viewOf } from '../trace.ts';
import { volumeWithSpace } from '../volumeWithSpace.ts';

const two = [knownMember('i-1'), knownMember('i-2')];
const unstarted = (at: string, more = {}) => knownMember(at, { name: '', healthy: false, ...more });
const own = unstarted('i-5');
const identity = { instanceId: 'i-5', address: 'i-5', zone: 'z', region: 'r', cluster: 'etcd' };
const files = { trusted: 'trusted.crt' };
const registration = { memberId: 'id-i-5', started: false };

type Given = Partly<AgentContext> & { readonly mode?: TransportMode; readonly install?: () => Promise<unknown> };

/**
 * Runs one step of i-5.
 * @returns `end`: the result of the join, or the reason why it waits
 */
async function step(
  views: readonly object[],
  { mode = 'plain', install, record, etcd, disk, clock, ...more }: Given = {},
) {
  const { done, call, turns } = createTrace();
  const [audit, enter, register] = [jest.fn(), jest.fn(), jest.fn(call('register'))];
  const context = contextWith({
    identity,
    layout: layoutBelow('/nowhere'),
    metadata: { targetLifecycleState: inOrder('InService') },
    disk: { claim: () => 'claim', registration: () => null, register, own: call('own'), ...disk },
    record: {
      lock: inOrder(null),
      dormant: inOrder(null),
      bootstrap: inOrder(null),
      claimStart: inOrder(true),
      audit,
      ...record,
    },
    etcd: {
      servesV2: inOrder(false),
      cancelDowngrade: async () => false,
      peers: inOrder([]),
      membership: membershipOf((address) => ({
        add: (url: string, learner: boolean) => call(`${address} adds`, 'new')(url, learner ? 'learner' : 'voter'),
        remove: call(`${address} removes`),
      })),
      ...etcd,
    },
    turns,
    enter: boundedEnter(enter),
    readClusterView: inOrder(...views),
    transport: { files },
    clock: { sleep: inOrder<never>(new Error('it waits')), ...clock },
    ...more,
  });
  const end = await join(context, mode, install ?? call('install')).catch(() => enter.mock.lastCall?.[1]);
  return { done, end, audited: audit.mock.lastCall?.[0], registered: register.mock.lastCall?.[0] };
}

test.each([
  ['3.5.36', 'plain', 'http://i-5:2380', 'learner', {}],
  ['3.5.36', 'both', 'http://i-5:2380', 'learner', {}],
  ['3.3.27', 'tls', 'https://i-5:2380', 'voter', { voter: true }],
] as const)(
  'an instance installs %s and is added with the transport %s at %s as a %s',
  async (version, mode, url, as, note) => {
    const { done, registered, audited } = await step([viewOf(two, { version })], { mode });
    const change = ['check', `i-1 adds ${url} ${as}`, 'register', 'own i-5', 'changed'];
    expect(done).toEqual([`install ${version}`, `turn: join ${url} i-5`, ...change]);
    expect(registered).toEqual({ memberId: 'new', started: false, ...note });
    expect(audited).toMatchObject({
      before: ['id-i-1 i-1', 'id-i-2 i-2'],
      after: ['id-i-1 i-1', 'id-i-2 i-2', 'new i-5'],
    });
  },
);

test('a downgrade in progress is cancelled before the instance is added', async () => {
  const cancelDowngrade = jest.fn(async () => Promise.reject(new Error('no leader')));
  const { done } = await step([viewOf(two)], { etcd: { cancelDowngrade } });
  expect([cancelDowngrade.mock.calls.length, done.join()]).toEqual([1, expect.not.stringContaining('adds')]);
});

test('a member that has started before, and whose data is lost, is removed instead of started again', async () => {
  const disk = { registration: () => ({ ...registration, started: true }) };
  const { done, audited } = await step([viewOf([...two, own])], { disk });
  expect(done).toEqual(['install 3.5.36', 'turn: remove id-i-5', 'check', 'i-1 removes id-i-5', 'changed']);
  expect(audited.after).toEqual(['id-i-1 i-1', 'id-i-2 i-2']);
});

const full = viewOf([...two, knownMember('i-3')]);

test.each<[string, object, string]>([
  ['no member answers', noView, 'no member answers'],
  ['another instance has joined', full, 'one has to leave first'],
  ['a member has died', viewOf([...two, knownMember('i-3', { healthy: false, instance: 'gone' })]), 'i-3 is removed'],
  ['the adoption is rolled back', viewOf(two, { adoption: { phase: 'leaving' } }), 'being rolled back'],
  ['no member is healthy', viewOf(two, { peers: [] }), 'no member answers a linearizable read'],
])('nothing changes if the second look, in the turn, shows that %s', async (_, second, reason) => {
  const { done, end } = await step([viewOf(two), second]);
  expect([done.slice(2), end]).toEqual([['unchanged'], expect.stringContaining(reason)]);
});

test('nothing changes if an operation takes the lock while the release is installed', async () => {
  const record = { lock: inOrder(null, { holder: 'upgrade', purpose: 'RollingUpgrade', token: 1 }) };
  const { done, end } = await step([viewOf(two)], { record });
  expect([done.slice(2), end]).toEqual([['unchanged'], expect.stringContaining('holds the lock')]);
});

test.each([
  ['a successor in the home region joins', 'r', {}, true],
  ['the first instance of the second region waits for the measurement', 'other', {}, false],
  ['that instance joins after the measurement', 'other', { allowsJoining: true }, true],
])('during a migration, %s', async (_, homeRegion, allowances, isAdded) => {
  const lock = { holder: 'a migration', token: 1, allowsRepairs: true, ...allowances };
  const more = { identity: { ...identity, homeRegion }, record: { lock: inOrder(lock) } };
  const { end } = await step([viewOf(two)], more);
  expect(end).toContain(isAdded ? 'added as a learner' : 'holds the lock');
});

const terminating = (...ids: string[]) => ids.map((instanceId) => ({ instanceId, lifecycleState: 'Terminating:Wait' }));
const sole = two.slice(0, 1);
const withOldMember = [...two, knownMember('old', { foreign: true }), unstarted('late', { foreign: true })];

test.each<[string, boolean, typeof two, object]>([
  [
    'the only member waits for its successor',
    true,
    sole,
    { group: { desiredCapacity: 1, instances: terminating('i-1') } },
  ],
  [
    'the only member stays',
    false,
    sole,
    { group: { desiredCapacity: 1, instances: [{ instanceId: 'i-1', lifecycleState: 'InService' }] } },
  ],
  [
    'one of two terminating members can leave first',
    false,
    two,
    { group: { desiredCapacity: 2, instances: terminating('i-1', 'i-2') } },
  ],
  ['the membership has just changed', false, two, { sinceChangeMs: 0 }],
  ["the leader's data differs", false, [knownMember('i-1', { differs: true }), knownMember('i-2')], {}],
  ['a foreign member has not started', true, withOldMember, {}],
  ['an old member of an adoption has not started', false, withOldMember, { adoption: { phase: 'joining', old: {} } }],
])('if %s, an instance is added: %s', async (_, isAdded, members, more) => {
  const { done } = await step([viewOf(members, more)]);
  expect(done.includes('register')).toBe(isAdded);
});

test.each([
  ['i-1', true],
  ['i-2', false],
])(
  'without learners, i-1 gets a second voter only if it has restarted the cluster: %s has',
  async (instanceId, isAdded) => {
    const record = { dormant: inOrder({ resumedAt: 'then', claim: { instanceId } }) };
    const { done } = await step([viewOf(sole, { version: '3.3.27' })], { record });
    expect(done.includes('register')).toBe(isAdded);
  },
);

test.each<[string, Given]>([
  ['the lock', { record: { lock: inOrder<null>(null, new Error('no answer')) } }],
  ['the dormant data', { record: { dormant: inOrder<never>(new Error('no answer')) } }],
  ['its lifecycle state', { metadata: { targetLifecycleState: inOrder<never>(new Error('no answer')) } }],
  ['its claim', { record: { claimStart: inOrder<never>(new Error('no answer')) } }],
])('an instance is not added if a request for %s fails', async (_, more) => {
  const { done, end } = await step([viewOf(two)], more);
  expect([done.join(), end]).toEqual([expect.not.stringContaining('adds'), 'no answer']);
});

test('an instance that is being terminated ends its turn without a change', async () => {
  const { done } = await step([viewOf(two)], { metadata: { targetLifecycleState: inOrder('Terminated') } });
  expect(done.slice(2)).toEqual(['unchanged']);
});

test.each([[two], [[...two, own]]])('a change that etcd rejects is not registered or audited (%#)', async (members) => {
  const rejects = inOrder<never>(new Error('unhealthy cluster'));
  const result = await step([viewOf(members)], { etcd: { membership: () => ({ add: rejects, remove: rejects }) } });
  expect(result).toMatchObject({ end: 'unhealthy cluster', registered: undefined, audited: undefined });
});

test('an instance logs its reason for waiting when it changes', async () => {
  const [log, sleep] = [jest.fn(), jest.fn(inOrder<null>(null, null, new Error('it waits')))];
  await step([noView, noView, { state: null, reason: 'two clusters' }], { log, clock: { sleep } });
  expect(log.mock.calls).toEqual(['no member answers', 'two clusters'].map((reason) => ['joining', { reason }]));
});

test.each([
  ['is not added before', [], 34_999, 'the old leader may not have read the key /_upgrade_lock yet'],
  ['is added once', [], 35_000, 'added as a learner'],
  ['removes its lost member before', [own], 0, expect.stringContaining('removed')],
])('an instance %s the old leader has read the lock key', async (_, lost, nowMs, end) => {
  const address = await startEtcdStub(1, () => ({ node: { value: 'etcd-appliance etcd 1970-01-01T00:00:00Z' } }));
  const peers = [{ address, healthy: true, version: '3.5.36' }];
  const adoption = { phase: 'joining', old: { needsLockKey: true } };
  const view = viewOf([...two, knownMember('old', { foreign: true }), ...lost], { peers, adoption });
  expect((await step([view], { clock: { awsMs: () => nowMs } })).end).toEqual(end);
});

test.each<[string, object, Given, string | null]>([
  ['the cluster is dormant', viewOf(two), { record: { dormant: inOrder<object>({}) } }, null],
  ['the lock cannot be read', viewOf(two), { record: { lock: inOrder<never>(new Error('throttled')) } }, 'throttled'],
  ['the release cannot be installed', viewOf(two), { install: inOrder<never>(new Error('no release')) }, 'no release'],
  ['another agent has the turn', viewOf(two), { turns: busyTurns, install: async () => {} }, 'i-9 has the turn'],
  ['no member answers', noView, {}, 'no member answers'],
  ['an adoption is not ready for it', viewOf(two, { adoption: { phase: 'preparing' } }), {}, null],
  [
    'an operation holds the lock',
    viewOf(two),
    { record: { lock: inOrder({ holder: 'arn:up', purpose: 'RollingUpgrade' }) } },
    'arn:up holds the lock (RollingUpgrade): no instance joins until it is released',
  ],
  ['the region is full', full, {}, 'r has 3 members, but the desired capacity is 3: one has to leave first'],
])('an instance takes no turn if %s', async (_, view, more, end) => {
  expect(await step([view], more)).toMatchObject({ done: [], end });
});

test('a join needs space for twice the database and two log files, and deletes spare copies for it', async () => {
  const layout = layoutBelow(newFolder());
  const copies = ['2026-01-01T000000.000Z-wiped', '2026-01-02T000000.000Z-failing'];
  for (const name of copies) mkdirSync(`${layout.setAside}/${name}`, { recursive: true });
  const more = { layout, log: jest.fn(), etcd: { databaseBytes: inOrder(96 * 2 ** 20) } };
  let free = 319;
  volumeWithSpace(() => free);
  const end = expect.stringMatching(/has 319 MiB left, and this member needs 320 MiB to join: enlarge .*, or move/);
  expect(await step([viewOf(two)], more)).toMatchObject({ done: [], end });
  expect(readdirSync(layout.setAside)).toEqual(copies.slice(0, 1));
  expect((await step([viewOf([...two, own])], more)).done).toContain('i-1 removes id-i-5');
  free = 320;
  expect((await step([viewOf(two)], more)).end).toBe('added as a learner');
  expect(more.log.mock.calls.filter(([, , level]) => level === 'warn')).toHaveLength(1);
});

describe('a registered member', () => {
  const disk = { registration: () => registration };
  const view = viewOf([...two, own]);
  const peers = async (addresses: readonly string[]) =>
    addresses.map((address) => ({ address, list: { members: address === 'i-2' ? two : [...two, own] } }));

  test('starts with all peer URLs, and with foreign members under their id, even if they have not started', async () => {
    const foreign = unstarted('old', { foreign: true, peerUrls: ['http://a:2380', 'http://b:2380'] });
    const record = { bootstrap: inOrder({ clusterToken: 'token', etcdVersion: '3.5.36' }) };
    const more = { disk, record, mode: 'both' } as const;
    const { end, done, registered } = await step([viewOf([...two, foreign, own])], more);
    expect(end).toMatchObject({ name: 'i-5', clusterToken: 'token', clusterState: 'existing', tls: files });
    expect([end.tuning, end.v2Api, end.keepsBeside]).toEqual([{}, false, undefined]);
    const names = end.members.map((one: object) =>
      Object.values(one)
        .join('=')
        .replace(/http:..|:2380/g, ''),
    );
    expect(names).toEqual(['i-1=i-1', 'i-2=i-2', 'id-old=a', 'id-old=b', 'i-5=i-5']);
    expect([done, registered]).toEqual([['install 3.5.36', 'register'], { memberId: 'id-i-5', started: true }]);
  });

  test('waits until each member lists it, except for those with a contradicting list', async () => {
    const more = { disk, etcd: { peers } };
    expect(await step([view], more)).toMatchObject({ end: 'i-2 does not list this member yet', registered: undefined });
    expect((await step([viewOf([...two, own], { odd: [{ address: 'i-2' }] })], more)).end.name).toBe('i-5');
  });

  test.each([
    ['joining', 'both', true],
    ['leaving', 'both', true],
    ['joining', 'plain', undefined],
    ['adopted', 'both', undefined],
    [undefined, 'both', undefined],
  ] as const)(
    'starts in the adoption phase %s with the transport %s, and admits old peers: %s',
    async (phase, mode, admits) => {
      const adopting = viewOf([...two, own], { adoption: phase && { phase } });
      const { end } = await step([adopting], { disk, mode });
      expect([end.name, end.admitsOldPeers]).toEqual(['i-5', admits]);
    },
  );

  test('does not start if its registration is deleted during the step', async () => {
    const read = jest.fn().mockReturnValueOnce(registration).mockReturnValue(null);
    const end = 'the registration of this member is gone from its disk';
    expect(await step([view], { disk: { registration: read } })).toMatchObject({ end, registered: undefined });
  });

  test('waits for another member that has not started', async () => {
    const { end } = await step([viewOf([...two, own, unstarted('i-6')])], { disk });
    expect(end).toBe('the member at http://i-6:2380 has not started');
  });

  test.each([
    ['i-2', true],
    ['', false],
  ])('serves the v2 API if a healthy member does (%s: %s)', async (serves, v2Api) => {
    const servesV2 = async ({ address }: { address: string }) => address === serves;
    expect((await step([view], { disk, etcd: { servesV2 } })).end).toMatchObject({ v2Api });
  });

  test('does not start while it is unknown whether a member serves the v2 API', async () => {
    const etcd = { servesV2: inOrder<boolean>(false, new Error('no answer')) };
    expect(await step([view], { disk, etcd })).toMatchObject({ end: 'no answer', registered: undefined });
  });

  test.each([
    ['that a hop has launched starts with the new release', { holder: 'a hop', instances: ['i-1', 'i-2'] }, '3.6.5'],
    ['starts with the new release if the lock lists no instances', { holder: 'a hop' }, '3.6.5'],
    ['that succeeds a lost one starts with the old release', { holder: 'a hop', instances: ['i-1', 'i-3'] }, '3.5.36'],
    ['starts with the old release once the lock is free', {}, '3.5.36'],
  ])('%s', async (_, lock, version) => {
    const joinAs = { version: '3.6.5', snapshotCount: 0, v2Api: false };
    const record = { lock: inOrder({ token: 1, ...lock, allowsJoining: true, joinAs }) };
    expect(await step([view], { disk, record })).toMatchObject({
      done: [`install ${version}`, 'register'],
      end: { version },
    });
  });
});

describe('the second voter of a restarted cluster, which has no quorum,', () => {
  const first = knownMember('i-1');
  const second = (members: readonly object[] | null, by = 'i-1', instance: object | null = { address: 'first' }) =>
    step([noView], {
      record: {
        dormant: inOrder({ resumedAt: 'then', claim: { instanceId: by } }),
        readStarted: inOrder({ zone: 'eu-west-1a' }),
      },
      instancesIn: (region: string) => ({ byId: inOrder(region === 'eu-west-1' ? instance : null) }),
      etcd: { peers: inOrder(members === null ? [] : [{ version: '3.3.27', list: { members } }]) },
    });

  test('starts with the release of the first one', async () => {
    const members = ['i-1', 'i-5'].map((name) => ({ name, peerUrl: `http://${name}:2380` }));
    expect(await second([own, first])).toMatchObject({
      done: ['install 3.3.27', 'register'],
      end: { version: '3.3.27', members },
      registered: { memberId: 'id-i-5', started: true },
    });
  });

  test('waits until EC2 knows the first one, and then no longer needs EC2', async () => {
    const byId = inOrder<object | null>(null, { address: 'first' }, new Error('throttled'));
    const { end } = await step([noView], {
      record: { dormant: inOrder({ resumedAt: 'then', claim: { instanceId: 'i-1' } }), readStarted: inOrder(null) },
      instancesIn: () => ({ byId }),
      etcd: { peers: inOrder([], [{ version: '3.3.27', list: { members: [first, own] } }]) },
      clock: { sleep: async () => {} },
    });
    expect(end).toMatchObject({ name: 'i-5' });
  });

  test.each<[string, ...Parameters<typeof second>]>([
    ['the first one does not answer', null],
    ['a third member is listed', [first, own, knownMember('i-2')]],
    ['another instance was added', [first, unstarted('i-6')]],
    ['it has run before', [first, knownMember('i-5')]],
    ['another member restarted the cluster', [first, own], 'i-2'],
    ['it restarted the cluster itself', [knownMember('i-5'), own], 'i-5'],
    ['EC2 does not know the first one', [first, own], 'i-1', null],
    ['the first one has no address', [first, own], 'i-1', { address: '' }],
  ])('waits if %s', async (_, ...facts) => {
    expect(await second(...facts)).toMatchObject({ done: [], end: 'no member answers' });
  });
});

test.each([
  ['no member is removed', 'fresh', viewOf([...two, knownMember('i-3', { healthy: false, instance: 'gone' })])],
  ['none is added', 'capacity', viewOf(two)],
])('%s if only older answers of AWS allow it', async (_, newer, older) => {
  const full = viewOf(two, { group: { desiredCapacity: 2, instances: [] } });
  const first = inOrder(true, false);
  const readClusterView = async (need?: string) => ((await first()) || need !== newer ? older : full);
  expect((await step([], { readClusterView })).done.at(-1)).toBe('unchanged');
});
