/** The agent of i-1 with its duties for health and shedding, and a fake etcd. */

import { mkdirSync } from 'node:fs';
import { expect, jest, test } from '@jest/globals';
import type { Thread } from '#model/process/threads.ts';
import { describeDiagnosis } from '#model/reports/diagnosisText.ts';
import type { Condition, HeldConnections } from '#model/rules/diagnosis.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import type { MembershipTurns } from '../../../../agent/duties/runtime/membershipTurns.ts';
import { createReports } from '../../../../agent/duties/runtime/reports.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { markersOnRoot } from '../../../../agent/host/markers.ts';
import { newFolder } from '../../../folders.ts';
import { mockFunctionsOf } from '../../../jest/mocks.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { freeTurns } from '../freeTurns.ts';

await mockFunctionsOf(
  import.meta.resolve('../../../../agent/clients/etcd/etcdClient.ts'),
  import.meta.resolve('../../../../agent/clients/etcd/etcdProgress.ts'),
  import.meta.resolve('#storage/wal/state.ts'),
  import.meta.resolve('../../../../agent/host/vitalSigns.ts'),
);
const { createEtcdClient } = await import('../../../../agent/clients/etcd/etcdClient.ts');
const { readProgress } = await import('../../../../agent/clients/etcd/etcdProgress.ts');
const { readLogState } = await import('#storage/wal/state.ts');
const { lacksDescriptors, readDatabaseWriteMs, readHeldConnections, readRewrittenFiles, readThreads } = await import(
  '../../../../agent/host/vitalSigns.ts'
);
const { createCutOffWatch } = await import('../../../../agent/duties/health/cutOffWatch.ts');
const { createMemberHealth } = await import('../../../../agent/duties/health/memberHealth.ts');
const { createShedding } = await import('../../../../agent/duties/stopping/shedClients.ts');

const cutOff = { memberId: '1', clusterId: 'c', term: 2, commit: 100, revision: null, leaderId: null as string | null };
const timeout = 'etcdserver: request timed out';

/** The member stands still without a leader, while i-2 commits an entry a second. */
const usual = {
  nowMs: 0,
  lastIndex: 100,
  /** null: it does not report its indexes. */
  own: cutOff as typeof cutOff | null,
  applies: false,
  /** Of its health check; null: it passes. */
  error: timeout as string | null,
  answersLate: false,
  serverVersion: '3.5.36' as string | null,
  thread: (_nowMs: number): Omit<Thread, 'id'> => ({ state: 'S', switches: 0 }),
  files: (_nowMs: number): string => '',
  lacksDescriptors: false,
  heldConnections: null as HeldConnections | null,
  writesDatabase: false,
  fsyncMs: null as number | null,
  roundTripMs: null as number | null,
  databaseMiB: 0,
  /** How long Route 53 needs. */
  namesMoveMs: 20_000,
  third: {} as Partial<KnownMember>,
  /** Happens when the agent has got the turn. */
  inTurn: {} as { third?: Partial<KnownMember> },
  /** Happens when etcd has been down for 5 s. */
  whileDown: {} as { third?: Partial<KnownMember> },
  isTurnFree: true,
  isRecordWritable: true,
  voters: ['i-1', 'i-2'] as string[] | null,
  registration: null as object | null,
};
type World = typeof usual;

