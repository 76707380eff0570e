/** Early compaction and the forecast, against a database in which each revision takes 1 KiB. */
import { expect, jest, test } from '@jest/globals';
import type { RevisionsRecord } from '#model/data/revisions.ts';
import type { Observation } from '../../../../agent/duties/ground/view/observe.ts';
import { compactEarly, createHistoryWatch } from '../../../../agent/duties/space/history.ts';
import { partly } from '../../../partly.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';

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
  const [times, audited] = [new Map<number, number>(), [] as string[]];
  /** The history that each compaction has left, in milliseconds. */
  const kept: number[] = [];
  let item: RevisionsRecord | null = null;
  const address = await startEtcdStub(1, (path, { revision }) => {
    if (path === '/metrics')
      return `etcd_debugging_mvcc_keys_total ${etcd.keys}\netcd_debugging_mvcc_compact_revision ${etcd.compacted}`;
    if (path === '/kv/compaction') {
      etcd.compacted = Number(revision);
      kept.push(etcd.nowMs - ([...times].find(([, reached]) => reached >= etcd.compacted)?.[0] ?? etcd.nowMs));
    }
    return { header: { revision: etcd.revision } };
  });
  const countUsed = () => etcd.keys + etcd.revision - etcd.compacted;
  const other = await startEtcdStub(2, () => ({ dbSize: countUsed() * 1024, dbSizeInUse: countUsed() * 1024 }));
  const members = [knownMember('i-2', { peerUrls: ['http://127.0.0.2:2380'] })];
  const context = contextWith({
    identity: { address },
    readClusterView: async () => ({
      state: { members, peers: etcd.isSilent ? [] : [{ address: other, version: '3.5.36' }] },
    }),
    clock: { awsMs: () => etcd.nowMs, monotonicMs: () => etcd.nowMs },
    tuning: { settings: () => ({ compactionHours: 24, ...settings }) },
    record: {
      readRevisions: async () => item,
      async writeRevisions(fields) {
        item = partly(fields);
      },
      audit: async ({ what }) => void audited.push(what),
    },
  });
  let watch = createHistoryWatch(context);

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
      await watch.lead(partly<Observation>({ member: etcd, database, status }));
    }
    return most;
  }
  const newLeader = () => {
    watch = createHistoryWatch(context);
  };
  const fullOn = () => /on (\d{4}-\d\d-\d\d)/.exec(context.reports.all()[0]?.text ?? '')?.[1] ?? null;
  return { etcd, run, kept, audited, newLeader, fullOn, marks: () => item?.marks ?? [] };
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

test('a cluster from before the setting keeps an hour', async () => {
  const { run, kept } = await cluster({});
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
  const { run, fullOn } = await cluster(settings);
  await run(20 * hour, writes);
  expect(fullOn()).toBe(expected);
});
