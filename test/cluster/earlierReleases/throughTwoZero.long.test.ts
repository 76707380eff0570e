/** A running cluster of a release before 2.0 reaches these sources only through 2.0 (docs/updating.md#older-releases). */
import { expect, test } from '@jest/globals';
import { createdResources } from '../../../infra/local/aws/cloudformation/resources.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { startClients } from '../support/clients.ts';
import { createdCluster, prepareTestCluster, succeeds, type TestCluster } from '../support/cluster.ts';
import { upgrade } from '../support/executions.ts';
import { assemblyOf, lastOfOneFour, lastOfTwoZero } from '../support/olderSources.ts';
import { clearLock, itemOf } from '../support/record.ts';
import { awaitRestartsForList } from '../support/restartsForList.ts';
import { awaitUpdatedAgents } from '../support/updates.ts';
import { expectUpgraded } from '../support/upgrade.ts';
import { holdLock } from '../users/access.ts';

const etcd = '3.5.31';

async function readState(cluster: TestCluster) {
  const byId = createdResources(cluster.localAws.context).map((resource) => [resource.logicalId, resource]);
  return {
    resources: Object.fromEntries(byId),
    settings: await itemOf(cluster, 'settings'),
    processes: (await cluster.members()).map(({ status }) => [status?.agentVersion, status?.etcd.pid]),
  };
}

test('1.4 is refused with nothing changed, and loses no write on the way through 2.0', async () => {
  const [options, settings] = [{ members: 3, etcd, tls: true }, { etcdVersion: etcd }];
  const cluster = await createdCluster({ ...options, assembly: assemblyOf(lastOfOneFour, settings) });
  onTestFinished(cluster.close);
  const prepared = await prepareTestCluster(options);
  const clients = await startClients(cluster, { etcd, mostLost: 0.02 });
  async function expectRefusal(older: string): Promise<void> {
    const before = await readState(cluster);
    const step = new RegExp(`older: ${older}.*deploy all stacks with release 2\\.0`);
    await expect(deployCluster(cluster.localAws, prepared)).rejects.toThrow(step);
    expect(await readState(cluster)).toEqual(before);
  }
  await expectRefusal('the stack');

  // No agent updates itself under the lock.
  await holdLock(cluster);
  await cluster.localAws.deploy(assemblyOf(lastOfTwoZero, settings));
  await expectRefusal('the agent 1\\.4\\.0');
  await clearLock(cluster);
  await awaitUpdatedAgents(cluster);

  await deployCluster(cluster.localAws, prepared);
  await awaitUpdatedAgents(cluster);
  await awaitRestartsForList(cluster);
  await succeeds(upgrade(cluster, { to: '3.5.36' }));
  await expectUpgraded(cluster, '3.5.36', 3);
  await clients.wereServed();
});
