/** Early compaction and the forecast, against a database in which each revision takes 1 KiB. */
import { expect, jest, test } from '@jest/globals';
import type { RevisionsRecord } from '#model/data/revisions.ts';
import { createReports } from '../../../../agent/duties/runtime/reports.ts';
import type { Observation } from '../../../../agent/duties/runtime/view/observe.ts';
import { newFolder } from '../../../folders.ts';
import { mockFunctionsOf } from '../../../jest/mocks.ts';
import { partly } from '../../../partly.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { contextWith } from '../context.ts';

// A request for the metrics would outlast the round whose size it measures.
await mockFunctionsOf(import.meta.resolve('../../../../agent/clients/etcd/etcdMetrics.ts'));
const { etcdKeyspace } = await import('../../../../agent/clients/etcd/etcdMetrics.ts');
const { compactEarly, createHistoryWatch } = await import('../../../../agent/duties/space/history.ts');

const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];
/** In revisions. */
const quota = 1_200_000;

async function cluster(settings: object = { minimumHistoryMinutes: 5 }) {
  const etcd = {
    nowMs: 0,
    revision: 0,
    compacted: 0,
    keys: 0,
    held: 0,
    isSilent: false,
    clusterId: 'c',
    alarms: [] as string[],
  };
  const aws = { state: 'works' as 'works' | 'fails' | 'hangs', waitingReads: 0, clockAheadMs: 0 };
  async function callAws(): Promise<void> {
    if (aws.state === 'fails') throw new Error('InternalServerError');
    if (aws.state === 'hangs') await new Promise(() => {});
  }
  const [times, audited] = [new Map<number, number>(), [] as string[]];
  /** The history that each compaction has left, in milliseconds. */
  const kept: number[] = [];
  let item: RevisionsRecord | null = null;
  jest.mocked(etcdKeyspace).mockImplementation(async () => ({ keys: etcd.keys, compacted: etcd.compacted }));
  const address = await startEtcdStub(1, (path, { revision }) => {
    if (path === '/kv/compaction') {
      etcd.compacted = Number(revision);
      kept.push(etcd.nowMs - ([...times].find(([, reached]) => reached >= etcd.compacted)?.[0] ?? etcd.nowMs));
    }
    return { header: { revision: etcd.revision } };
  });
  const countUsed = () => etcd.keys + etcd.revision - etcd.compacted;
  const other = await startEtcdStub(2, () => ({ dbSize: countUsed() * 1024, dbSizeInUse: countUsed() * 1024 }));
  const list = { clusterId: 'c', members: [{ name: 'i-2', peerUrls: ['http://127.0.0.2:2380'] }] };
  const reports = createReports();
  function startAgent(state = newFolder()) {
    const [startedAtMs, hasSettings] = [etcd.nowMs, aws.state === 'works'];
    const context = contextWith({
      identity: { address },
      layout: { state },
      reports,
      etcd: { peers: async () => [{ address: other, version: '3.5.36', list, healthy: !etcd.isSilent }] },
      clock: { awsMs: () => etcd.nowMs + aws.clockAheadMs, monotonicMs: () => etcd.nowMs - startedAtMs },
      tuning: { settings: () => (hasSettings ? { compactionHours: 24, ...settings } : null) },
      record: {
        async revisions() {
          aws.waitingReads++;
          await callAws().finally(() => aws.waitingReads--);
          return item;
        },
        async writeRevisions(fields) {
          await callAws();
          item = partly(fields);
        },
        audit: ({ what }) => callAws().then(() => void audited.push(what)),
      },
    });
    return { state, ...createHistoryWatch(context, () => []) };
  }
  let leader = startAgent();
  let follower: typeof leader | undefined;

  /** Returns the highest share of the quota. `updates` and `keys` are the shares that are written in this time. */
  async function run(forMs: number, { updates = 0, keys = 0, rounds = 100 }): Promise<number> {
    let most = 0;
    for (let round = 0; round < rounds; round++) {
      etcd.nowMs += forMs / rounds;
      etcd.revision += Math.round((updates * quota) / rounds);
      etcd.keys += Math.round((keys * quota) / rounds);
      times.set(etcd.nowMs, etcd.revision);
      etcd.compacted = Math.max(etcd.compacted, 'compactionHours' in settings ? 0 : (times.get(etcd.nowMs - day) ?? 0));
      const used = countUsed();
      most = Math.max(most, used / quota);
      const database = { bytes: 0, inUseBytes: (used + etcd.held) * 1024, quotaBytes: quota * 1024 };
      const status = { serverVersion: '3.5.36', alarms: etcd.alarms };
      const observe = (isLeader: boolean) => partly<Observation>({ member: { ...etcd, isLeader }, database, status });
      await follower?.follow(observe(false));
      await leader.lead(observe(true));
      // The record is written in the background.
      await new Promise(setImmediate);
    }
    return most;
  }
  const newLeader = () => {
    leader = startAgent();
  };
  function addFollower(): void {
    follower = startAgent();
  }
  function swapAndRestart(): void {
    [leader, follower] = [startAgent(follower?.state), startAgent(leader.state)];
  }
  const fullOn = () => /on (\d{4}-\d\d-\d\d)/.exec(reports.all()[0]?.text ?? '')?.[1] ?? null;
  return {
    etcd,
    aws,
    run,
    kept,
    audited,
    newLeader,
    addFollower,
    swapAndRestart,
    fullOn,
    marks: () => item?.marks ?? [],
  };
}

