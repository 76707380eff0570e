/** An operator restores a snapshot into the members' data directories, with real etcd and etcdutl. */
import { execFile, spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { afterAll, expect, test } from '@jest/globals';
import { problemsOf } from '../../../infra/cli/status/problems/findProblems.ts';
import { resolveEtcd, resolveEtcdutl } from '../../../infra/local/etcd/resolve.ts';
import { write } from '../../../infra/local/rehearse/kv.ts';
import { newFolder } from '../../folders.ts';
import { expectLabelled } from '../../jest/expectations.ts';
import { countAt, etcd, writeAll } from '../support/archive.ts';
import { clientIdentity } from '../support/clientIdentity.ts';
import { createdCluster, eventually, type TestCluster } from '../support/cluster.ts';
import { keepEndpoints, kill, startCli } from '../support/commands.ts';
import { readStatusHere } from '../support/console.ts';
import { disableAgent } from '../support/disabledAgent.ts';
import { etcdctlAs } from '../support/etcdctl.ts';
import type { Member } from '../support/group.ts';
import { layoutOf, setAsideBy } from '../support/instanceFiles.ts';

const options = { members: 3, etcd, tls: true };
const file = join(newFolder(), 'etcd.db');
let cluster: TestCluster;
afterAll(() => cluster?.close());

async function openWithSnapshot(): Promise<void> {
  cluster = await createdCluster(options);
  await writeAll(cluster, 'saved', 5);
  const [{ address = '' } = {}] = await cluster.members();
  await (await etcdctlAs(address, await clientIdentity(cluster)))('snapshot', 'save', file);
  await writeAll(cluster, 'later', 5);
}

/** @param listFlags returns the flags of etcdutl; null leaves the member without data */
async function restoreByHand(listFlags: (member: Member, all: readonly Member[]) => readonly string[] | null) {
  const members = await cluster.members();
  const enablers = await Promise.all(members.map(({ instanceId }) => disableAgent(cluster, instanceId)));
  for (const member of members) {
    const { dataDir } = layoutOf(cluster, member.instanceId);
    const flags = listFlags(member, members);
    rmSync(dataDir, { recursive: true, force: true });
    if (flags !== null)
      await promisify(execFile)(await resolveEtcdutl(etcd), [
        'snapshot',
        'restore',
        file,
        `--data-dir=${dataDir}`,
        ...flags,
      ]);
  }
  for (const enable of enablers) enable();
}

function listClusterFlags({ instanceId, address }: Member, listed: readonly Member[]): readonly string[] {
  return [
    `--name=${instanceId}`,
    `--initial-advertise-peer-urls=https://${address}:2380`,
    `--initial-cluster=${listed.map((one) => `${one.instanceId}=https://${one.address}:2380`).join()}`,
  ];
}

/** Runs etcd once with `--force-new-cluster`, which keeps the ids of the cluster and of the member. */
async function forceNewClusters(members: readonly Member[]): Promise<void> {
  const enablers = await Promise.all(members.map(({ instanceId }) => disableAgent(cluster, instanceId)));
  for (const { instanceId, address } of members) {
    const url = `http://${address}:12379`;
    const flags = [`--data-dir=${layoutOf(cluster, instanceId).dataDir}`, `--listen-peer-urls=http://${address}:12380`];
    const urls = [`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`];
    const child = spawn(await resolveEtcd(etcd), ['--force-new-cluster', ...flags, ...urls], { stdio: 'ignore' });
    await eventually('the forced cluster', async () => (await fetch(`${url}/health`)).ok).finally(() => kill(child));
  }
  for (const enable of enablers) enable();
}

/** Returns how many members acknowledge a write. */
async function countWriters(): Promise<number> {
  const writes = (await cluster.members()).map(({ address }) => write(address, etcd, 'split/key', address));
  return (await Promise.allSettled(writes)).filter(({ status }) => status === 'fulfilled').length;
}

/** @param hasServed whether members may take writes until they are held */
async function awaitAllHeld(): Promise<void> {
  let writers = 0;
  const names = (await cluster.members()).map(({ instanceId }) => instanceId);
  const listKept = () => names.flatMap((name) => setAsideBy(cluster, name));
  const keptBefore = listKept();
  const problems = await eventually(
    'status names all members',
    async () => {
      const found = problemsOf(await readStatusHere(cluster));
      const held = found.filter(({ heading }) => heading === 'data-of-another-cluster');
      writers += await countWriters();
      if (writers > 0) return found;
      return names.every((name) => held.some(({ text }) => text.includes(name))) && found;
    },
    60_000,
  );
  expect(writers).toBe(0);
  expect(problems[0]?.ways).toMatchObject([{ machine: 'RecoverCluster', asks: { snapshot: 'FILE' } }]);
  expect(JSON.stringify(problems)).not.toMatch(/replace (its|the) instance/);
  // Longer than the agents take to learn of each other's data.
  await sleep(12_000);
  expect(await countWriters()).toBe(0);
  expect(listKept()).toEqual(keptBefore);
}

async function recoverSnapshot(): Promise<void> {
  keepEndpoints(cluster);
  const { code, text } = await startCli(cluster, 'recover', '--snapshot', file, '--yes').ended;
  expectLabelled(code, text).toBe(0);
  await expectOneRestoredCluster();
}

async function expectOneRestoredCluster(): Promise<void> {
  expect([await countAt(cluster, 'saved'), await countAt(cluster, 'later')]).toEqual([
    [5, 5, 5],
    [0, 0, 0],
  ]);
  expect((await cluster.members()).map(({ status }) => status?.member?.members.length)).toEqual([3, 3, 3]);
}

test('restores that list one member each take no write, and recover --snapshot makes one cluster', async () => {
  await openWithSnapshot();
  await restoreByHand(() => []);
  await awaitAllHeld();
  await restoreByHand((member) => listClusterFlags(member, [member]));
  await awaitAllHeld();
  await recoverSnapshot();
}, 600_000);

test("a restore with the cluster's flags starts", async () => {
  await writeAll(cluster, 'later', 5);
  await restoreByHand(listClusterFlags);
  await expectOneRestoredCluster();
}, 600_000);

test('a restore on one instance starts if the others have no data, and those join it', async () => {
  await writeAll(cluster, 'later', 5);
  await restoreByHand((member, [first]) => (member === first ? [] : null));
  await expectOneRestoredCluster();
}, 600_000);

test('a forced new cluster beside a quorum is set aside, and three of them are held', async () => {
  const forced = (await cluster.members()).slice(0, 1);
  const listKept = () => forced.flatMap(({ instanceId }) => setAsideBy(cluster, instanceId));
  await forceNewClusters(forced);
  await eventually('the data is set aside', async () => listKept().some((name) => name.endsWith('anotherCluster')));
  await expectOneRestoredCluster();
  // The agents note their voters every 10 s.
  await sleep(12_000);
  await forceNewClusters(await cluster.members());
  await awaitAllHeld();
}, 600_000);