function sickMember(changes: Partial<World> = {}) {
  const layout = layoutBelow(newFolder());
  mkdirSync(layout.state, { recursive: true });
  const world = { ...usual, ...changes };
  /** How long etcd stayed down each time. Only then does a sleep take time. */
  const downMs: number[] = [];
  let stoppedAtMs: number | null = null;
  const restart = jest.fn(async (_purpose: string, change?: (command: never) => unknown) => {
    supervisor.pid++;
    stoppedAtMs = world.nowMs;
    await change?.({} as never);
    downMs.push(world.nowMs - stoppedAtMs);
    stoppedAtMs = null;
  });
  const supervisor = { pid: 7, version: '3.5.36', restart };
  async function sleep(ms: number): Promise<void> {
    if (stoppedAtMs === null) return;
    await new Promise(setImmediate);
    if (ms !== 1_000 || stoppedAtMs === null) return;
    world.nowMs += ms;
    if (world.nowMs - stoppedAtMs >= 5_000) Object.assign(world, world.whileDown);
  }
  async function drain(): Promise<void> {
    for (const untilMs = world.nowMs + world.namesMoveMs; stoppedAtMs !== null && world.nowMs < untilMs;)
      await new Promise(setImmediate);
  }
  const turns: MembershipTurns = {
    ...freeTurns(),
    take(purpose, work) {
      if (!world.isRecordWritable) return Promise.reject(new Error('DynamoDB is throttled'));
      Object.assign(world, world.inTurn);
      return freeTurns().take(purpose, work);
    },
  };
  const readPresence = jest.fn(async () => ({
    at: new Date(world.nowMs).toISOString(),
    progress: { clusterId: 'c', commit: 100 + world.nowMs / 1_000 },
  }));
  const timeOut = () => Promise.reject(new Error(world.error ?? timeout));
  const index = async () => (world.applies ? world.nowMs : (world.own?.commit ?? timeOut()));
  const probe = async () => (world.answersLate ? undefined : timeOut());
  jest.mocked(createEtcdClient).mockReturnValue(partly({ raftIndex: index, appliedIndex: index, probe }));
  jest.mocked(readProgress).mockImplementation(async () => world.own ?? timeOut());
  jest.mocked(readLogState).mockImplementation(() => partly({ ...cutOff, lastTerm: 2, lastIndex: world.lastIndex }));
  jest.mocked(readThreads).mockImplementation(() => [{ id: '1', ...world.thread(world.nowMs) }]);
  jest.mocked(readRewrittenFiles).mockImplementation(async () => world.files(world.nowMs));
  jest.mocked(lacksDescriptors).mockImplementation(() => world.lacksDescriptors);
  jest.mocked(readHeldConnections).mockImplementation(async () => world.heldConnections);
  jest.mocked(readDatabaseWriteMs).mockImplementation(async () => (world.writesDatabase ? world.nowMs : 0));
  const reports = createReports();
  const context = contextWith({
    identity: { instanceId: 'i-1', address: '10.0.0.1' },
    clock: {
      monotonicMs: () => world.nowMs,
      awsMs: () => world.nowMs,
      preciseMs: () => world.nowMs,
      sleep,
    },
    record: { readPresence, audit: async () => {} },
    notes: { voters: () => world.voters, progress: () => cutOff },
    disk: { registration: () => world.registration },
    volume: { fault: () => null, probe: async () => {} },
    others: async () => ({ others: [{ name: 'i-2' }] }),
    turns: world.isTurnFree ? turns : { take: async () => ({ busy: 'i-2 restarts' }) },
    readClusterView: async () => ({
      state: { members: [knownMember('i-1'), knownMember('i-2'), knownMember('i-3', world.third)] },
    }),
    async observe() {
      const { serverVersion, error } = world;
      const readAndWrite =
        error === null ? ({ ok: true } as const) : ({ ok: false, error, isTimeout: error === timeout } as const);
      return {
        pid: supervisor.pid,
        status: { serverVersion, readAndWrite },
        database: { bytes: world.databaseMiB * 1024 ** 2 },
      };
    },
    ...{ layout, supervisor, reports },
  });
  const waitedFor: unknown[] = [];
  /** Runs a new agent for this long, and returns its last diagnosis. */
  async function runAgent(seconds: number, roundMs = 1_000) {
    const watch = createCutOffWatch(context, () => world.own && { ...world.own, atMs: world.nowMs });
    const health = createMemberHealth(context, {
      cutOff: watch,
      ownSample: () => world.own,
      disks: { slowFsyncMs: () => world.fsyncMs },
      network: { state: () => ({ roundTripMs: world.roundTripMs, slowForMs: world.roundTripMs ?? 0 }) },
    });
    const shed = createShedding(context, health, watch, { drain });
    const rounds = [health.check, health.examine, watch.round, async () => waitedFor.push(await shed())];
    for (const untilMs = world.nowMs + seconds * 1_000; world.nowMs < untilMs; world.nowMs += roundMs)
      for (const round of rounds) await round();
    return health.diagnosis();
  }
  return { world, restart, downMs, readPresence, reports, runAgent, layout, waitedFor };
}

