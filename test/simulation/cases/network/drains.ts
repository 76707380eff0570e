/** The tests of drains.long.test.ts. They run in a simulated process, one after the other on the same cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { lastingNames } from '#model/dns/endpointNames.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { resolverOf } from '../../../../infra/local/rehearse/discovery.ts';
import { eventually, openTestCluster, succeeds, type TestCluster, within } from '../../../cluster/support/cluster.ts';
import { resolved } from '../../../cluster/support/dns.ts';
import { upgrade } from '../../../cluster/support/executions.ts';
import { leaderFirst, type Member, settled, terminate } from '../../../cluster/support/group.ts';
import { hangEtcd } from '../../../cluster/support/instanceFaults.ts';
import { clearLock, putItem } from '../../../cluster/support/record.ts';

const recordTtlSeconds = 10;
let cluster: TestCluster;

beforeAll(async () => {
  cluster = await openTestCluster({ members: 3, etcd: '3.5.31', settings: { recordTtlSeconds } });
});
afterAll(() => cluster?.close());

/** Returns the addresses that a client gets now, from any of its names. */
async function offered(): Promise<readonly string[]> {
  const resolver = resolverOf(cluster.localAws.services.dns);
  const names = lastingNames(cluster.outputs.DiscoveryDomain ?? '');
  const lasting = await Promise.all(names.map((name) => resolver.resolve4(name)));
  const { client, addresses } = await resolved(cluster);
  return [...lasting.flat(), ...client.map((name) => addresses[name] ?? '')];
}

const isRunning = ({ status }: Member) => {
  try {
    return process.kill(status?.etcd.pid ?? Number.NaN, 0);
  } catch {
    return false;
  }
};

/** Returns for each member for how many seconds DNS had lacked it when its etcd stopped. */
async function absentBeforeStop(members: readonly Member[], work: Promise<unknown>): Promise<readonly number[]> {
  const offeredAtMs = new Map(members.map((member) => [member, Date.now()]));
  const seconds: number[] = [];
  for (; offeredAtMs.size > 0; await Promise.race([sleep(250), work.then(() => sleep(250))])) {
    const addresses = await offered();
    for (const [member, atMs] of offeredAtMs) {
      if (addresses.includes(member.address)) offeredAtMs.set(member, Date.now());
      if (isRunning(member)) continue;
      seconds.push(addresses.includes(member.address) ? 0 : (Date.now() - atMs) / 1_000);
      offeredAtMs.delete(member);
    }
  }
  await work;
  return seconds;
}

async function allOffered(): Promise<ReturnType<typeof leaderFirst>> {
  const members = await settled(cluster, 3, 300_000);
  await within(90_000, 'all members in DNS', async () => new Set(await offered()).size === 3);
  return leaderFirst(members);
}

test('a name that is asked before it exists is known soon after', async () => {
  await expect(offered()).rejects.toThrow('ENOTFOUND');
  await succeeds(cluster.ended(cluster.firstExecution));
  await within(60_000, 'the names', () => offered().then(() => true));
});

test('in an upgrade, each member stops a TTL after DNS has lost it', async () => {
  const seconds = await absentBeforeStop(await allOffered(), succeeds(upgrade(cluster, { to: latestPatch('3.5') })));
  expect(Math.min(...seconds)).toBeGreaterThan(recordTtlSeconds);
});

test.each([
  ['the leader', 0],
  ['a follower', 1],
] as const)('%s that leaves does too, although Route 53 throttles at first', async (_, at) => {
  const member = (await allOffered())[at];
  const throttling = cluster.localAws.services.disturbances.add({ service: 'route53', kind: 'throttle' });
  const leaving = terminate(cluster, member.instanceId)
    .then(() => sleep(20_000))
    .then(throttling.remove);
  const [seconds] = await absentBeforeStop([member], leaving);
  expect(seconds).toBeGreaterThan(recordTtlSeconds);
  await eventually('its end', async () =>
    (await cluster.members()).every(({ instanceId }) => instanceId !== member.instanceId),
  );
});

test("under the lock of a halted operation, the clients' SRV record follows the health of the members", async () => {
  const [, { instanceId, status }] = await allOffered();
  await putItem(cluster, {
    cluster: cluster.outputs.ClusterName,
    item: 'lock',
    token: 100,
    holder: 'a halted upgrade',
    purpose: 'RollingUpgrade',
  });
  const isListed = async () => (await resolved(cluster)).client.includes(instanceId);
  const hung = hangEtcd(status?.etcd.pid ?? Number.NaN);
  await within(45_000, 'the record without the member', async () => !(await isListed()));
  hung.end();
  await within(45_000, 'the record with the member', isListed);
  await clearLock(cluster);
});

test('an upgrade succeeds while Route 53 is down', async () => {
  await allOffered();
  const outage = cluster.localAws.services.disturbances.add({ service: 'route53', kind: 'drop' });
  await succeeds(upgrade(cluster, { to: latestPatch('3.6') })).finally(outage.remove);
});
