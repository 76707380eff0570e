/**
 * A leader with a slow disk: the agents measure it, move the leadership and report it, and no other rule moves it back.
 */

import { beforeEach, describe, expect, jest, test } from '@jest/globals';
import type { Latencies } from '#model/reports/latency.ts';
import { relievedForMs } from '#model/rules/leadership.ts';
import { createDiskWatch, type DiskWatch } from '../../../../agent/duties/health/diskWatch.ts';
import { createLeadership, type Leadership } from '../../../../agent/duties/leadership/leadership.ts';
import type { AgentContext } from '../../../../agent/duties/runtime/context.ts';
import { createReports, type Reports } from '../../../../agent/duties/runtime/reports.ts';
import type { ClusterState, ClusterView } from '../../../../agent/duties/runtime/view/clusterView.ts';
import type { Observation } from '../../../../agent/duties/runtime/view/observe.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import type { Partly } from '../../../partly.ts';
import { partly } from '../../../partly.ts';
import { contextWith } from '../context.ts';

/** `a` and `c` are a quorum in the home region, `b` is away. */
const regions = { a: 'home', b: 'away', c: 'home' } as const;
type Name = keyof typeof regions;
const names = Object.keys(regions) as Name[];

let nowMs: number;
let leader: Name;
let moves: string[];
let relievedAtMs: Partial<Record<Name, number>>;
/** Duration of a sync in milliseconds; null: it hangs. */
let disks: Record<Name, number | null>;
/** Cumulative histogram, as etcd reports it. */
let synced: Record<Name, Map<number, number>>;
let unhealthy: Name[];
/** Members that etcd does not move the leadership to. */
let unreachable: string[];
let audited: string[];
let agents: Record<Name, { watch: DiskWatch; leadership: Leadership; reports: Reports }>;

const listed = (name: Name) => ({ id: name, name: `i-${name}`, peerUrls: [`http://${name}:2380`], isLearner: false });
const readClusterView = async (): Promise<ClusterView> => ({
  state: partly<ClusterState>({
    members: names.map((name) => ({
      ...listed(name),
      healthy: !unhealthy.includes(name),
      instance: 'live',
      zone: null,
      region: regions[name],
      relieved: nowMs - (relievedAtMs[name] ?? Number.NEGATIVE_INFINITY) < relievedForMs,
    })),
    regions: [{}, {}],
  }),
});

function observationOf(name: Name): Observation {
  const hangs = disks[leader] === null;
  const readAndWrite = hangs ? ({ ok: false, error: 'no answer', isTimeout: true } as const) : ({ ok: true } as const);
  return partly({
    status: { serverVersion: '3.5.36', readAndWrite },
    member: { id: name, isLeader: name === leader },
  });
}

function sync(name: Name): void {
  const takenMs = disks[name];
  if (takenMs === null) return;
  for (const bound of [4, 64, 1_024, Number.POSITIVE_INFINITY])
    if (takenMs <= bound) synced[name].set(bound, (synced[name].get(bound) ?? 0) + 5);
}

function agentOf(name: Name, more: Partly<AgentContext> = {}) {
  const reports = createReports();
  const latencies = async (address: string) =>
    ({ fsync: new Map(synced[address as Name]), commit: new Map(), roundTrip: new Map() }) satisfies Latencies;
  const moveLeader = async (to: string) => {
    moves.push(`${leader} to ${to}`);
    if (unreachable.includes(to)) throw new Error('etcdserver: request timed out');
    leader = to as Name;
  };
  const context = contextWith({
    identity: { address: name, instanceId: `i-${name}` },
    record: {
      readPresence: async () => null,
      audit: async ({ what }) => void audited.push(what),
      relieve: async () => void Object.assign(relievedAtMs, { [name]: nowMs }),
    },
    readClusterView,
    observe: async () => observationOf(name),
    reports,
    etcd: { membership: () => ({ moveLeader }) },
    clock: { monotonicMs: () => nowMs, awsMs: () => nowMs },
    ...more,
  });
  const watch = createDiskWatch(context, { latencies, members: async () => names.map(listed) });
  return { watch, leadership: createLeadership(context), reports };
}

