/** The settings that etcd starts with, above all a lower quota than the size of the database. */
import { mkdirSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, jest, test } from '@jest/globals';
import type { ClusterRecord } from '../../../../agent/clients/aws/record.ts';
import type { AgentContext } from '../../../../agent/duties/runtime/context.ts';
import { createReports } from '../../../../agent/duties/runtime/reports.ts';
import type { Tuning } from '../../../../agent/duties/runtime/services/tuning.ts';
import { createTuning } from '../../../../agent/duties/settings/tuning.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { newFolder } from '../../../folders.ts';
import type { Partly } from '../../../partly.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { contextWith } from '../context.ts';

const mebibyte = 1024 ** 2;
let databaseMiB: number;
let quotaMiB: number;
let answers: boolean;
let isDown: boolean;
let layout: ReturnType<typeof layoutBelow>;
let tuning: Tuning;
let context: AgentContext;
const reports = createReports();
beforeEach(async () => {
  const address = await startEtcdStub(1, () => ({ dbSize: String(databaseMiB * mebibyte) }));
  [quotaMiB, answers, databaseMiB] = [4096, true, 1900];
  layout = layoutBelow(newFolder());
  isDown = false;
  mkdirSync(layout.state, { recursive: true });
  const peers = () => [{ address, version: '3.5.36', healthy: true }];
  context = contextWith({
    identity: { cluster: 'etcd', instanceId: 'i-1', address: '10.0.0.1' },
    layout,
    record: {
      settings: async () => ({ quotaMiB, compactionHours: 0, regions: [] }),
      timing: async () => null,
      flags: async () => null,
    },
    readClusterView: async () => ({
      state: answers ? { peers: peers(), members: [{ healthy: true }, { healthy: !isDown }] } : null,
    }),
    reports,
  });
  nextAgent({});
});

const start = () => tuning.applied({ binary: 'etcd', arguments: [], dataDir: '/data' }).arguments;
const flag = (size: number) => `--quota-backend-bytes=${size * mebibyte}`;

function storeDatabase(sizeMiB: number): void {
  const folder = join(layout.dataDir, 'member', 'snap');
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'db'), '');
  truncateSync(join(folder, 'db'), sizeMiB * mebibyte);
}

test('a running member gets a lower quota only once every database has space in it', async () => {
  await tuning.refresh();
  expect(start()).toEqual([flag(4096)]);
  quotaMiB = 2048;
  for (const isAnswering of [true, false]) {
    answers = isAnswering;
    await tuning.refresh();
    expect(tuning.isPending()).toBe(false);
    expect(start()).toEqual([flag(4096)]);
    expect(reports.all()).toMatchObject([
      { text: expect.stringContaining('stays at 4096 MiB'), heading: 'database-near-quota' },
    ]);
  }
  [answers, databaseMiB, isDown] = [true, 1800, true];
  await tuning.refresh();
  expect(tuning.isPending()).toBe(false);
  isDown = false;
  // The file is larger than the database.
  storeDatabase(2000);
  await tuning.refresh();
  expect(tuning.isPending()).toBe(true);
  expect(reports.all()).toEqual([]);
});

test('a new member has space for the data of the others', async () => {
  quotaMiB = 2048;
  await tuning.refresh();
  expect(start()).toEqual([flag(3800)]);
});

test('the first member has space for the data from which the cluster starts again', async () => {
  [quotaMiB, answers] = [2048, false];
  storeDatabase(2000);
  await tuning.refresh();
  expect(start()).toEqual([flag(4000)]);
});

test('a higher quota is due until etcd has started with it', async () => {
  await tuning.refresh();
  start();
  quotaMiB = 8192;
  await tuning.refresh();
  expect(tuning.raisesQuota()).toBe(true);
  start();
  expect(tuning.raisesQuota()).toBe(false);
});

test('the first member uses the configured quota', async () => {
  answers = false;
  await tuning.refresh();
  expect(start()).toEqual([flag(4096)]);
  expect(reports.all()).toEqual([]);
});

/** Starts another agent on the same disk. */
function nextAgent(record: Partly<ClusterRecord>, more: Partly<AgentContext> = {}, version = '3.5.36'): void {
  tuning = createTuning(contextWith({ ...context, record: { ...context.record, ...record }, ...more }), () => version);
}

test('a quota that is not lower needs no answer of the members, and a lower one needs the size of each', async () => {
  await tuning.refresh();
  start();
  const peers = [{ address: '127.0.0.1:1', version: '3.5.36', healthy: true }];
  const readClusterView = jest.fn(async () => ({ state: { peers, members: [{ healthy: true }] } }));
  nextAgent({}, { readClusterView });
  await tuning.refresh();
  expect(readClusterView).not.toHaveBeenCalled();
  for (const [wanted, used] of [
    [2048, 4096],
    [8192, 8192],
  ] as const) {
    quotaMiB = wanted;
    await tuning.refresh();
    expect(start()).toEqual([flag(used)]);
  }
});

test.each([
  ['does not answer', () => Promise.reject(new Error('throttled'))],
  ['has no settings', async () => null],
])('the next agent keeps the last settings if the record %s', async (_, readSettings) => {
  expect([start(), tuning.isPending(), tuning.changesElections()]).toEqual([[], false, false]);
  await tuning.refresh();
  nextAgent({ settings: readSettings });
  await tuning.refresh();
  expect([tuning.isPending(), tuning.current()?.quotaMiB, start()]).toEqual([true, 4096, [flag(4096)]]);
});

test('no restart is pending before the first start, or after a start on a full disk', async () => {
  await tuning.refresh();
  expect([tuning.isPending(), tuning.changesElections()]).toEqual([false, false]);
  for (const name of ['started-with', 'tuning']) mkdirSync(join(layout.state, `${name}.json.new`));
  expect([start(), tuning.isPending()]).toEqual([[flag(4096)], false]);
  quotaMiB = 8192;
  await tuning.refresh();
  expect(start()).toEqual([flag(8192)]);
});

test.each([
  ['3.5.36', 2, true],
  ['3.5.36', 1, false],
  ['3.4.15', 1, true],
])('etcd %s in %i regions gets the recorded timing: %s', async (version, count, gets) => {
  await tuning.refresh();
  start();
  const readSettings = async () => ({ quotaMiB: 8192, compactionHours: 0, regions: Array(count).fill({}) });
  const readTiming = async () => ({ heartbeatIntervalMs: 150, electionTimeoutMs: 1_500 });
  nextAgent({ settings: readSettings, timing: readTiming }, {}, version);
  await tuning.refresh();
  expect([tuning.changesElections(), start().includes('--election-timeout=1500')]).toEqual([gets, gets]);
  expect(tuning.changesElections()).toBe(false);
});

test('etcd serves metrics at the address of its instance once the settings ask for them', async () => {
  const readSettings = async () => ({ ...(await context.record.read('settings')), monitoring: { metrics: true } });
  nextAgent({ settings: readSettings });
  await tuning.refresh();
  expect(start()).toContain('--listen-metrics-urls=http://10.0.0.1:9379');
});

test('etcd sends traces under the names of its cluster and instance, also without metrics', async () => {
  const tracing = { address: 'collector:4317', samplesPerMillion: 5 };
  nextAgent({ settings: async () => ({ ...(await context.record.read('settings')), monitoring: { tracing } }) });
  await tuning.refresh();
  expect(start().join(' ')).toMatch(/-address=collector:4317 .*-service-name=etcd-etcd .*-instance-id=i-1 /);
});
