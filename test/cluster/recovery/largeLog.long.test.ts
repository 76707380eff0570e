/** A cluster of the last release without `boundLog` gets a log that its instances cannot load, and is recovered. */
import { expect, test } from '@jest/globals';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { errorsOf, startGoLoad } from '../../goLoad/load.ts';
import { expectLabelled } from '../../jest/expectations.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { archived, terminateThroughEc2 } from '../support/archive.ts';
import { createdCluster, prepareTestCluster, type TestCluster, within } from '../support/cluster.ts';
import { keepEndpoints, problemsNow, startCli } from '../support/commands.ts';
import { recovered } from '../support/executions.ts';
import { settled } from '../support/group.ts';
import { setAsideBy } from '../support/instanceFiles.ts';
import { limitMemory } from '../support/memoryLimit.ts';
import { assemblyOf, lastOfFormatFour } from '../support/olderSources.ts';
import { awaitUpdatedAgents, updateToTwoZero } from '../support/updates.ts';

const memoryMiB = 512;
const etcd = '3.6.17';
/** The members would restart to defragment, and for `tuneMemory`: the old agents calculate by this machine's memory. */
const settings = { defragmentAbovePercent: 100, tuneMemory: false };
const options = { members: 3, etcd, memoryMiB, settings };

async function createWithLargeLog(): Promise<TestCluster> {
  const assembly = assemblyOf(lastOfFormatFour, { tls: false, etcdVersion: etcd, ...settings });
  const cluster = await createdCluster({ ...options, assembly });
  onTestFinished(cluster.close);
  const client = await startGoLoad(cluster, { keys: 1, bytes: 1_000_000, count: 640, writers: 1, compact: 20 });
  expect(errorsOf(await client.ended)).toEqual([]);
  const [first] = await settled(cluster, 3);
  await write(first?.address ?? '', etcd, 'last', 'yes');
  return cluster;
}

async function deployThisRelease(cluster: TestCluster): Promise<void> {
  await updateToTwoZero(cluster, { tls: false, etcdVersion: etcd, ...settings, boundLog: false });
  const unchanged = { ...options, settings: { ...settings, boundLog: false } };
  await deployCluster(cluster.localAws, await prepareTestCluster(unchanged));
  keepEndpoints(cluster);
  await awaitUpdatedAgents(cluster);
  await within(120_000, 'the size of the log', async () =>
    (await cluster.members()).every(({ status }) => status?.log),
  );
}

async function expectData(cluster: TestCluster): Promise<void> {
  for (const { address } of await settled(cluster, 3)) {
    expect(await read(address, etcd, 'last')).toBe('yes');
    expect(await read(address, etcd, '/load/00000000')).toHaveLength(1_000_000);
  }
}

test('status warns first and explains the crashes then, and the members hold all data', async () => {
  const cluster = await createWithLargeLog();
  await deployThisRelease(cluster);
  for (const { status } of await settled(cluster, 3)) expect(status?.etcd.starts).toBe(1);
  // The archive can be behind after the load, which `status` reports only after a minute.
  await archived(cluster);
  await within(120_000, 'a status without problems', async () => (await problemsNow(cluster)).length === 0);
  const warned = await startCli(cluster, 'status').ended;
  expectLabelled(warned.code, warned.stdout).toBe(0);
  expect(warned.stdout).toContain('"boundLog": true');

  const limit = limitMemory(cluster, memoryMiB);
  await within(120_000, 'crashes at each start', async () =>
    (await cluster.members()).every(({ status }) => status?.phase === 'crashLooping'),
  );
  const [problem] = await problemsNow(cluster);
  expect(problem).toEqual({
    code: 'log-too-large',
    heading: 'log-too-large',
    ways: [],
    text: expect.stringContaining('terminate no instance'),
  });
  for (const { instanceId } of await cluster.members()) expect(setAsideBy(cluster, instanceId)).toEqual([]);

  await deployCluster(
    cluster.localAws,
    await prepareTestCluster({ ...options, settings: { ...settings, boundLog: true } }),
  );
  await recovered(cluster);
  const kills = limit.killed.length;
  await expectData(cluster);
  expect(limit.killed).toHaveLength(kills);
  expect(limit.killed.filter((command) => !command.includes('--name='))).toEqual([]);
});

test('a backup and the archived log of that release are restored on instances of the same size', async () => {
  const cluster = await createWithLargeLog();
  await archived(cluster);
  await deployThisRelease(cluster);
  await terminateThroughEc2(cluster, await cluster.members());

  const limit = limitMemory(cluster, memoryMiB);
  await recovered(cluster);
  await expectData(cluster);
  expect(limit.killed).toEqual([]);
});
