/** Recoveries from a damaged archive, from the last member, and of a cluster without members. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { mostLostWrites } from '#model/record/dormant.ts';
import { createEtcdClient } from '../../../agent/clients/etcd/etcdClient.ts';
import { createMemberNotes } from '../../../agent/duties/runtime/memberNotes.ts';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { dnsAgrees } from '../support/afterScenario.ts';
import { archived, countAt, damaged, etcd, flipByte, loseQuorum, partDeleted, writeAll } from '../support/archive.ts';
import { createdCluster, eventually, type TestCluster } from '../support/cluster.ts';
import { recover, recovered } from '../support/executions.ts';
import { gone, leaderFirst, type Member, rejoined, settled, terminate, updateGroup } from '../support/group.ts';
import { cutPower, loadDisk, savedDisk } from '../support/instanceFaults.ts';
import { layoutOf } from '../support/instanceFiles.ts';
import { itemOf, setInRecord } from '../support/record.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd, tls: true });
  await writeAll(cluster, 'deleted', 50);
  await archived(cluster);
});
afterAll(() => cluster?.close());

async function anotherBackup(): Promise<void> {
  await setInRecord(cluster, 'backup', 'last.at', new Date(0).toISOString());
  const { at: before } = (await itemOf(cluster, 'backup'))?.last ?? {};
  await eventually('another backup', async () => {
    const { at } = (await itemOf(cluster, 'backup'))?.last ?? {};
    return at !== undefined && at !== before;
  });
}

test('without the data of the last backup, the one before and the log since restore the same state', async () => {
  await writeAll(cluster, 'older', 10);
  await anotherBackup();
  const to = await archived(cluster);
  const { store } = cluster.localAws.services.s3;
  const { key = '' } = (await itemOf(cluster, 'backup'))?.last ?? {};
  store.delete(cluster.outputs.BucketName ?? '', key);
  const { output, cause } = await recover(cluster, { to, confirm: 'etcd', dryRun: true });
  expect([cause, output]).toEqual([undefined, expect.stringContaining('the archive until')]);
});

test('after a total loss, a damaged archive is refused; confirmed, it has the writes before the first damaged part', async () => {
  await writeAll(cluster, 'whole', 20);
  await archived(cluster);
  await anotherBackup();
  await archived(cluster);
  await archived(cluster);
  // In a shutdown, each agent can store the last writes, and the log would not depend on the part that is damaged here.
  const lost = (await cluster.members()).map(({ instanceId }) => instanceId);
  await Promise.all(lost.map((instanceId) => cutPower(cluster.localAws, instanceId)));
  for (const instanceId of lost) await gone(cluster, instanceId, 300_000);
  const repair = await partDeleted(cluster);
  expect((await recover(cluster, {})).cause).toContain('the archived WAL lacks the entry');
  await repair();
  damaged(cluster, 'base', flipByte);
  damaged(cluster, 'log', flipByte);
  expect((await recover(cluster, {})).cause).toMatch(/the object log\/\S+ in the bucket is damaged/);
  const { source, damagedObject } = await recovered(cluster, { confirm: 'etcd' });
  expect([source, damagedObject]).toEqual(['archive', expect.stringMatching(/^log\//)]);
  expect(await countAt(cluster, 'whole')).toEqual([20, 20, 20]);
});

test('two of three members are lost: the cluster continues with all writes of the third one', async () => {
  await writeAll(cluster, 'last', 100);
  const [member] = (await cluster.members()) as [Member];
  const { instanceId: kept, address } = member;
  await eventually('the last write', async () => (await read(address, etcd, 'last/99')) === 'v99');
  await loseQuorum(cluster, member);
  const old = await savedDisk(cluster.localAws, kept);
  // EC2 omits half of the instances in each answer: the last member must not count as terminated.
  const partial = { service: 'ec2', operation: 'DescribeInstances', kind: 'partialPage' } as const;
  const omitting = cluster.localAws.services.disturbances.add({ ...partial, caller: /Recover/ });
  const { cause } = await recover(cluster, {}).finally(omitting.remove);
  expect(cause).toContain('the instances cannot be listed, so members may still run');
  const { source } = await recovered(cluster);
  expect(source).toBe(kept);
  expect(await countAt(cluster, 'last')).toEqual([100, 100, 100]);
  expect(await countAt(cluster, 'deleted')).toEqual([50, 50, 50]);

  // A member of the old cluster comes back with its disk: it neither serves nor joins under its old id.
  const [leader, one] = leaderFirst(await settled(cluster, 3));
  await write(leader.address, etcd, 'new', 'yes');
  await loadDisk(cluster.localAws, old, one.instanceId);
  await rejoined(one);
  const members = await settled(cluster, 3, 300_000);
  await dnsAgrees(cluster, members);
  for (const { address } of members) expect(await read(address, etcd, 'new')).toBe('yes');
});

test('a last member that its group terminates leaves its data, with which a recovery continues at higher revisions', async () => {
  await writeAll(cluster, 'left', 20);
  const [member] = (await cluster.members()) as [Member];
  const revisionAt = ({ address }: Pick<Member, 'address'>) =>
    createEtcdClient({ address, version: etcd, timeoutMs: 10_000 }).revision();
  await eventually('the last write', async () => (await read(member.address, etcd, 'left/19')) === 'v19');
  const before = (await revisionAt(member)) ?? 0;
  // It leaves only if it knows the other voters.
  const notes = createMemberNotes(layoutOf(cluster, member.instanceId).state);
  await eventually('its note of the voters', async () => notes.voters()?.length === 3);
  await loseQuorum(cluster, member);
  await terminate(cluster, member.instanceId);
  await gone(cluster, member.instanceId, 300_000);
  expect(await recovered(cluster)).toMatchObject({ source: member.instanceId });
  expect(await countAt(cluster, 'left')).toEqual([20, 20, 20]);
  const [first] = (await cluster.members()) as [Member];
  expect(await revisionAt(first)).toBeGreaterThan(before + mostLostWrites);
});

test('a cluster without members starts with an earlier state, which can be undone', async () => {
  const to = await archived(cluster);
  await writeAll(cluster, 'last night', 10);
  const all = await cluster.members();
  await updateGroup(cluster, { MinSize: 0, DesiredCapacity: 0 });
  for (const { instanceId } of all) await gone(cluster, instanceId, 300_000);
  const restore = recovered(cluster, { to, confirm: 'etcd' });
  await updateGroup(cluster, { MinSize: 3, DesiredCapacity: 3 });
  await restore;
  expect(await countAt(cluster, 'last night')).toEqual([0, 0, 0]);
  await recovered(cluster, { action: 'undo', confirm: 'etcd' });
  expect(await countAt(cluster, 'last night')).toEqual([10, 10, 10]);
});
