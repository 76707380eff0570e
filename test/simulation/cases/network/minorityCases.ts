/** The cases of minority.long.test.ts, which share one cluster. They assert seconds, so they run only in simulated time. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { write } from '../../../../infra/local/rehearse/kv.ts';
import { createdCluster, eventually, statusOf, type TestCluster } from '../../../cluster/support/cluster.ts';
import { leaderFirst, type Member, settled } from '../../../cluster/support/group.ts';
import { hangAgent, pause } from '../../../cluster/support/instanceFaults.ts';
import { setAsideBy } from '../../../cluster/support/instanceFiles.ts';
import { cutFromAws, cutFromPeers } from '../../../cluster/support/partitions.ts';
import { clearLock, lockOf, putItem } from '../../../cluster/support/record.ts';

const etcd = latestPatch('3.5');
/** Clients have no failed request after 30 s. A request that was sent just before the restart has 10 s. */
const shedsWithinMs = 20_000;
/** Long enough for several restarts, and shorter than the time after which a hung agent is killed. */
const watchedMs = 60_000;

let cluster: TestCluster;
let leader: Member;
let follower: Member;
let third: Member;

beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd, links: true });
});
afterAll(() => cluster?.close());

beforeEach(async () => {
  [leader, follower, third] = leaderFirst(await settled(cluster, 3));
});

afterEach(async () => {
  await cluster.localAws.links.reset();
  const summary = (members: readonly Member[]) =>
    members.map(({ instanceId, status }) => `${instanceId} ${status?.member?.id} ${status?.etcd.crashes}`).sort();
  // The same members, without a failed start.
  expect(summary(await settled(cluster, 3))).toEqual(summary([leader, follower, third]));
  for (const member of [leader, follower, third]) {
    expect(setAsideBy(cluster, member.instanceId)).toEqual([]);
    await eventually('the problem ends', async () => !(await isReported(member)));
  }
});

/** Returns how often etcd has started since the test began. */
async function restartsOf({ address, status: before }: Member): Promise<number> {
  const { etcd } = await eventually('the status', () => statusOf(address));
  return etcd.starts - (before?.etcd.starts ?? 0);
}

async function isReported({ address }: Member): Promise<boolean> {
  const { problems } = await eventually('the status', () => statusOf(address));
  return problems.some(({ heading }) => heading === 'member-cut-off');
}

async function expectShedAfterCut(member: Member, place = member.instanceId): Promise<void> {
  await cutFromPeers(cluster, place);
  const cutAtMs = Date.now();
  await eventually('the restart', async () => (await restartsOf(member)) > 0);
  expect(Date.now() - cutAtMs).toBeLessThanOrEqual(shedsWithinMs);
}

test('a follower sheds its clients once, also if its agent restarts, and reports it', async () => {
  await expectShedAfterCut(follower);
  await sleep(watchedMs / 2);
  process.kill(cluster.localAws.services.ec2.machine(follower.instanceId)?.agentPid() ?? Number.NaN, 'SIGKILL');
  await sleep(watchedMs);
  expect(await Promise.all([follower, leader, third].map(restartsOf))).toEqual([1, 0, 0]);
  expect(await isReported(follower)).toBe(true);
});

test('a member sheds them again in the next partition', async () => {
  await expectShedAfterCut(follower);
  await cluster.localAws.links.reset();
  const healed = (await settled(cluster, 3)).find(({ instanceId }) => instanceId === follower.instanceId) as Member;
  await sleep(5_000);
  await expectShedAfterCut(healed);
});

test("the leader sheds them if its zone is cut off, also under an operation's lock", async () => {
  const held = { holder: 'arn:aws:states:::execution:test', purpose: 'upgrade', leaseUntilMs: Date.now() + 3_600_000 };
  await putItem(cluster, {
    ...(await lockOf(cluster)),
    cluster: cluster.outputs.ClusterName,
    item: 'lock',
    token: 9,
    ...held,
  });
  try {
    await expectShedAfterCut(leader, leader.status?.zone);
  } finally {
    await clearLock(cluster);
  }
});

test("a follower sheds them while the leader's agent hangs", async () => {
  const hung = hangAgent(cluster.localAws, leader.instanceId);
  await expectShedAfterCut(follower).finally(hung.end);
});

test('the restart does not cost the quorum if the partition ends and another member fails just then', async () => {
  await expectShedAfterCut(follower);
  const failed = await pause(cluster.localAws, leader.instanceId);
  try {
    await cluster.localAws.links.reset();
    await eventually('a write', () => write(third.address, etcd, 'color', 'red').then(() => true), 5_000);
    expect(await Promise.all([follower, third].map(restartsOf))).toEqual([1, 0]);
  } finally {
    failed.end();
  }
});

test('a partition of three seconds restarts nothing', async () => {
  const cut = await cutFromPeers(cluster, follower.instanceId);
  await sleep(3_000);
  await cut.heal();
  await sleep(watchedMs / 2);
  expect(await restartsOf(follower)).toBe(0);
});

test.each(['its own agent', 'the other agents'])('nothing restarts while %s cannot reach the record', async (who) => {
  const blind = who === 'its own agent' ? [follower] : [leader, third];
  await cutFromPeers(cluster, follower.instanceId);
  for (const { instanceId } of blind) await cutFromAws(cluster, instanceId, 'dynamodb');
  await sleep(watchedMs);
  expect(await restartsOf(follower)).toBe(0);
});

test('nothing restarts while no member has a leader, also not one whose log is shorter', async () => {
  await cutFromPeers(cluster, follower.instanceId);
  await write(leader.address, etcd, 'color', 'blue');
  await cutFromPeers(cluster, third.instanceId);
  await sleep(watchedMs);
  expect(await Promise.all([follower, leader, third].map(restartsOf))).toEqual([0, 0, 0]);
});
