/** A running cluster of a release before 1.4 reaches these sources only through 1.4 (docs/updating.md#older-releases). */
import { expect, test } from '@jest/globals';
import { createdResources } from '../../../infra/local/aws/cloudformation/resources.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { startClients } from '../support/clients.ts';
import { createdCluster, prepareTestCluster, succeeds, type TestCluster } from '../support/cluster.ts';
import { upgrade } from '../support/executions.ts';
import { assemblyOf, lastWithStoredAdvice, lastWithTwoRegions } from '../support/olderSources.ts';
import { itemOf } from '../support/record.ts';
import { awaitUpdatedAgents, updateToOneFour } from '../support/updates.ts';
import { expectUpgraded } from '../support/upgrade.ts';

const etcd = '3.5.31';

async function readState(cluster: TestCluster) {
  const byId = createdResources(cluster.localAws.context).map((resource) => [resource.logicalId, resource]);
  return {
    resources: Object.fromEntries(byId),
    settings: await itemOf(cluster, 'settings'),
    processes: (await cluster.members()).map(({ status }) => [status?.agentVersion, status?.etcd.pid]),
  };
}

test.each([
  ['1.2', lastWithStoredAdvice, 3, /older: the stack .*deploy all stacks with release 1\.4/],
  ['1.3', lastWithTwoRegions, 1, /older: the agent 1\.3\.0.*deploy all stacks with release 1\.4/],
])(
  '%s is refused with nothing changed, and loses no write on the way through 1.4',
  async (_, commit, members, step) => {
    const [options, settings] = [
      { members, etcd, tls: true },
      { members, etcdVersion: etcd },
    ];
    const cluster = await createdCluster({ ...options, assembly: assemblyOf(commit, settings) });
    onTestFinished(cluster.close);
    const prepared = await prepareTestCluster(options);
    const clients = await startClients(cluster, { etcd, mostLost: 0.02 });

    const before = await readState(cluster);
    await expect(deployCluster(cluster.localAws, prepared)).rejects.toThrow(step);
    expect(await readState(cluster)).toEqual(before);

    await updateToOneFour(cluster, settings);
    await deployCluster(cluster.localAws, prepared);
    await awaitUpdatedAgents(cluster);
    // The only member cannot restart unnoticed.
    if (members > 1) {
      await succeeds(upgrade(cluster, { to: '3.5.36' }));
      await expectUpgraded(cluster, '3.5.36', members);
    }
    await clients.wereServed();
  },
);