test('pages that only the leader holds back cause no compaction and no forecast', async () => {
  const { etcd, run, audited, fullOn } = await cluster();
  etcd.keys = 0.05 * quota;
  for (let hours = 0; hours < 20; hours++) {
    etcd.held = (0.3 + 0.03 * hours) * quota;
    etcd.keys += 10;
    etcd.isSilent = hours % 2 === 1;
    await run(hour, { updates: 0.00001, rounds: 4 });
  }
  expect([audited, fullOn()]).toEqual([[], null]);
});

test('updates that fill the quota in ten minutes stay below the alarm, also when the leader changes', async () => {
  const { run, kept, audited, newLeader, marks } = await cluster();
  for (let times = 0; times < 10; times++) {
    expect(await run(10 * minute, { updates: 1, rounds: 60 })).toBeLessThan(0.8);
    newLeader();
  }
  expect(Math.min(...kept)).toBeGreaterThanOrEqual(5 * minute);
  expect(audited).toHaveLength(kept.length);
  expect(marks().length).toBeLessThan(20);
});

test.each(['fails', 'hangs'] as const)('while AWS %s, new leaders with new agents compact in time', async (state) => {
  const { aws, run, kept, addFollower, swapAndRestart } = await cluster();
  await run(6 * minute, { updates: 0.6, rounds: 12 });
  // It has not seen these six minutes itself.
  addFollower();
  await run(minute / 2, { updates: 0.05, rounds: 1 });
  aws.state = state;
  for (let times = 0; times < 3; times++) {
    swapAndRestart();
    expect(await run(10 * minute, { updates: 1, rounds: 20 })).toBeLessThan(0.85);
  }
  expect(Math.min(...kept)).toBeGreaterThanOrEqual(5 * minute);
  // One for each agent.
  expect(aws.waitingReads).toBeLessThanOrEqual(6);
});

test('an agent that starts without AWS keeps the minimum, also if the clock of its host is ahead', async () => {
  const { aws, run, kept, addFollower, swapAndRestart } = await cluster();
  addFollower();
  await run(3 * minute, { updates: 0.85, rounds: 6 });
  Object.assign(aws, { state: 'fails', clockAheadMs: hour });
  swapAndRestart();
  await run(4 * minute, { updates: 0.01, rounds: 8 });
  expect(kept).toEqual([5 * minute]);
});

test('an agent that has never read the settings compacts nothing', async () => {
  const { aws, run, kept, newLeader } = await cluster();
  aws.state = 'fails';
  newLeader();
  await run(2 * hour, { updates: 1, rounds: 10 });
  expect(kept).toEqual([]);
});

