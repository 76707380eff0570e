/** A client opens a snapshot and stops reading. Its member can reuse no pages, and grows while the others stay small. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { snapshotChunks } from '../../../agent/clients/etcd/etcdCall.ts';
import { createEtcdClient } from '../../../agent/clients/etcd/etcdClient.ts';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { createdCluster, statusOf, type TestCluster, within } from '../support/cluster.ts';
import { findingsNow, keepEndpoints, problemsNow } from '../support/commands.ts';
import { audited } from '../support/fragmented.ts';
import { leaderFirst, type Member, settled } from '../support/group.ts';
import { hangAgent } from '../support/instanceFaults.ts';

const etcd = latestPatch('3.6');
const quotaBytes = 128 * 1024 ** 2;
const value = randomBytes(75_000).toString('base64');
let cluster: TestCluster;

beforeAll(async () => {
  const settings = { quotaMiB: 128, defragmentAbovePercent: 100 };
  cluster = await createdCluster({ members: 3, etcd, tls: true, settings });
  keepEndpoints(cluster);
  const [{ address }] = leaderFirst(await settled(cluster, 3));
  for (let key = 0; key < 260; key++) await write(address, etcd, `key${key}`, value);
});
afterAll(() => cluster?.close());

const clientOf = ({ address }: Member) => createEtcdClient({ address, version: etcd, timeoutMs: 120_000 });

/** Returns a function that ends the stream. */
async function stallSnapshot(member: Member): Promise<() => Promise<unknown>> {
  // bbolt still reuses the pages that were free before the stream, so a file with enough of them would not grow.
  await clientOf(member).defragment();
  const chunks = snapshotChunks(member.address, etcd, 900_000);
  await chunks.next();
  const end = () => chunks.return(undefined).catch(() => null);
  onTestFinished(end);
  return end;
}

/** Overwrites 20 keys through a member, and then compacts. */
async function overwrite(through: Member, writes: number): Promise<void> {
  for (let count = 0; count < writes; count++) await write(through.address, etcd, `key${count % 20}`, value);
  await clientOf(through).compact((await clientOf(through).revision()) ?? 0);
}

async function hasRestarted({ address, status }: Member): Promise<boolean> {
  return ((await statusOf(address))?.etcd.starts ?? 0) > (status?.etcd.starts ?? 0);
}

/** Waits until the cluster is sound, and expects that only these members have restarted for it. */
async function expectCured(member: Member, before: readonly Member[], restarted = [member]): Promise<void> {
  const texts: string[] = [];
  await within(180_000, 'the member is small again, and no problem is left', async () => {
    const problems = await problemsNow(cluster);
    texts.push(...problems.map(({ text }) => text));
    const bytes = (await statusOf(member.address))?.database?.bytes ?? quotaBytes;
    return problems.length === 0 && bytes < 0.7 * quotaBytes;
  });
  expect(texts.filter((text) => /delete keys/i.test(text))).toEqual([]);
  await write(member.address, etcd, 'after', member.instanceId);
  expect(await read(member.address, etcd, 'key259')).toBe(value);
  expect(await Promise.all(before.map(hasRestarted))).toEqual(before.map((one) => restarted.includes(one)));
  expect(await audited(cluster, /history compacted/)).toBe(0);
}

test('the status names a follower that grows, and its restart prevents the alarm', async () => {
  const members = leaderFirst(await settled(cluster, 3));
  const [leader, follower] = members;
  await stallSnapshot(follower);
  // More than the quota, unless the member restarts.
  for (let round = 0; round < 100 && !(await hasRestarted(follower)); round++) {
    await overwrite(leader, 20);
    await sleep(1_500);
  }
  await expectCured(follower, members);
  const named = new RegExp(`${follower.instanceId} .*stalled snapshot`);
  expect((await findingsNow(cluster)).warnings).toContainEqual({
    text: expect.stringMatching(named),
    code: 'member-too-large',
    page: 'docs/runbook.md#member-too-large',
    member: follower.instanceId,
    ways: [],
  });
  expect(await audited(cluster, /disarmed/)).toBe(0);
});

test("the alarm of a follower is explained, and ends with the stream, also without that member's agent", async () => {
  const members = leaderFirst(await settled(cluster, 3));
  const [leader, , follower] = members;
  const endStream = await stallSnapshot(follower);
  // As if the writes were too fast for its agent.
  const hung = hangAgent(cluster.localAws, follower.instanceId);
  onTestFinished(() => hung.end());
  const fill = async () => {
    for (let round = 0; round < 50; round++) await overwrite(leader, 200);
  };
  await expect(fill()).rejects.toThrow(/space exceeded/);
  const refusal = await within(60_000, "the leader's agent reports the alarm", async () =>
    (await problemsNow(cluster)).find(({ text }) => text.includes('bytes of the database')),
  );
  expect(refusal.text).toMatch(new RegExp(`; .*${follower.instanceId}.*snapshot`));
  expect(refusal.text).not.toMatch(/delete keys/);
  await endStream();
  await within(120_000, 'the alarm ends', async () => (await clientOf(leader).alarms()).length === 0);
  hung.end();
  await expectCured(follower, members, []);
});

test('a leader that grows fast is cured while its stream stays open', async () => {
  const members = leaderFirst(await settled(cluster, 3));
  const [leader, follower] = members;
  await stallSnapshot(leader);
  for (let round = 0, isRefused = false; round < 50 && !isRefused && !(await hasRestarted(leader)); round++)
    // A write can also fail while the leadership moves.
    isRefused = await overwrite(follower, 300).then(
      () => false,
      ({ message }: Error) => /space exceeded/.test(message),
    );
  await expectCured(leader, members);
});
