/** The cases of archiveLag.long.test.ts, each with a new cluster. They assert seconds, so they need simulated time. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { createEtcdMembership } from '../../../../agent/clients/etcd/etcdMembership.ts';
import { write } from '../../../../infra/local/rehearse/kv.ts';
import { listAlarms } from '../../../cluster/support/alarms.ts';
import { restoredKeys } from '../../../cluster/support/archive.ts';
import { createdCluster, eventually, type TestCluster } from '../../../cluster/support/cluster.ts';
import { leaderFirst, type Member, settled } from '../../../cluster/support/group.ts';
import { backedUp } from '../../../cluster/support/maintenance.ts';
import { cutFromAws } from '../../../cluster/support/partitions.ts';
import { auditTrail, causeArchiveGap } from '../../../cluster/support/record.ts';

const etcd = latestPatch('3.5');
/** The probe of S3 is not among the parts, so it succeeds. */
const uploads = { parts: /^PUT .*\/log\/(?!probe)/, backups: /^(PUT|POST) .*\/base\// } as const;
const faults = {
  hang: { kind: 'delay', delayMs: 3_600_000 },
  'get 403': { kind: 'error', code: 'AccessDenied', statusCode: 403 },
  'take 15 s': { kind: 'delay', delayMs: 15_000 },
} as const;

let cluster: TestCluster;
let members: [Member, Member, Member, ...Member[]];
let writer: NodeJS.Timeout | undefined;
let acknowledged: string[];

beforeEach(async () => {
  cluster = await createdCluster({ members: 3, etcd });
  await backedUp(cluster);
  members = leaderFirst(await settled(cluster, 3));
  acknowledged = [];
  await sleep(15_000);
});

afterEach(() => {
  clearInterval(writer);
  return cluster?.close();
});

/** Writes a key every second, and returns the time of the first write. */
function startWrites(): number {
  writer = setInterval(() => {
    const key = `lag/${Date.now()}`;
    write(members[0].address, etcd, key, 'x').then(
      () => acknowledged.push(key),
      () => {},
    );
  }, 1_000);
  return Date.now() + 1_000;
}

function disturb({ instanceId }: Member, what: keyof typeof uploads, fault: keyof typeof faults): { remove(): void } {
  const calls = { service: 's3', operation: uploads[what], caller: new RegExp(instanceId) };
  return cluster.localAws.services.disturbances.add({ ...calls, ...faults[fault] });
}

const cutAllFromAws = () => Promise.all(members.map(({ instanceId }) => cutFromAws(cluster, instanceId)));
const readLeader = () =>
  eventually('a leader', async () => (await cluster.members()).find(({ status }) => status?.member?.isLeader));
const readLagMs = async () => (await readLeader()).status?.archiveBehindMs ?? null;
const countTakeovers = async () =>
  (await auditTrail(cluster)).filter(({ what }) => what.startsWith('leadership moved')).length;

async function moveLeadership(to: Member): Promise<void> {
  const { address } = await readLeader();
  await createEtcdMembership({ address, version: etcd, timeoutMs: 7_000 }).moveLeader(to.status?.member?.id ?? '');
}

function restartAgent({ instanceId }: Member): void {
  process.kill(cluster.localAws.services.ec2.machine(instanceId)?.agentPid() ?? Number.NaN, 'SIGKILL');
}

/** Checks every second that the lag is the age of a write. It may be unknown in between, but not at the end. */
async function expectLagSince(writtenMs: number, seconds: number): Promise<void> {
  for (const endMs = Date.now() + seconds * 1_000; Date.now() < endMs; await sleep(1_000)) {
    const lagMs = await readLagMs();
    if (lagMs === null) continue;
    const overstatedMs = lagMs - (Date.now() - writtenMs);
    expect(overstatedMs).toBeGreaterThan(-2_500);
    expect(overstatedMs).toBeLessThan(8_000);
  }
  expect(await readLagMs()).not.toBeNull();
}

/** Ends the writes. Then the lag must end, no problem may stay, and the archive must restore each write. */
async function expectAllRestorable(): Promise<void> {
  clearInterval(writer);
  await sleep(20_000);
  await eventually('the end of the lag', async () => (await readLagMs()) === 0, 120_000);
  expect([...(await restoredKeys(cluster, { prefix: 'lag/' })).keys()]).toEqual(expect.arrayContaining(acknowledged));
  expect((await cluster.members()).flatMap(({ status }) => status?.problems)).toEqual([]);
}

test.each(['hang', 'get 403'] as const)(
  "one takeover continues the archive if the leader's parts %s",
  async (fault) => {
    const disturbance = disturb(members[0], 'parts', fault);
    startWrites();
    await sleep(20_000);
    expect(await countTakeovers()).toBe(1);
    expect(await readLagMs()).toBeLessThan(5_000);
    await sleep(90_000);
    disturbance.remove();
    await expectAllRestorable();
    expect(await countTakeovers()).toBe(1);
  },
);

test('the takeovers end if all parts get 403, and the first agent that stores its part takes over', async () => {
  const disturbances = members.map((member) => disturb(member, 'parts', 'get 403'));
  const writtenMs = startWrites();
  await sleep(90_000);
  expect(await countTakeovers()).toBe(2);
  // Longer than the back-off remembers a takeover.
  await sleep(600_000);
  expect(await countTakeovers()).toBe(2);
  await expectLagSince(writtenMs, 1);
  expect((await readLeader()).status?.problems.map(({ heading }) => heading)).toContain('archive-late');
  expect(listAlarms(cluster)).toContain('ArchiveLate');
  disturbances[0]?.remove();
  await sleep(20_000);
  expect((await readLeader()).instanceId).toBe(members[0].instanceId);
  for (const disturbance of disturbances) disturbance.remove();
  await expectAllRestorable();
});

test.each(['hang', 'take 15 s'] as const)('each agent leads once if all parts %s', async (fault) => {
  for (const member of members) disturb(member, 'parts', fault);
  startWrites();
  await sleep(150_000);
  expect(await countTakeovers()).toBe(2);
});

test('the lag grows through a new leader and its restart while no agent reaches AWS', async () => {
  startWrites();
  await sleep(10_000);
  const cuts = await cutAllFromAws();
  const cutMs = Date.now();
  await expectLagSince(cutMs, 35);
  await moveLeadership(members[1]);
  await expectLagSince(cutMs, 10);
  for (const member of members) restartAgent(member);
  await expectLagSince(cutMs, 30);
  await moveLeadership(members[2]);
  await expectLagSince(cutMs, 10);
  for (const cut of cuts) await cut.heal();
  await expectAllRestorable();
  expect(await countTakeovers()).toBe(0);
});

test('the lag of an agent that restarts is that of the write, and not of the idle time before', async () => {
  await sleep(60_000);
  for (const { instanceId } of members) await cutFromAws(cluster, instanceId, 's3');
  const writtenMs = startWrites();
  await expectLagSince(writtenMs, 30);
  restartAgent(members[0]);
  await expectLagSince(writtenMs, 20);
});

test('an idle cluster has no lag without AWS, also with a new leader, until a client writes', async () => {
  await cutAllFromAws();
  await sleep(30_000);
  await moveLeadership(members[1]);
  await sleep(70_000);
  expect(await readLagMs()).toBe(0);
  await expectLagSince(startWrites(), 15);
});

test('after a gap, the lag grows until the slow first backup is complete, and no agent takes over', async () => {
  startWrites();
  await sleep(10_000);
  const slowBackups = members.map((member) => disturb(member, 'backups', 'hang'));
  await causeArchiveGap(cluster);
  const gapMs = Date.now();
  await expectLagSince(gapMs, 40);
  await moveLeadership(members[1]);
  await expectLagSince(gapMs, 20);
  restartAgent(members[1]);
  await expectLagSince(gapMs, 20);
  for (const disturbance of slowBackups) disturbance.remove();
  await expectAllRestorable();
  expect(await countTakeovers()).toBe(0);
});