test('an outage begins with the newest settings', async () => {
  const settings = { minimumHistoryMinutes: 5 };
  const { aws, run, kept, addFollower, swapAndRestart } = await cluster(settings);
  addFollower();
  await run(10 * minute, { updates: 0.3, rounds: 5 });
  settings.minimumHistoryMinutes = 20;
  await run(2 * minute, { updates: 0.3, rounds: 1 });
  aws.state = 'fails';
  swapAndRestart();
  await run(20 * minute, { updates: 0.4, rounds: 10 });
  expect(Math.min(...kept)).toBe(20 * minute);
});

test('a table that returns with the marks from before the volumes were put back causes no compaction', async () => {
  const { etcd, aws, run, kept, addFollower, swapAndRestart } = await cluster();
  addFollower();
  await run(20 * minute, { updates: 0.5, rounds: 10 });
  aws.state = 'fails';
  etcd.revision = 1;
  swapAndRestart();
  await run(2 * minute, { updates: 0.6, rounds: 4 });
  aws.state = 'works';
  await run(2 * minute, { updates: 0.3, rounds: 4 });
  expect(kept).toEqual([]);
});

test('a compaction that has failed is not audited as done', async () => {
  const audit = jest.fn(async () => {});
  const address = await startEtcdStub(1, () => {
    throw new Error('etcdserver: request timed out');
  });
  const compacted = compactEarly(contextWith({ identity: { address }, record: { audit } }), '3.5.36', 7, 'full');
  await expect(compacted).rejects.toThrow();
  expect(audit.mock.calls).toMatchObject([[{ what: expect.stringContaining('not confirmed') }]]);
});

test('slower updates keep hours of history', async () => {
  const { run, kept } = await cluster();
  expect(await run(20 * hour, { updates: 2 })).toBeLessThan(0.8);
  expect(Math.min(...kept)).toBeGreaterThan(3 * hour);
});

test('near the quota, only the minimum is kept, and keys alone cause no further compactions', async () => {
  const { etcd, run, kept } = await cluster();
  await run(100 * minute, { updates: 0.01 });
  etcd.keys = 0.85 * quota;
  await run(100 * minute, { updates: 0.01 });
  expect(kept).toEqual([5 * minute]);
});

test('a cluster with 60 minutes keeps an hour', async () => {
  const { run, kept } = await cluster({ minimumHistoryMinutes: 60 });
  await run(100 * minute, { updates: 10 });
  expect(Math.min(...kept)).toBe(hour);
});

test.each([
  ['with compactionHours 0', { compactionHours: 0 }, {}],
  ['by the marks of the cluster before a recovery', {}, { clusterId: 'new' }],
  ['by the marks from before the volumes were put back', {}, { revision: 1 }],
  ['while etcd reports corruption', {}, { alarms: ['CORRUPT'] }],
])('nothing is compacted %s', async (_, settings, change) => {
  const { etcd, run, kept } = await cluster({ minimumHistoryMinutes: 5, ...settings });
  await run(20 * minute, { updates: 0.5, rounds: 20 });
  Object.assign(etcd, change);
  await run(4 * minute, { updates: 1, rounds: 8 });
  expect(kept).toEqual([]);
});

test('growing keys are reported with their day, from two weeks before and until they are deleted', async () => {
  const { etcd, run, fullOn } = await cluster();
  const days = (count: number) => run(count * day, { updates: 0.1 * count, keys: 0.04 * count, rounds: 24 * count });
  await days(5);
  expect(fullOn()).toBeNull();
  await days(5);
  // With a day of history, after 22.5 days.
  expect(fullOn()).toBe('1970-01-23');
  etcd.keys = 0;
  await run(hour, { rounds: 1 });
  expect(fullOn()).toBeNull();
});

test.each([
  ['history that etcd has not begun to compact', {}, { updates: 0.6 }, null],
  ['history that the agents compact', {}, { updates: 6 }, null],
  ['history that nothing compacts', { compactionHours: 0 }, { updates: 0.3 }, '1970-01-03'],
  ['new keys before the first compaction', {}, { keys: 0.3 }, '1970-01-03'],
])('the forecast for %s', async (_, settings, writes, expected) => {
  const { run, fullOn } = await cluster({ minimumHistoryMinutes: 60, ...settings });
  await run(20 * hour, writes);
  expect(fullOn()).toBe(expected);
});
