/** With real etcd under load: a partial hop to 3.0 is rolled back, although etcd 2.3 cannot read a log of 3.0. */

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { createCluster, expectAtRest } from '../maintenance/maintainedCluster.ts';
import { startClients, underUpgrade } from '../support/clients.ts';
import { succeeds, type TestCluster } from '../support/cluster.ts';
import { upgrade } from '../support/executions.ts';
import { electLeader, leaderFirst, type Member, stayingMembers } from '../support/group.ts';
import { layoutOf } from '../support/instanceFiles.ts';
import { beforeState, brokenTask } from '../support/lambdas.ts';
import { rotationOf } from '../support/record.ts';
import { compactLog, expectUpgraded } from '../support/upgrade.ts';
import { breakRelease } from './breakRelease.ts';

const [old, to] = ['2.3.8', '3.0.17'];

async function haltAfterTwoMembers(tls: boolean): Promise<TestCluster> {
  const cluster = await createCluster({ memberHealthyTimeoutSeconds: 120 }, { etcd: old, tls });
  void beforeState(cluster.localAws, 'Upgrade member 3 of 3', () => brokenTask);
  expect(await upgrade(cluster, { to })).toMatchObject({ error: 'Broken' });
  return cluster;
}

async function listRunning(cluster: TestCluster, version: string): Promise<readonly Member[]> {
  return (await stayingMembers(cluster)).filter(({ status }) => status?.etcd.version === version);
}

/** Returns the instances in the order of their replacement. */
async function rollBack(cluster: TestCluster): Promise<readonly string[]> {
  const [kept] = await listRunning(cluster, old);
  await succeeds(upgrade(cluster, { action: 'rollBack' }));
  await expectUpgraded(cluster, old, 3);
  await expectAtRest(cluster);
  expect((await listRunning(cluster, old)).map(({ status }) => status?.etcd.pid)).toContain(kept?.status?.etcd.pid);
  return (await rotationOf(cluster))?.replaced.map((replacement) => replacement.old) ?? [];
}

test('new members with 2.3 load the snapshot of a leader with 3.0, and take the hop later', async () => {
  const cluster = await haltAfterTwoMembers(false);
  await compactLog(leaderFirst(await stayingMembers(cluster))[0].address, old);
  await electLeader(cluster, ({ etcd }) => etcd.version === to);
  const [leader] = leaderFirst(await stayingMembers(cluster));
  const clients = await startClients(cluster, underUpgrade(old));

  expect(await rollBack(cluster)).toEqual([expect.any(String), leader.instanceId]);
  // Only a leader with 3.0 sends a database with its snapshot.
  const successor = (await rotationOf(cluster))?.replaced[0]?.newMember ?? '';
  expect(readdirSync(join(layoutOf(cluster, successor).dataDir, 'member/snap')).join()).toContain('.snap.db');

  await succeeds(upgrade(cluster, { to }));
  await expectUpgraded(cluster, to, 3);
  await clients.wereServed();
});

test('a member with 3.0 that is down leaves first', async () => {
  const cluster = await haltAfterTwoMembers(true);
  const down = (await listRunning(cluster, to)).at(-1);
  await breakRelease(cluster, down);
  const clients = await startClients(cluster, underUpgrade(old));

  expect(await rollBack(cluster)).toEqual([down?.instanceId, expect.any(String)]);
  await clients.wereServed();
});
