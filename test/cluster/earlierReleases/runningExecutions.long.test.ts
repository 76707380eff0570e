/** Executions that the previous release has begun keep their definitions after a deployment, and call the new functions. */

import { expect, test } from '@jest/globals';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { startClients } from '../support/clients.ts';
import { createdCluster, prepareTestCluster, succeeds, type TestCluster } from '../support/cluster.ts';
import { redrive, runRotation, startUpgrade } from '../support/executions.ts';
import { groupOf } from '../support/group.ts';
import { beforeState, brokenTask } from '../support/lambdas.ts';
import { assemblyOf, lastOfTwoZero } from '../support/olderSources.ts';
import { lockOf } from '../support/record.ts';
import { awaitRestartsForList } from '../support/restartsForList.ts';
import { expectUpgraded, findRunning } from '../support/upgrade.ts';

const options = { members: 3, etcd: '3.5.31', tls: true };
const to = '3.5.36';

/** Returns a cluster of release 2.0, over which these sources are deployed when an execution reaches the state. */
async function createUpdatedAt(state: string): Promise<{ cluster: TestCluster; updated: Promise<void> }> {
  const update = await prepareTestCluster(options);
  const assembly = assemblyOf(lastOfTwoZero, { etcdVersion: options.etcd });
  const cluster = await createdCluster({ ...options, assembly });
  onTestFinished(cluster.close);
  return { cluster, updated: beforeState(cluster.localAws, state, () => deployCluster(cluster.localAws, update)) };
}

async function expectFinished(cluster: TestCluster, release: string): Promise<void> {
  expect((await lockOf(cluster))?.holder).toBeUndefined();
  expect((await groupOf(cluster)).suspended).toEqual([]);
  await awaitRestartsForList(cluster);
  await expectUpgraded(cluster, release, 3);
}

test('an upgrade continues after a loss, halts with advice that works, and ends', async () => {
  const { cluster, updated } = await createUpdatedAt('Wait until the cluster is healthy (after 1 of 3)');
  const { localAws } = cluster;
  void beforeState(localAws, 'Upgrade member 2 of 3', async () =>
    localAws.services.ec2.lose(await findRunning(cluster, to)),
  );
  void beforeState(localAws, 'Upgrade member 3 of 3', () => brokenTask);
  const execution = await startUpgrade(cluster, { to });
  await updated;
  expect(await cluster.ended(execution)).toMatchObject({ error: 'Broken', cause: expect.stringContaining('Redrive') });
  await redrive(cluster, execution);
  await succeeds(cluster.ended(execution));
  await expectFinished(cluster, to);
});

test('a rotation ends, and its clients are served', async () => {
  const { cluster, updated } = await createUpdatedAt('Terminate the old instance');
  const before = (await groupOf(cluster)).instances;
  const clients = await startClients(cluster, { etcd: options.etcd, mostLost: 0.02 });
  await succeeds(runRotation(cluster, { reason: 'test' }));
  await updated;
  await clients.wereServed();
  expect((await groupOf(cluster)).instances.filter((id) => before.includes(id))).toEqual([]);
  await expectFinished(cluster, options.etcd);
});
