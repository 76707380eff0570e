/** The tests of accountLoad.night.test.ts. They run in a simulated process, one after the other on the same cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { createdCluster, type TestCluster, testRegions } from '../cluster/support/cluster.ts';
import { leaderFirst, type Member, settled, terminate } from '../cluster/support/group.ts';
import { cutPower } from '../cluster/support/instanceFaults.ts';
import { isAll, testInAll } from '../inAll.ts';
import { type AgentCall, byService, fewestTokens, watchCalls } from './awsCalls.ts';
import { clientNames } from './schedules/promises.ts';

const clusters = 100;
/** Shorter than on EC2, which would spread the calls more. */
const usualBootMs = 45_000;
let cluster: TestCluster;
let calls: readonly AgentCall[];
/** From the launch of an instance to the start of its agent. */
let bootMs = 0;

beforeAll(async () => {
  const settings = { recordTtlSeconds: 20 };
  cluster = await createdCluster({
    members: 3,
    etcd: latestPatch('3.5'),
    links: true,
    settings,
    beforeBoot: () => sleep(bootMs),
  });
  calls = watchCalls(cluster.localAws);
});
afterAll(() => cluster?.close());

const since = (fromMs: number) => calls.filter(({ atMs }) => atMs >= fromMs);

function print(what: string, figures: object): void {
  if (process.env.FIGURES !== undefined) process.stderr.write(`${what}: ${JSON.stringify(figures)}\n`);
}

/** Waits until the agents read EC2 as seldom as in an idle cluster. Returns the leader first. */
async function idleMembers(): Promise<[Member, Member, Member, ...Member[]]> {
  await sleep(150_000);
  return leaderFirst(await settled(cluster, 3));
}

/** Waits until another instance is a voter in place of the lost one. Returns the seconds since `fromMs`. */
async function replaced(lost: Member, fromMs: number): Promise<number> {
  for (; Date.now() - fromMs < 1_200_000; await sleep(500)) {
    const [first] = (await cluster.members()).filter(({ instanceId }) => instanceId !== lost.instanceId);
    const voters = first?.status?.member?.members.filter(
      ({ name, isLearner }) => name !== lost.instanceId && !isLearner,
    );
    if (voters?.length === 3) return Math.round((Date.now() - fromMs) / 1_000);
  }
  throw new Error(`${lost.instanceId} was not replaced`);
}

/** Includes the reads after the repair. Returns the lowest level of EC2's bucket. */
async function tokensLeft(what: string, fromMs: number, seconds: number): Promise<number> {
  await sleep(40_000);
  const tokens = fewestTokens(since(fromMs), fromMs, clusters);
  const { ec2, autoscaling } = byService(since(fromMs));
  print(what, { seconds, ec2, autoscaling, tokens });
  return tokens;
}

test('an idle cluster calls EC2 and Auto Scaling less than twice a minute each, and Route 53 at most four times', async () => {
  const minutes = isAll ? 10 : 5;
  await idleMembers();
  const fromMs = Date.now();
  await sleep(minutes * 60_000);
  const rates = byService(since(fromMs), minutes);
  print('calls in an idle minute', rates);
  expect(rates.ec2).toBeLessThan(1.98);
  expect(rates.autoscaling).toBeLessThan(1.98);
  expect(rates.route53).toBeLessThanOrEqual(4);
});

const losses = [
  ['a follower', 1],
  ['the leader', 0],
] as const;

test.each(losses.slice(0, isAll ? 2 : 1))(
  '100 clusters that lose the zone of %s are not throttled',
  async (what, index) => {
    const lost = (await idleMembers())[index] as Member;
    bootMs = usualBootMs;
    const fromMs = Date.now();
    await cutPower(cluster.localAws, lost.instanceId);
    const seconds = await replaced(lost, fromMs);
    expect(await tokensLeft(`zone with ${what} terminated`, fromMs, seconds)).toBeGreaterThanOrEqual(0);
    // A new member waits 5 s for the last change to settle, and catches up within 15 s.
    expect(seconds).toBeLessThan(usualBootMs / 1_000 + 24);
  },
);

testInAll('100 clusters whose zone is cut off, and terminated after five minutes, are not throttled', async () => {
  const [, lost] = await idleMembers();
  bootMs = usualBootMs;
  const [fromMs, [home]] = [Date.now(), testRegions];
  await cluster.localAws.links.set({ from: lost.instanceId, to: home, cut: true });
  await sleep(60_000);
  // Its agent still reaches AWS, and waits to leave. The new instance waits to join.
  await terminate(cluster, lost.instanceId);
  await sleep(240_000);
  await cutPower(cluster.localAws, lost.instanceId);
  const seconds = await replaced(lost, Date.now());
  expect(await tokensLeft('zone cut off', fromMs, seconds)).toBeGreaterThanOrEqual(0);
});

testInAll('the leader of an idle cluster does not put a leaving member back into DNS', async () => {
  const [, leaver] = await idleMembers();
  bootMs = 0;
  const fromMs = Date.now();
  await terminate(cluster, leaver.instanceId);
  const done = replaced(leaver, fromMs);
  await sleep(7_000);
  // It drains for the TTL.
  for (let seconds = 0; seconds < 14; seconds++, await sleep(1_000))
    expect(clientNames({ cluster }).map(({ address }) => address)).not.toContain(leaver.address);
  print('terminated by its group', { seconds: await done });
});

testInAll('agents back off while EC2 throttles them, and repair the cluster afterwards', async () => {
  const [, lost] = await idleMembers();
  const throttling = cluster.localAws.services.disturbances.add({ service: 'ec2', kind: 'throttle', caller: /\/i-/ });
  await cutPower(cluster.localAws, lost.instanceId);
  await sleep(60_000);
  const fromMs = Date.now();
  await sleep(120_000);
  const rates = byService(since(fromMs), 2);
  throttling.remove();
  const seconds = await replaced(lost, Date.now());
  print('calls in a throttled minute', { ec2: rates.ec2, autoscaling: rates.autoscaling, seconds });
  // Three agents, which pause for 15 s or more. The SDK sends each call up to three times.
  expect(rates.ec2).toBeLessThanOrEqual(3 * 4 * 3);
  expect(seconds).toBeLessThan(60);
});
