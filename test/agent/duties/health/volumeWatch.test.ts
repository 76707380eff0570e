/** When an instance without its data volume requests its replacement. */
import { expect, jest, test } from '@jest/globals';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { createVolumeWatch, watchRootVolume } from '../../../../agent/duties/health/volumeWatch.ts';
import { createReports } from '../../../../agent/duties/runtime/reports.ts';
import { VolumeFault } from '../../../../agent/host/dataVolume.ts';
import { healthyMember, knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { freeTurns } from '../freeTurns.ts';
import { volumeWithSpace } from '../volumeWithSpace.ts';

const down = (name: string, more = {}) => knownMember(name, { healthy: false, ...more });
const up = (...names: string[]) => names.map((name) => knownMember(name));

/** The agent of i-1, whose volume is missing. */
function watched(given: object = {}) {
  const world = {
    fault: new VolumeFault('missing') as VolumeFault | null,
    members: [down('i-1'), ...up('i-2', 'i-3')] as KnownMember[] | null,
    /** Instances of a second region. */
    elsewhere: [] as object[],
    noted: [] as string[],
    suspended: [] as string[],
    lock: null as object | null,
    pid: null as number | null,
    inTurn: () => {},
    ...given,
  };
  let nowMs = 0;
  const [setUnhealthy, mount, trustOldCluster, reports] = [jest.fn(), jest.fn(), jest.fn(), createReports()];
  const group = { instances: [], suspendedProcesses: world.suspended };
  const regions = [{ group }, { group: { instances: world.elsewhere } }, { group: null }];
  const round = createVolumeWatch(
    contextWith({
      identity: { instanceId: 'i-1', address: '10.0.0.1' },
      volume: { fault: () => world.fault, probe: async () => {}, mount },
      volumeWaitMs: 60_000,
      supervisor: { pid: world.pid, version: '3.6.17' },
      observe: async () => ({ status: healthyMember }),
      transport: { trustOldCluster, present: () => {} },
      instances: { setUnhealthy },
      record: {
        lock: async () => world.lock,
        isLeaving: async (name: string) => world.noted.includes(name),
        noteLeaving: async () => world.noted.push('i-1') > 0,
        audit: async () => {},
      },
      turns: { take: (purpose, work) => world.inTurn() ?? freeTurns().take(purpose, work) },
      readClusterView: async () =>
        world.members === null
          ? { state: null, reason: 'no member answers' }
          : { state: { members: world.members, regions, group, sinceChangeMs: 60_000 } },
      reports,
      clock: { monotonicMs: () => nowMs, sleep: async () => {} },
    }),
  );
  /** @returns the reported problem */
  async function pass(seconds: number, isLeaving = false) {
    for (const endMs = nowMs + seconds * 1_000; nowMs < endMs; nowMs += 10_000) await round(isLeaving);
    return reports.all()[0]?.text;
  }
  return { world, pass, setUnhealthy, mount, trustOldCluster };
}

test.each([
  ['a member of three', {}],
  ['an instance that has not joined', { members: up('i-2', 'i-3') }],
  ['the second of five, once the first has left', { members: [down('i-1'), ...up('i-3', 'i-4', 'i-5')] }],
  ['a member that a healthy one waits for, to leave', { noted: ['i-2'] }],
  ['a member under a lock that allows joining', { lock: { holder: 'arn', allowsJoining: true } }],
])('%s is replaced once, after the fault has lasted', async (_, given) => {
  const { pass, setUnhealthy, world } = watched(given);
  expect(await pass(50)).toMatch(/^i-1 .* is not mounted/);
  expect([setUnhealthy.mock.calls, world.noted.includes('i-1')]).toEqual([[], false]);
  expect(await pass(120)).toContain('Auto Scaling replaces the instance');
  expect([setUnhealthy.mock.calls, world.noted.includes('i-1')]).toEqual([[['i-1']], true]);
});

const five = [down('i-1'), down('i-2'), ...up('i-3', 'i-4', 'i-5')];
const terminating = [{ instanceId: 'i-2', lifecycleState: 'Terminating:Wait' }];

test.each([
  ['it is the only member, or all volumes fail', { members: null }, 'no member answers'],
  ['the others are no quorum', { members: [down('i-1'), down('i-2'), ...up('i-3')] }, 'not a healthy quorum'],
  ['foreign voters are down', { members: [...five, down('old', { foreign: true })] }, 'not a healthy quorum'],
  [
    'the data of another member differs',
    { members: [down('i-1'), knownMember('i-2', { differs: true }), ...up('i-3')] },
    'not a healthy quorum',
  ],
  ['another one has requested it', { members: five, noted: ['i-2'] }, 'i-2 is being replaced'],
  ['one in another region is terminated', { members: five, elsewhere: terminating }, 'i-2 is being replaced'],
  ['a member joins', { members: [...five, knownMember('i-6', { isLearner: true })] }, 'i-6 is joining'],
  ['an operation holds the lock', { lock: { holder: 'arn:up', purpose: 'RollingUpgrade' } }, 'arn:up holds the lock'],
  ['the group would do it later', { suspended: ['ReplaceUnhealthy'] }, 'ReplaceUnhealthy'],
  ['its etcd serves', { members: up('i-1', 'i-2', 'i-3') }, 'still serves'],
])('an instance stays while %s', async (_, given, reason) => {
  const { pass, setUnhealthy, world } = watched(given);
  expect(await pass(3_600)).toContain(reason);
  expect([setUnhealthy.mock.calls, world.noted.includes('i-1')]).toEqual([[], false]);
});

test.each([
  ['another one has requested it', { noted: ['i-2'] }],
  ['the volume has returned', { fault: null }],
])('an instance stays if %s just before its turn', async (_, change) => {
  const { pass, setUnhealthy, world } = watched({ members: five });
  world.inTurn = () => void Object.assign(world, change);
  await pass(120);
  expect(setUnhealthy).not.toHaveBeenCalled();
});

test('a request that fails is reported and repeated', async () => {
  const { pass, setUnhealthy } = watched();
  setUnhealthy.mockRejectedValueOnce(new Error('throttled'));
  expect([await pass(70), await pass(10)]).toEqual([
    expect.stringContaining('throttled'),
    expect.stringContaining('replaces the instance'),
  ]);
});

test.each([
  [30, 1],
  [3_600, 0],
])('short faults that are %i s apart lead to %i replacements', async (apart, expected) => {
  const { pass, setUnhealthy, world } = watched();
  const { fault } = world;
  for (let count = 0; count < 3; count++) {
    world.fault = fault;
    await pass(30);
    world.fault = null;
    expect(await pass(apart)).toBeUndefined();
  }
  expect(setUnhealthy).toHaveBeenCalledTimes(expected);
});

test('the volume is mounted only while etcd does not run, also without AWS', async () => {
  const [stopped, running] = [watched(), watched({ pid: 7 })];
  stopped.trustOldCluster.mockRejectedValue(new Error('no answer'));
  await Promise.all([stopped.pass(10), running.pass(10)]);
  expect([stopped.mount.mock.calls.length, running.mount.mock.calls.length]).toEqual([1, 0]);
});

test('an instance that leaves still gets its certificates, and requests nothing', async () => {
  const { pass, setUnhealthy, trustOldCluster } = watched();
  await pass(120, true);
  expect([setUnhealthy.mock.calls, trustOldCluster.mock.calls.length > 0]).toEqual([[], true]);
});

test('a full root volume is reported until it has space', () => {
  const context = contextWith({ identity: { instanceId: 'i-1' }, layout: { state: '/state' } });
  const found = [0, 500].map((mebibytes) => {
    volumeWithSpace(() => mebibytes);
    watchRootVolume(context);
    return context.reports.all().map(({ heading }) => heading);
  });
  expect(found).toEqual([['root-volume-full'], []]);
});