test('etcd is restarted once, also by the next agent, and the problem lasts until the member has caught up', async () => {
  const { world, restart, reports, runAgent } = sickMember();
  await runAgent(10);
  expect(restart).toHaveBeenCalledTimes(1);
  await runAgent(60);
  expect(restart).toHaveBeenCalledTimes(1);
  expect(reports.all()).toMatchObject([{ heading: 'member-cut-off' }]);
  world.own = { ...cutOff, commit: 500, leaderId: '2' };
  await runAgent(2);
  expect(reports.all()).toEqual([]);
});

test('a member that has shed its clients is not reported as cut off while it receives a snapshot', async () => {
  const { world, reports, runAgent } = sickMember();
  await runAgent(10);
  Object.assign(world, { own: null, serverVersion: null, files: growing });
  expect(await runAgent(30)).toEqual({ condition: 'catchingUp' });
  expect(reports.all()).toEqual([]);
  world.files = () => 'tmp1 5';
  await runAgent(30);
  expect(reports.all()).toMatchObject([{ heading: 'member-cut-off' }]);
});

test('a restart that did not happen is made up for, and not reported', async () => {
  const { restart, reports, runAgent } = sickMember();
  restart.mockRejectedValueOnce(new Error('etcd was not stopped'));
  await expect(runAgent(10)).rejects.toThrow('not stopped');
  await runAgent(1);
  expect(reports.all()).toEqual([]);
  await runAgent(10);
  expect(restart).toHaveBeenCalledTimes(2);
});

test('a member that has found its leader since its last answer keeps running', async () => {
  const { restart, runAgent } = sickMember();
  jest.mocked(readProgress).mockResolvedValue({ ...cutOff, leaderId: '2' });
  await runAgent(30);
  expect(restart).not.toHaveBeenCalled();
});

test('a member whose disk lacks a committed entry keeps running, so that its data is not set aside', async () => {
  const { world, restart, runAgent } = sickMember();
  world.lastIndex = 99;
  await runAgent(30);
  expect(restart).not.toHaveBeenCalled();
});

test('a member that follows its leader reads nothing', async () => {
  const { world, readPresence, runAgent } = sickMember();
  world.own = { ...cutOff, leaderId: '2' };
  await runAgent(6);
  expect(readPresence).not.toHaveBeenCalled();
});

test.each([
  ['a new voter is', { voter: true }, 1],
  ['a learner is not', {}, 0],
])('%s restarted, before it has noted the voters', async (_, registration, restarts) => {
  const { world, restart, runAgent } = sickMember();
  Object.assign(world, { voters: null, registration });
  await runAgent(10);
  expect(restart).toHaveBeenCalledTimes(restarts);
});

const inState = (state: string): Partial<World> => ({ own: null, thread: () => ({ state, switches: 0 }) });
const growing = (nowMs: number): string => `tmp1 ${nowMs}`;
const slow: Partial<World> = { own: null, applies: true };
const heldConnections = { count: 350, hosts: [{ address: '10.0.0.9', count: 341 }] };
const withLeader = { ...cutOff, leaderId: '2' };

test.each<[string, Partial<World>, string]>([
  ['waits for a stalled disk', inState('D'), 'stalledDisk'],
  ['waits for a stalled disk, and still reports its index', { ...inState('D'), own: withLeader }, 'stalledDisk'],
  ['is stopped', inState('T'), 'hung'],
  ['is in a deadlock', inState('S'), 'hung'],
  ['is in a deadlock beside the file of an old transfer', { ...inState('S'), files: () => 'tmp1 5' }, 'hung'],
  ['needs 2 s for an fsync', { ...slow, fsyncMs: 2_048 }, 'slow'],
  ['needs 2 s for an fsync, and is busy', { ...slow, ...inState('R'), fsyncMs: 2_048 }, 'slow'],
  ['needs 2 s for a round trip', { ...slow, roundTripMs: 2_000 }, 'slow'],
  ['is in a deadlock, at which connections have piled up', { ...inState('S'), heldConnections }, 'hung'],
  ['has no file descriptors', { own: null, lacksDescriptors: true }, 'slow'],
  ['is not heard by its leader', { own: withLeader }, 'cutOff'],
])('an etcd that %s is restarted', async (_, changes, purpose) => {
  const { restart, runAgent } = sickMember(changes);
  await runAgent(15);
  expect(restart.mock.calls.map(([given]) => given)).toEqual([purpose]);
});

