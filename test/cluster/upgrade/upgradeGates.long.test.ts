/** Conditions between two minors, which RollingUpgrade fulfils itself or reports. */
import { afterEach, expect, test } from '@jest/globals';
import { hasCheckpoints } from '#model/process/flags.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { exchangeWithEtcd } from '../../../agent/clients/etcd/etcdHttp.ts';
import { readArguments } from '../../../agent/host/processes.ts';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { eventually, succeeds, type TestCluster } from '../support/cluster.ts';
import { recovered, runRotation, upgrade } from '../support/executions.ts';
import { gone, settled } from '../support/group.ts';
import { itemOf, lockOf } from '../support/record.ts';
import { createdWith, expectUpgraded } from '../support/upgrade.ts';

let cluster: TestCluster;
afterEach(() => cluster.close());

const address = async () => (await cluster.localAws.instances())[0]?.address ?? '';
const hopsOf = (output: string | undefined) =>
  (JSON.parse(output ?? '{}') as { hops: { to: string }[] }).hops.map(({ to }) => to);

async function postV3(path: string, body: object): Promise<void> {
  const post = { path: `/v3${path}`, method: 'POST', body: JSON.stringify(body), timeoutMs: 10_000 };
  const answer = await exchangeWithEtcd({ address: await address(), ...post });
  if (answer.status !== 200) throw new Error(`${path}: ${answer.status} ${answer.body}`);
}

test('an upgrade from 3.5.31 to 3.6 first installs the required patch', async () => {
  cluster = await createdWith('3.5.31', 1);
  await write(await address(), '3.5.31', 'color', 'green');
  const end = await succeeds(upgrade(cluster, { to: latestPatch('3.6') }));
  expect(hopsOf(end.output)).toEqual([latestPatch('3.5'), latestPatch('3.6')]);
  await expectUpgraded(cluster, latestPatch('3.6'), 1);
  expect(await read(await address(), latestPatch('3.6'), 'color')).toBe('green');
});

test('an upgrade from 3.6.0 to 3.7 first installs the required patch, and a single member can go back', async () => {
  cluster = await createdWith('3.6.0', 1);
  const end = await succeeds(upgrade(cluster, { to: latestPatch('3.7') }));
  expect(hopsOf(end.output)).toEqual([latestPatch('3.6'), latestPatch('3.7')]);
  await expectUpgraded(cluster, latestPatch('3.7'), 1);
  await succeeds(upgrade(cluster, { to: latestPatch('3.6') }));
  await expectUpgraded(cluster, latestPatch('3.6'), 1);
});

test('an upgrade to 3.6 fails with v2 keys and names them, unless the input asks to delete them', async () => {
  cluster = await createdWith('3.3.27', 1);
  // Makes `write` and `read` use the v2 API.
  const ofV2 = '2.3.8';
  await write(await address(), ofV2, 'color', 'green');
  await succeeds(upgrade(cluster, { to: latestPatch('3.5') }));
  await eventually('the member serves after its restart for lease checkpoints', async () => {
    const [member] = await settled(cluster, 1);
    return hasCheckpoints(readArguments(member?.status?.etcd.pid ?? 0)) && read(await address(), ofV2, 'color');
  });
  expect(await read(await address(), ofV2, 'color')).toBe('green');
  const refused = await upgrade(cluster, { to: latestPatch('3.6') });
  expect(refused).toMatchObject({ status: 'FAILED', error: 'UpgradeNotPossible' });
  expect(refused.cause).toMatch(/the v2 store contains \/color.*"v2Keys": "delete"/);
  expect((await lockOf(cluster))?.holder).toBeUndefined();
  await succeeds(upgrade(cluster, { to: latestPatch('3.6'), v2Keys: 'delete' }));
  await expectUpgraded(cluster, latestPatch('3.6'), 1);
});

test('keys of the v2 API survive new instances in 3.5 and the loss of all members', async () => {
  cluster = await createdWith('3.3.27', 3);
  const ofV2 = '2.3.8';
  const served = async () => {
    const members = await settled(cluster, 3, 300_000);
    return Promise.all(members.map((member) => read(member.address, ofV2, 'color')));
  };
  await write(await address(), ofV2, 'color', 'green');
  await succeeds(upgrade(cluster, { to: latestPatch('3.5') }));
  await succeeds(runRotation(cluster, { reason: 'a test' }));
  expect(await served()).toEqual(['green', 'green', 'green']);
  // The last backup is from before this key.
  await write(await address(), ofV2, 'late', 'yes');
  const writtenAt = new Date().toISOString();
  await eventually('the key is archived', async () => {
    const { at = '' } = (await itemOf(cluster, 'archive')) ?? {};
    return at > writtenAt;
  });
  const all = await cluster.members();
  await Promise.all(all.map(({ instanceId }) => cluster.localAws.services.ec2.lose(instanceId)));
  for (const { instanceId } of all) await gone(cluster, instanceId, 300_000);
  await recovered(cluster);
  expect(await served()).toEqual(['green', 'green', 'green']);
  expect(await read(await address(), ofV2, 'late')).toBe('yes');
});

test('an upgrade from 3.4 fails with authentication enabled before it restarts a member', async () => {
  cluster = await createdWith('3.4.15', 1);
  await postV3('/auth/user/add', { name: 'root', password: 'secret' });
  await postV3('/auth/role/add', { name: 'root' });
  await postV3('/auth/user/grant', { user: 'root', role: 'root' });
  await postV3('/auth/enable', {});
  const end = await upgrade(cluster, { to: latestPatch('3.5') });
  expect(end.status).toBe('FAILED');
  expect(end.cause).toMatch(/etcd authentication is enabled.*11943.*etcdctl auth disable/);
  expect((await lockOf(cluster))?.holder).toBeUndefined();
  expect((await cluster.members())[0]?.status?.etcd).toMatchObject({ version: '3.4.15', starts: 1 });
});

test('an upgrade stores a backup for each minor with its version', async () => {
  cluster = await createdWith('2.3.8', 1);
  await succeeds(upgrade(cluster, { to: '3.1.20' }));
  const next = await succeeds(upgrade(cluster, { to: '3.2.32', dryRun: true }));
  const { store } = cluster.localAws.services.s3;
  const kept = store
    .list(cluster.outputs.BucketName ?? '', 'base/', '', 100)
    .filter(({ key }) => key.endsWith('.tar.gz'));
  expect(kept.map(({ metadata }) => metadata['etcd-version'])).toEqual(expect.arrayContaining(['2.3.8', '3.0.17']));
  for (const { metadata } of kept) {
    expect(metadata['cluster-id']).toMatch(/^[0-9a-f]+$/);
    expect(Number(metadata['raft-index'])).toBeGreaterThan(0);
  }
  const { lastBackup } = JSON.parse(next.output ?? '{}') as { lastBackup: { key: string } };
  // The agent makes the next one a few seconds after the upgrade.
  expect(['3.0.17', '3.1.20']).toContain(kept.find(({ key }) => key === lastBackup.key)?.metadata['etcd-version']);
});