beforeEach(() => {
  nowMs = 1_000_000;
  leader = 'a';
  moves = [];
  relievedAtMs = {};
  disks = { a: 4, b: 4, c: 4 };
  synced = { a: new Map(), b: new Map(), c: new Map() };
  [unhealthy, unreachable, audited] = [[], [], []];
  agents = { a: agentOf('a'), b: agentOf('b'), c: agentOf('c') };
});

/** Each agent runs a round every five seconds. */
async function pass(seconds: number, isKnown = true): Promise<void> {
  for (const endMs = nowMs + seconds * 1_000; nowMs < endMs;) {
    nowMs += 5_000;
    for (const name of names) sync(name);
    for (const name of names) {
      const disk = await agents[name].watch.round();
      await agents[name].leadership.round({
        observation: observationOf(name),
        disk,
        ...(agents[name].watch.slowFsyncMs() !== null && { diagnosis: { condition: 'slow', cause: 'disk' } }),
        known: isKnown ? (await readClusterView()).state : null,
      });
    }
  }
}
const reportsOf = (name: Name) => agents[name].reports.all().map(({ text }) => text);

describe('a leader whose disk takes 700 ms', () => {
  beforeEach(async () => {
    await pass(60);
    expect(moves).toEqual([]);
    disks.a = 700;
  });

  test('reports a move that keeps failing, until it succeeds', async () => {
    const clock = jest.spyOn(performance, 'now').mockImplementation(() => nowMs);
    onTestFinished(() => clock.mockRestore());
    unreachable = ['b', 'c'];
    await pass(300);
    expect(agents.a.reports.longWaits()).toMatchObject([{ reason: expect.stringContaining('not completed') }]);
    unreachable = [];
    await pass(60);
    expect(agents.a.reports.longWaits()).toEqual([]);
  });

  test('moves the leadership within 20 s, and reports the disk as long as it is slow', async () => {
    await pass(10);
    expect([moves, reportsOf('a')]).toEqual([[], []]);
    await pass(10);
    expect(moves).toEqual(['a to c']);
    await pass(10);
    const [first] = reportsOf('a');
    expect(first).toContain('the disk of i-a is slow: fsync takes up to 1024 ms (p99), that of other members 4 ms');
    expect(first).toContain('the leadership was transferred to i-c');
    await pass(60);
    expect(reportsOf('a')).toEqual([first]);
    disks.a = 4;
    await pass(10);
    expect([...reportsOf('a'), ...reportsOf('b'), ...reportsOf('c')]).toEqual([]);
  });

  test('does not get the leadership back for 10 minutes, even as the only healthy member in the home region', async () => {
    unhealthy = ['c'];
    disks.c = 700;
    await pass(20);
    expect(moves).toEqual(['a to b']);
    disks.a = 4;
    await pass(570);
    expect(moves).toEqual(['a to b']);
    await pass(60);
    expect(moves).toEqual(['a to b', 'b to a']);
  });

  test('tries each member in its own list, 15 s apart, if neither the cluster nor the record answers', async () => {
    const audit = async ({ what }: { what: string }) => void audited.push(what);
    const throttled = () => Promise.reject(new Error('throttled'));
    const record = { audit, relieve: throttled, readPresence: throttled };
    agents.a = agentOf('a', { record, readClusterView: async () => ({ state: null, reason: 'no answer' }) });
    unreachable = ['b'];
    await pass(30, false);
    expect([moves, audited]).toEqual([['a to b'], []]);
    expect(reportsOf('a')).toEqual([expect.stringContaining('it is the leader')]);
    await pass(5, false);
    expect([moves, audited]).toEqual([['a to b', 'a to c'], ['leadership moved to i-c']]);
  });

  test('begins with the first member again after a move has succeeded', async () => {
    agents.a = agentOf('a', { readClusterView: async () => ({ state: null, reason: 'no answer' }) });
    await pass(20, false);
    leader = 'a';
    await pass(15, false);
    expect(moves).toEqual(['a to b', 'a to b']);
  });

  test('is recorded as relieved before the leadership moves', async () => {
    const relieve = async (name: string) => {
      await new Promise((resolve) => setImmediate(resolve));
      moves.push(`${name} relieved`);
    };
    const audit = jest.fn();
    agents.a = agentOf('a', { record: { audit, relieve } });
    await pass(20);
    expect(moves).toEqual(['i-a relieved', 'a to c']);
    expect(audit.mock.calls).toEqual([
      [{ what: 'leadership moved to i-c', why: 'the disk of i-a is slow, and it leads' }],
    ]);
  });

  test('is compared with the slowest of the fast disks', async () => {
    disks.b = 64;
    await pass(20);
    expect(reportsOf('a')).toEqual([expect.stringContaining('that of other members 64 ms')]);
  });

  test('reads the cluster only while it is slow, or knows of two regions', async () => {
    const read = jest.fn(readClusterView);
    agents.a = agentOf('a', { readClusterView: read });
    unreachable = ['c'];
    await pass(15, false);
    expect(read).toHaveBeenCalledTimes(0);
    await pass(5, false);
    disks.a = 4;
    await pass(5, false);
    expect([moves, read.mock.calls.length]).toEqual([['a to c'], 2]);
  });

  test('stays the leader if all disks are equally slow', async () => {
    disks = { a: 700, b: 700, c: 700 };
    await pass(120);
    expect([moves, reportsOf('a')]).toEqual([[], []]);
  });
});