test.each<[string, boolean, Partial<World>]>([
  ['is idle', true, inState('S')],
  ['loads its database', false, inState('R')],
  ['waits for its disk', false, inState('D')],
  ['is stopped', false, inState('T')],
  ['receives a snapshot', false, { ...inState('S'), files: growing }],
  ['rejects its agent', false, { ...inState('S'), error: 'certificate has expired' }],
])('an etcd that has never answered and %s awaits a leader: %s', async (_, expected, changes) => {
  const { awaitsLeader = false } = await sickMember({ ...changes, serverVersion: null }).runAgent(8);
  expect(awaitsLeader).toBe(expected);
});

test.each<[string, Partial<World>, Condition]>([
  ['hashes, or waits for a core', inState('R'), 'catchingUp'],
  ['hashes, which slows its disk', { ...inState('R'), fsyncMs: 1_024 }, 'catchingUp'],
  ['reads from a saturated disk', { own: null, thread: (nowMs) => ({ state: 'D', switches: nowMs }) }, 'catchingUp'],
  ['loads its database', { ...inState('R'), serverVersion: null }, 'catchingUp'],
  ['has started, and waits for a leader', { ...inState('S'), serverVersion: null }, 'unknown'],
  ['receives a snapshot', { own: withLeader, files: growing }, 'catchingUp'],
  [
    'loads its snapshot',
    { ...inState('R'), own: withLeader, files: (ms) => growing(Math.min(ms, 5_000)) },
    'catchingUp',
  ],
  ['defragments, while an fsync waits for that', { ...inState('D'), files: growing, fsyncMs: 8_192 }, 'catchingUp'],
  ['answers late on a busy machine', { ...slow, answersLate: true }, 'slow'],
  ['passes its health checks with a slow disk', { ...slow, error: null, fsyncMs: 1_024 }, 'slow'],
  ['is overloaded like another', { ...slow, third: { diagnosis: { condition: 'slow' } } }, 'slow'],
  ['rejects its agent', { own: null, error: 'permission denied' }, 'unknown'],
  ['hangs while another member is down', { ...inState('T'), third: { healthy: false } }, 'hung'],
  [
    'hangs, while another member fails just before the turn',
    { ...inState('T'), inTurn: { third: { healthy: false } } },
    'hung',
  ],
  ['hangs while another agent has the turn', { ...inState('T'), isTurnFree: false }, 'hung'],
  [
    'is as slow as another',
    { ...slow, fsyncMs: 2_048, third: { diagnosis: { condition: 'slow', cause: 'disk' } } },
    'slow',
  ],
])('an etcd that %s keeps running', async (_, changes, condition) => {
  const { restart, runAgent } = sickMember(changes);
  expect(await runAgent(100)).toMatchObject({ condition });
  expect(restart).not.toHaveBeenCalled();
});

test('a restart says that it waits for a turn that cannot be written, and follows later', async () => {
  const { world, restart, runAgent, waitedFor } = sickMember({ ...inState('T'), isRecordWritable: false });
  await runAgent(30);
  expect([waitedFor.at(-1), restart.mock.calls]).toEqual(['DynamoDB is throttled', []]);
  world.isRecordWritable = true;
  await runAgent(30);
  expect(restart).toHaveBeenCalled();
});

test('an etcd that fails its clients without a measured cause gets a minute, and one restart', async () => {
  const { restart, runAgent } = sickMember(slow);
  expect(await runAgent(50)).toEqual({ condition: 'slow', isProgressing: true });
  expect(restart).not.toHaveBeenCalled();
  await runAgent(600);
  expect(restart).toHaveBeenCalledTimes(1);
});

