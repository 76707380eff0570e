/**
 * Clients that replace their endpoints with the member list, with their default configuration and without a restart:
 * Vault does it once, and etcd's Go client repeatedly. The cluster runs before it gets `advertiseNames`.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { clientPort, clientUrl } from '#model/dns/addresses.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { terminateThroughEc2 } from '../cluster/support/archive.ts';
import { clientIdentity } from '../cluster/support/clientIdentity.ts';
import { createdCluster, eventually, succeeds, type TestCluster, within } from '../cluster/support/cluster.ts';
import { keepEndpoints, startCli } from '../cluster/support/commands.ts';
import { etcdctlAs } from '../cluster/support/etcdctl.ts';
import { whyNoDiscovery } from '../cluster/support/etcdDiscovery.ts';
import { recovered, runRotation, testRestore } from '../cluster/support/executions.ts';
import { gone, settled } from '../cluster/support/group.ts';
import { cutPower } from '../cluster/support/instanceFaults.ts';
import { startedSince, startsOf } from '../cluster/support/upgrade.ts';
import { connectionsTo } from '../loopback.ts';
import { startApplication } from './application.ts';
import { goClient, syncingGoClient } from './goClient.ts';
import { failedOutside, keepLogs, movesIn } from './leadership.ts';
import { type Load, startLoad } from './load.ts';
import { usersOf } from './recipes.ts';
import { type Scene, sceneOf } from './steps.ts';
import { describeWrite } from './table.ts';
import { vault } from './vault.ts';

const followers = [vault, syncingGoClient];
const loads: Load[] = [];
let cluster: TestCluster;
let scene: Scene;
let logs: string;

beforeAll(async () => {
  const why = await whyNoDiscovery();
  if (why !== null) throw new Error(`the applications cannot use the local DNS: ${why}`);
  for (const { install } of [goClient, ...followers]) await install();
  const users = Object.assign({}, ...followers.map(({ name }) => usersOf(name)));
  const options = {
    members: 3,
    etcd: latestPatch('3.5'),
    settings: { tls: true, auth: true, users, advertiseNames: false },
  };
  cluster = await createdCluster(options);
  logs = keepLogs(cluster);
  keepEndpoints(cluster);
  scene = sceneOf(cluster, options, loads);
  await eventually('auth is on', async () => (await asRoot('auth', 'status')).includes('Status: true'));
});
afterAll(() => cluster?.close());

async function asRoot(...args: readonly string[]): Promise<string> {
  const [member] = await cluster.members();
  return (await etcdctlAs(member?.address ?? '', await clientIdentity(cluster, 'root')))(...args);
}

async function expectAdvertised(names: readonly string[]): Promise<true> {
  const wanted = (await cluster.members()).map(({ address }) => [address, ...names].map((one) => clientUrl(one, true)));
  const list = JSON.parse(await asRoot('member', 'list', '--write-out=json')) as {
    members: { clientURLs: string[] }[];
  };
  expect(list.members.map(({ clientURLs }) => clientURLs).sort()).toEqual(wanted.sort());
  return true;
}

const expectTheName = () => expectAdvertised([cluster.outputs.DiscoveryDomain ?? '']);

async function expectNoFailure({ writes }: Load, from: number): Promise<void> {
  const handovers = movesIn(logs).filter(({ kind }) => kind === 'handover');
  const sent = await writes(from, Date.now());
  expect(sent).not.toEqual([]);
  expect(failedOutside(handovers, sent).map(describeWrite).slice(0, 10)).toEqual([]);
}

/** Enough for each connection of a client to get several. */
const writesInRow = 40;

/** Waits until each client has a row of acknowledged writes, and prints how long its writes failed. */
async function serveAgain(what: string, since: number): Promise<void> {
  const from = Date.now();
  for (const { application, writes } of loads) {
    // gRPC waits for up to two minutes between two attempts to connect.
    await within(150_000, `${application.name} serves`, async () => {
      const last = (await writes(from, Date.now())).slice(-writesInRow);
      return last.length === writesInRow && last.every(({ error }) => error === null);
    });
    const failed = (await writes(since, Date.now())).filter(({ error }) => error !== null);
    const seconds = Math.round((Math.max(since, ...failed.map(({ endedAt }) => endedAt)) - since) / 1_000);
    process.stdout.write(`${what}: ${failed.length} writes of ${application.name} failed, for ${seconds} s\n`);
  }
}

test('the setting restarts each member of a running cluster once, and no client notices', async () => {
  await expectAdvertised([]);
  const load = startLoad(await startApplication(cluster, goClient));
  const [from, before] = [Date.now(), await startsOf(cluster)];
  await scene.deploy({ advertiseNames: true });
  await within(120_000, 'the members advertise the name', expectTheName);
  await settled(cluster, 3);
  expect(await startedSince(cluster, before)).toEqual([1, 1, 1]);
  await expectNoFailure(load, from);
  await load.application.host.close();
  await eventually('status finds no problem', async () => (await startCli(cluster, 'status').ended).code === 0);
});

test('clients that follow the member list lose no request in a rotation', async () => {
  for (const program of followers) loads.push(startLoad(await startApplication(cluster, program)));
  const from = Date.now();
  await succeeds(runRotation(cluster, { reason: 'new image' }));
  await settled(cluster, 3);
  await serveAgain('a rotation', from);
  for (const load of loads) await expectNoFailure(load, from);
});

test('they serve again after the instance with the most connections is lost', async () => {
  const connections = ({ address }: { readonly address: string }) => connectionsTo(address, clientPort);
  const [{ instanceId = '' } = {}] = (await cluster.members()).sort((a, b) => connections(b) - connections(a));
  const since = Date.now();
  await cutPower(cluster.localAws, instanceId);
  await serveAgain('a lost instance', since);
  await gone(cluster, instanceId);
  await settled(cluster, 3);
  for (const { application } of loads) expect(application.incidents()).toEqual([]);
});

test('they serve again after all members are lost and recovered, which keeps the setting', async () => {
  await eventually('the archive has a backup', () => succeeds(testRestore(cluster, {})));
  await terminateThroughEc2(cluster, await cluster.members());
  await recovered(cluster);
  await serveAgain('after the end of a recovery', Date.now());
  await settled(cluster, 3);
  await expectTheName();
  for (const { application } of loads) expect(await application.stored()).toContain('write-0');
});
