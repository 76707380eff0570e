/** How an instance joins: what it records first, and what makes it wait or start over. */
import { expect, test } from '@jest/globals';
import type { LockRecord, StartedRecord } from '#model/record/record.ts';
import { decideJoin, type JoinDecision } from '#model/rules/joining.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import type { AutoScalingGroup, Instances } from '../../../../agent/clients/aws/group.ts';
import { join } from '../../../../agent/duties/membership/join.ts';
import { createMemberPlaces } from '../../../../agent/duties/runtime/view/memberPlaces.ts';
import type { RegionView } from '../../../../agent/duties/runtime/view/regionViews.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { freeTurns } from '../freeTurns.ts';
import { boundedEnter } from '../trace.ts';

const [home, away] = ['eu-west-1', 'eu-central-1'];

const member = (name: string, more: Partial<KnownMember> = {}): KnownMember =>
  knownMember(name, { zone: `${home}a`, region: home, ...more });

interface Joining {
  readonly zone?: string;
  readonly claimOnDisk?: string;
  readonly members?: readonly KnownMember[];
  readonly lifecycleState?: string;
  /** The lock at each step; the number of steps is the length. */
  readonly locks?: readonly (LockRecord | null)[];
  /** Id of the member that is registered on the disk. */
  readonly registered?: string;
}

/**
 * Lets i-5 join.
 * @returns its claim in the record, and its actions in order
 */
async function joined(joining: Joining = {}) {
  const { zone = `${home}b`, members = [member('i-1'), member('i-2')], locks = [null] } = joining;
  const region = zone.slice(0, -1);
  const started = new Map<string, Pick<StartedRecord, 'claim' | 'zone'>>();
  const done: string[] = [];
  let steps = 0;
  const state = {
    group: { desiredCapacity: 1 + members.filter((one) => one.region === region).length, instances: [] },
    members,
    peers: [{ address: '10.0.0.1', version: '3.5.36', healthy: true }],
    version: '3.5.36',
    sinceChangeMs: Number.POSITIVE_INFINITY,
    odd: [],
  };
  const context = contextWith({
    identity: { instanceId: 'i-5', address: '10.1.0.9', zone, region },
    layout: layoutBelow('/nowhere'),
    metadata: { targetLifecycleState: async () => joining.lifecycleState ?? 'InService' },
    disk: {
      claim: () => joining.claimOnDisk ?? null,
      newClaim() {
        done.push('claim on disk');
        return 'fresh';
      },
      registration: () => (joining.registered ? { memberId: joining.registered, started: false } : null),
      register: () => {},
      own: () => {},
    },
    record: {
      lock: async () => locks[steps] ?? null,
      dormant: async () => null,
      bootstrap: async () => ({ etcdVersion: '2.3.8', clusterToken: 'token' }),
      audit: async () => {},
      claimStart: async (of, claim, at) => {
        done.push('claim in record');
        started.set(of, { claim, zone: at });
        return true;
      },
    },
    turns: freeTurns({ check: () => void done.push('turn checked') }),
    readClusterView: async () => ({ state }),
    transport: {},
    enter: boundedEnter((_, reason) => done.push(reason)),
    etcd: {
      servesV2: async () => false,
      cancelDowngrade: async () => false,
      peers: async () => [{ list: { members } }],
      membership: () => ({
        add: async () => `id-${done.push('added')}`,
        remove: async () => void done.push('removed'),
      }),
    },
    clock: {
      sleep: async () => {
        if (++steps >= locks.length) throw new Error('enough');
      },
    },
  });
  const end = await join(context, 'plain', async () => {}).catch((error: Error) => error.message);
  return { started, done, end };
}

test('the agent records its claim with the zone, then checks the turn, then adds the member', async () => {
  const { started, done } = await joined({ zone: `${away}b` });
  expect(started.get('i-5')).toEqual({ claim: 'fresh', zone: `${away}b` });
  expect(done).toEqual(['claim on disk', 'claim in record', 'turn checked', 'added', expect.stringContaining('added')]);
});

test('the agent records the claim that is on its disk', async () => {
  const { started, done } = await joined({ claimOnDisk: 'kept' });
  expect(started.get('i-5')).toEqual({ claim: 'kept', zone: `${home}b` });
  expect(done).not.toContain('claim on disk');
});