test.each<[string, Partial<World>]>([
  ['applies entries', { applies: true }],
  ['applies entries, while its agent measures slow round trips', { applies: true, roundTripMs: 2_000 }],
  ['answers nothing, but writes to its database', { writesDatabase: true }],
])('a busy etcd that %s is left to its load', async (_, changes) => {
  const { restart, runAgent } = sickMember({ ...inState('R'), ...changes });
  expect(describeDiagnosis('i-1', await runAgent(900))).toContain('its clients overload it');
  expect(restart).not.toHaveBeenCalled();
});

test('a busy etcd counts as hung only minutes after its last progress', async () => {
  const { world, restart, runAgent } = sickMember(inState('R'));
  world.thread = (nowMs) => {
    world.applies = nowMs < 300_000;
    return { state: 'R', switches: 0 };
  };
  restart.mockImplementationOnce(async () => expect(world.nowMs).toBeGreaterThan(450_000));
  await runAgent(500);
  expect(restart).toHaveBeenCalled();
});

test.each<[string, Partial<World>]>([
  ['answers on an open one', { own: withLeader, applies: true, voters: ['i-1'] }],
  ['writes to its database', { own: null, writesDatabase: true, lacksDescriptors: true }],
])('an etcd whose connections are all held, and that %s, keeps running and names their host', async (_, changes) => {
  const { restart, runAgent } = sickMember({ ...changes, heldConnections });
  expect(describeDiagnosis('i-1', await runAgent(300))).toContain('341 from 10.0.0.9');
  expect(restart).not.toHaveBeenCalled();
});

test('the file of an old transfer does not make a stalled disk count as work', async () => {
  const { world, restart, runAgent } = sickMember({ ...inState('D'), error: null });
  jest.mocked(readRewrittenFiles).mockImplementation(async () => {
    if (world.nowMs >= 3_000) world.error = timeout;
    return 'tmp1 5';
  });
  await runAgent(20);
  expect(restart.mock.calls.map(([purpose]) => purpose)).toEqual(['stalledDisk']);
});

test.each<[string, Partial<World>, number]>([
  ['until its names have moved', {}, 20],
  ['for a minute if Route 53 takes longer', { namesMoveMs: 600_000 }, 60],
  ['for less, since its database has to load', { namesMoveMs: 600_000, databaseMiB: 1_500 }, 30],
  ['not at all if it loads for longer than names need', { databaseMiB: 4_000 }, 0],
  ['only until the quorum needs it', { whileDown: { third: { healthy: false } } }, 5],
])('a slow etcd stays down %s', async (_, changes, seconds) => {
  const { downMs, runAgent } = sickMember({ ...slow, fsyncMs: 2_048, ...changes });
  await runAgent(15);
  expect(downMs).toHaveLength(1);
  expect(Math.abs((downMs[0] ?? 0) / 1_000 - seconds)).toBeLessThanOrEqual(2);
});

test('the time in which the agent has stood still is no evidence', async () => {
  const { restart, runAgent } = sickMember(inState('T'));
  await runAgent(300, 30_000);
  expect(restart).not.toHaveBeenCalled();
});

test('the freeze of a drill is no hang', async () => {
  const { restart, runAgent, layout } = sickMember(inState('T'));
  markersOnRoot(layout.state).drill.write({ token: 1, causedAt: '', freeze: { hasEnded: false } });
  await runAgent(60);
  expect(restart).not.toHaveBeenCalled();
});

test('a later agent knows that a silent etcd has served before', async () => {
  const { world, restart, runAgent } = sickMember(inState('S'));
  await runAgent(2);
  world.serverVersion = null;
  await runAgent(15);
  expect(restart).toHaveBeenCalledTimes(1);
});

test('restarts that do not help back off to one an hour, also for the next agent', async () => {
  const { restart, runAgent } = sickMember(inState('T'));
  await runAgent(3_600, 4_000);
  restart.mockClear();
  await runAgent(3 * 3_600, 4_000);
  expect(restart).toHaveBeenCalledTimes(3);
});
