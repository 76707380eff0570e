/** Foreign members, which an operator has added, as in the migration of an existing cluster. The agents keep them. */
import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { createEtcdMembership } from '../../../agent/clients/etcd/etcdMembership.ts';
import { resolveEtcd } from '../../../infra/local/etcd/resolve.ts';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { dnsAgrees } from '../support/afterScenario.ts';
import { createdCluster, eventually, statusOf, type TestCluster, within } from '../support/cluster.ts';
import { kill } from '../support/commands.ts';
import { recover } from '../support/executions.ts';
import { gone, type Member, replace, settled, terminate, updateGroup } from '../support/group.ts';

const etcd = latestPatch('3.5');
let cluster: TestCluster;
const running = new Map<string, ChildProcess>();
const initialClusters = new Map<string, readonly string[]>();

beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd });
  await settled(cluster, 3);
});
afterAll(async () => {
  await Promise.all([...running.values()].map(kill));
  await cluster?.close();
});

/** Addresses that no instance gets. */
const hostOf = (name: string) => `${cluster.localAws.context.network}.25${name.at(-1)}`;
const membershipAt = (member: Member | undefined) =>
  createEtcdMembership({ address: member?.address ?? '', version: etcd, timeoutMs: 10_000 });

/** Adds a learner and starts its etcd, as an operator does. Returns the member id. */
async function addForeign(name: string, members: readonly Member[]): Promise<string> {
  const peerUrl = `http://${hostOf(name)}:32380`;
  // etcd refuses a change until its members have been connected for 5 s.
  const id = await within(60_000, 'the foreign member is added', () => membershipAt(members[0]).add(peerUrl, true));
  const ours = members.map(({ instanceId, address }) => `${instanceId}=http://${address}:2380`);
  const others = [...running.keys()].map((other) => `${other}=http://${hostOf(other)}:32380`);
  initialClusters.set(name, [...ours, ...others, `${name}=${peerUrl}`]);
  await start(name);
  return id;
}

async function start(name: string): Promise<void> {
  const [peer, client] = [32380, 32379].map((port) => `http://${hostOf(name)}:${port}`);
  const args = {
    name,
    'data-dir': join(cluster.folder, name),
    'initial-cluster-state': 'existing',
    'listen-peer-urls': peer,
    'initial-advertise-peer-urls': peer,
    'listen-client-urls': client,
    'advertise-client-urls': client,
    'initial-cluster': initialClusters.get(name)?.join(),
  };
  const flags = Object.entries(args).map(([flag, value]) => `--${flag}=${value}`);
  running.set(name, spawn(await resolveEtcd(etcd), flags, { stdio: 'ignore' }));
}

const promote = (id: string, members: readonly Member[]) =>
  within(60_000, 'the learner is promoted', async () => {
    await membershipAt(members[0]).promote(id);
    return true;
  });
const listedIn = async ({ address }: Member) => (await statusOf(address))?.member?.members ?? [];
const problemsOf = async (members: readonly Member[]) =>
  (await Promise.all(members.map(({ address }) => statusOf(address)))).flatMap((status) => status?.problems ?? []);

test('the cluster replaces instances and keeps a foreign learner and a foreign voter', async () => {
  const before = await settled(cluster, 3);
  const old = await addForeign('old-1', before);
  await replace(cluster, before[2]?.instanceId ?? '');
  const members = await within(90_000, 'three healthy members of the cluster', async () => {
    const found = await cluster.members();
    return found.filter(({ status }) => status?.health.verdict === 'healthy').length === 3 ? found : null;
  });
  expect(await listedIn(members[0] as Member)).toContainEqual({ id: old, name: 'old-1', isLearner: true });

  await promote(old, members);
  const voting = await settled(cluster, 3, 90_000, ['old-1']);
  await replace(cluster, voting.find(({ status }) => !status?.member?.isLeader)?.instanceId ?? '');
  const after = await settled(cluster, 3, 90_000, ['old-1']);
  expect(await listedIn(after[0] as Member)).toContainEqual({ id: old, name: 'old-1', isLearner: false });
  await dnsAgrees(cluster, after);
  await eventually('an agent reports the foreign member', async () =>
    (await problemsOf(after)).some(({ text, heading }) => heading === 'foreign-member' && text.startsWith('old-1 ')),
  );
});

test('a member leaves only after two stopped foreign voters run again, because the quorum needs it', async () => {
  const before = await settled(cluster, 3, 90_000, ['old-1']);
  await promote(await addForeign('old-2', before), before);
  await settled(cluster, 3, 90_000, ['old-1', 'old-2']);
  await Promise.all([...running.values()].map(kill));
  const leaving = before.find(({ status }) => !status?.member?.isLeader) as Member;
  await terminate(cluster, leaving.instanceId);
  const reason = '3 of 4 voters are needed and 2 would be healthy; not healthy: old-';
  await eventually('the member waits for the quorum', async () =>
    (await statusOf(leaving.address))?.reason.includes(reason),
  );
  expect((await listedIn(leaving)).map(({ name }) => name)).toContain(leaving.instanceId);

  for (const name of ['old-1', 'old-2']) await start(name);
  await gone(cluster, leaving.instanceId);
  await settled(cluster, 3, 90_000, ['old-1', 'old-2']);
});

test('with capacity 0 the cluster continues with the foreign voters, RecoverCluster does not start a second one, and new instances join', async () => {
  const setCapacity = (size: number) => updateGroup(cluster, { MinSize: size, DesiredCapacity: size });
  const before = await settled(cluster, 3, 90_000, ['old-1', 'old-2']);
  await setCapacity(0);
  for (const { instanceId } of before) await gone(cluster, instanceId, 180_000);
  // They may have to elect a leader first.
  await eventually('a write', () => write(`${hostOf('old-1')}:32379`, etcd, 'since', 'capacity 0').then(() => true));
  const { status, cause } = await recover(cluster, {});
  expect([status, cause]).toEqual(['FAILED', expect.stringContaining('old-1 is an unmanaged member')]);
  await setCapacity(3);
  const [{ address }] = (await settled(cluster, 3, 180_000, ['old-1', 'old-2'])) as [Member];
  expect(await read(address, etcd, 'since')).toBe('capacity 0');
});