test('the removal of a dead member records no claim', async () => {
  const dead = member('i-3', { healthy: false, instance: 'gone' });
  const { started, done } = await joined({ members: [member('i-1'), member('i-2'), dead] });
  expect(started.size).toBe(0);
  expect(done).toEqual(['turn checked', 'removed', expect.any(String)]);
});

test('a new member keeps the additional port of a cluster that began with 2.x', async () => {
  const own = member('', { id: 'own', peerUrls: ['http://10.1.0.9:2380'], healthy: false });
  const { end } = await joined({ members: [member('i-1'), own], registered: 'own' });
  expect(end).toMatchObject({ name: 'i-5', version: '3.5.36', keepsBeside: true });
});

test('an instance that is being terminated does not join', async () => {
  expect((await joined({ lifecycleState: 'Terminated' })).done).toEqual(['this instance is being terminated']);
});

const lock = (token: number, holder?: string, allowsJoining = false) =>
  ({
    cluster: 'etcd',
    item: 'lock',
    token,
    ...(holder && { holder, purpose: 'an operation', allowsJoining }),
  }) as LockRecord;

// Null: the join starts over, since its settings may be outdated.
test.each<[string, readonly (LockRecord | null)[], null | 'enough', number]>([
  ['starts over after the operation that it waited for', [lock(4, 'a'), lock(4, 'a'), lock(4)], null, 0],
  ['starts over if an operation ran between two steps', [lock(4), lock(5)], null, 1],
  ['starts over after the first operation of the cluster', [null, lock(1)], null, 1],
  ['also waits for an operation that follows immediately', [lock(4, 'a'), lock(5, 'b'), lock(5)], null, 0],
  ['continues without an operation', [lock(4), lock(4), lock(4)], 'enough', 3],
  ['continues under an operation that allows it', [lock(4, 'a', true), lock(4, 'a', true), lock(4)], 'enough', 3],
])('an instance that joins %s', async (_what, locks, end, steps) => {
  const result = await joined({ locks });
  expect([result.end, result.done.filter((what) => what === 'added').length]).toEqual([end, steps]);
});

test('a dead member in the home region is replaced while the other region, with one joined member, is silent', async () => {
  const { started } = await joined({
    zone: `${away}a`,
    members: ['i-1', 'i-2', 'i-3', 'i-4'].map((name) => member(name)),
  });

  // An agent in the home region that has just booted and has never reached the other region.
  const instances = ['i-1', 'i-2', 'i-3', 'i-new'].map((instanceId) => ({
    instanceId,
    zone: `${home}a`,
    state: 'running',
    address: '',
    lifecycleState: 'InService',
  }));
  const group: AutoScalingGroup = { name: 'g', desiredCapacity: 4, suspendedProcesses: [], deleting: false, instances };
  const regions: readonly RegionView[] = [
    { region: home, wanted: 4, group, instances, reason: null },
    { region: away, wanted: null, group: null, instances: [], reason: 'it is silent' },
  ];
  const claims = new Map([...started, ['i-4', { claim: 'c', zone: `${home}a` }] as const]);
  const readStarted = async (name: string) => (claims.get(name) ?? null) as StartedRecord | null;
  const place = createMemberPlaces({ readStarted }, home);
  const instancesIn = () => partly<Instances>({ byId: async () => null });
  const known = async (name: string) => {
    const { zone, region, live, gone } = await place(name, regions, instancesIn);
    const notLive = gone ? 'gone' : 'unknown';
    return member(name, { zone, region, instance: live ? 'live' : notLive, healthy: name !== 'i-4' });
  };
  const decide = async (names: readonly string[]): Promise<JoinDecision> =>
    decideJoin({
      self: { name: 'i-new', peerUrl: 'http://i-new:2380', zone: `${home}a`, region: home },
      members: await Promise.all(names.map(known)),
      wanted: 4,
      version: '3.5.36',
      registered: null,
      sinceChangeMs: Number.POSITIVE_INFINITY,
      restartedBy: null,
    });

  expect(await decide(['i-1', 'i-2', 'i-3', 'i-4', 'i-5'])).toMatchObject({ action: 'remove', memberId: 'id-i-4' });
  expect(await decide(['i-1', 'i-2', 'i-3', 'i-5'])).toMatchObject({ action: 'add' });
});