test('a leader whose disk hangs moves the leadership, too', async () => {
  await pass(60);
  disks.a = null;
  await pass(20);
  expect(moves).toEqual(['a to c']);
});

test('a follower with a slow disk is reported, and the leader stays', async () => {
  await pass(10);
  disks.b = 700;
  await pass(30);
  expect(moves).toEqual([]);
  expect(reportsOf('b')).toEqual([expect.stringContaining('the disk of i-b is slow')]);
});

test('a leader outside the region of the quorum moves after 30 s in a row, and is not relieved', async () => {
  for (const [name, seconds] of [
    ['b', 25],
    ['a', 5],
    ['b', 30],
  ] as const) {
    leader = name;
    await pass(seconds);
  }
  expect(moves).toEqual([]);
  await pass(5);
  expect([moves, relievedAtMs]).toEqual([['b to a'], {}]);
});

test('a preference backs off if etcd does not complete the move, since each attempt interrupts writes', async () => {
  [leader, unreachable] = ['b', ['a', 'c']];
  await pass(600);
  expect(moves.length).toBeGreaterThan(1);
  expect(moves.length).toBeLessThan(6);
});

test('the 30 s begin only when a better member can lead, and each reason is logged once', async () => {
  const log = jest.fn();
  agents.b = agentOf('b', { log });
  [leader, unhealthy] = ['b', ['a', 'c']];
  await pass(60);
  unhealthy = [];
  await pass(30);
  expect([moves, log.mock.calls.length]).toEqual([[], 2]);
});

test.each([
  ['its disk is fast, and the cluster is unknown', 0, '3.5.36', null],
  ['its release is unknown', 15_000, null, null],
  ['the view does not list it', 15_000, '3.5.36', { members: [], regions: [] }],
])('a leader decides nothing if %s', async (_, slowForMs, serverVersion, known) => {
  const log = jest.fn();
  const { leadership } = agentOf('a', { log });
  const observation = partly<Observation>({ status: { serverVersion }, member: { id: 'a', isLeader: true } });
  const disk = { slowForMs, fsyncMs: 700, fast: [{ member: listed('c'), fsyncMs: 4 }] };
  await leadership.round({ observation, disk, known: partly<ClusterState | null>(known) });
  expect([moves, log.mock.calls]).toEqual([[], []]);
});
