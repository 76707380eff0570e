/** An instance is lost while an operation has halted, has paused or was stopped, and no operator is there. */

import { afterEach, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { eventually, succeeds, type TestCluster } from '../support/cluster.ts';
import { migrate, redrive, rotate, startUpgrade, stop, upgrade } from '../support/executions.ts';
import { groupOf, listUsedZones, settled, terminate } from '../support/group.ts';
import { beforeState, brokenTask } from '../support/lambdas.ts';
import { clearLock, lockOf } from '../support/record.ts';
import { createdWith, expectUpgraded, findRunning } from '../support/upgrade.ts';

let cluster: TestCluster;
afterEach(() => cluster?.close());

const [older, newer] = [latestPatch('3.5'), latestPatch('3.6')];
const afterFirst = 'Choose the next member (after 1 of 3)';
const lose = async (version: string) => cluster.localAws.services.ec2.lose(await findRunning(cluster, version));

/** Waits for the full strength, and returns the sorted releases of the members. */
async function awaitReleases(size = 3): Promise<readonly (string | null | undefined)[]> {
  return (await settled(cluster, size, 150_000)).map(({ status }) => status?.etcd.version).sort();
}

async function haltAt(state: string, input: object): Promise<string> {
  void beforeState(cluster.localAws, state, () => brokenTask);
  const execution = await startUpgrade(cluster, input);
  expect(await cluster.ended(execution)).toMatchObject({ error: 'Broken' });
  return execution;
}

test('a halted upgrade gets a successor with the old release, stays halted, and can be rolled back', async () => {
  cluster = await createdWith(older, 3);
  const halted = await haltAt(afterFirst, { to: newer });
  await terminate(cluster, await findRunning(cluster, older));
  expect(await awaitReleases()).toEqual([older, older, newer]);
  expect((await lockOf(cluster))?.holder).toBe(halted);
  await succeeds(upgrade(cluster, { action: 'rollBack' }));
  await expectUpgraded(cluster, older, 3);
});

test('after the loss of the last old member, the rollback names the downgrade, and a redrive completes the hop', async () => {
  cluster = await createdWith(older, 3);
  const halted = await haltAt('Choose the next member (after 2 of 3)', { to: newer });
  await lose(older);
  expect(await awaitReleases()).toEqual([newer, newer, newer]);
  expect((await upgrade(cluster, { action: 'rollBack' })).cause).toContain(`downgrade to etcd ${older}`);
  await redrive(cluster, halted);
  await succeeds(cluster.ended(halted));
  await expectUpgraded(cluster, newer, 3);
});

test('a successor does not advance a hop by replacement that was stopped', async () => {
  cluster = await createdWith(older, 3);
  const execution = await startUpgrade(cluster, { to: newer, strategy: 'replace' });
  await beforeState(cluster.localAws, 'Choose the next instance (after each instance)', () => stop(cluster, execution));
  await lose(older);
  expect(await awaitReleases()).toEqual([older, older, newer]);
  await succeeds(upgrade(cluster, { action: 'resume' }));
  await expectUpgraded(cluster, newer, 3);
  expect(await groupOf(cluster)).toMatchObject({ desired: 3, suspended: [] });
});

test('an upgrade keeps its pause between hops after a loss, heals in that pause, and prepares a later successor', async () => {
  const newest = latestPatch('3.7');
  cluster = await createdWith(older, 3);
  void beforeState(cluster.localAws, afterFirst, () => lose(newer));
  await succeeds(upgrade(cluster, { to: newest, pauseBetweenHops: true }));
  await lose(newer);
  expect(await awaitReleases()).toEqual([newer, newer, newer]);
  void beforeState(cluster.localAws, 'Back up the member', () => {
    void beforeState(cluster.localAws, afterFirst, () => lose(newer));
  });
  await succeeds(upgrade(cluster, { action: 'resume' }));
  await expectUpgraded(cluster, newest, 3);
});

test('the third loss halts an upgrade, and is repaired too', async () => {
  cluster = await createdWith(older, 3);
  const execution = await startUpgrade(cluster, { to: newer });
  for (let losses = 0; losses < 3; losses++)
    await beforeState(cluster.localAws, 'Choose the next member', () => lose(older));
  expect(await cluster.ended(execution)).toMatchObject({
    error: 'InstanceLost',
    cause: expect.stringContaining('Redrive'),
  });
  expect(await awaitReleases()).toEqual([older, older, older]);
});

test('a rotation that was stopped with four members heals, and a redrive completes it', async () => {
  cluster = await createdWith(older, 3);
  const { instances: first } = await groupOf(cluster);
  const execution = await rotate(cluster, { reason: 'test' });
  await beforeState(cluster.localAws, 'Terminate the old instance', async ({ input }) => {
    await stop(cluster, execution);
    await cluster.localAws.services.ec2.lose((input as { old: string }).old);
    return brokenTask;
  });
  await awaitReleases(4);
  await redrive(cluster, execution);
  await succeeds(cluster.ended(execution));
  expect((await settled(cluster, 3)).filter(({ instanceId }) => first.includes(instanceId))).toEqual([]);
  expect(await listUsedZones(cluster)).toHaveLength(3);
});

test('a downgrade suspends the rebalancing, and after a loss advises the abandonment, which heals', async () => {
  cluster = await createdWith(newer, 3, 30);
  void beforeState(cluster.localAws, afterFirst, () => lose(newer));
  const { cause = '' } = await upgrade(cluster, { to: older });
  const [summary] = cause.split(' Details: ');
  expect(summary).toMatch(/i-\w+ was lost.*"abandon"/);
  expect(summary).not.toContain('Redrive');
  expect((await groupOf(cluster)).suspended).toEqual(['AZRebalance']);
  await succeeds(upgrade(cluster, { action: 'abandon' }));
  expect((await groupOf(cluster)).suspended).toEqual([]);
  await awaitReleases();
});

test('the agents resume the rebalancing once the lock of a halted change of TLS is freed', async () => {
  cluster = await createdWith(older, 3);
  void beforeState(cluster.localAws, 'Reconfigure the member', () => brokenTask);
  await migrate(cluster, { to: 'tls' });
  expect((await groupOf(cluster)).suspended).toEqual(['AZRebalance']);
  await clearLock(cluster);
  await eventually('no suspended process', async () => (await groupOf(cluster)).suspended.length === 0);
});
