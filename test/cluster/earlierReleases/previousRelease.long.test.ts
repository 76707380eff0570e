/**
 * Deploys these sources over a running cluster of the release before them. `PREVIOUS_RELEASE` names another commit.
 * Outside of Git, there is nothing to compare with.
 */
import { expect } from '@jest/globals';
import { createdResources } from '../../../infra/local/aws/cloudformation/resources.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { lastingTypes } from '../../infra/cdk/synthesized.ts';
import { expectLabelled } from '../../jest/expectations.ts';
import { onTestFinished, testIf } from '../../jest/lifecycle.ts';
import { listAlarms } from '../support/alarms.ts';
import { startClients } from '../support/clients.ts';
import { createdCluster, eventually, prepareTestCluster, succeeds } from '../support/cluster.ts';
import { keepEndpoints, startCli } from '../support/commands.ts';
import { testRestore, upgrade } from '../support/executions.ts';
import { describeGroup } from '../support/group.ts';
import { assemblyOf, findPreviousRelease, git } from '../support/olderSources.ts';
import { awaitRestartsForList } from '../support/restartsForList.ts';
import { awaitUpdatedAgents } from '../support/updates.ts';
import { expectUpgraded, startedSince, startsOf } from '../support/upgrade.ts';

const previous = findPreviousRelease() ?? '';
const options = { members: 3, etcd: '3.5.31', tls: true };

testIf(previous !== '')('a deployment over the previous release keeps the cluster and its clients', async () => {
  expectLabelled(git('diff', '--name-only', previous, '--', 'agent'), `the agent's changes since ${previous}`).not.toBe(
    '',
  );
  const cluster = await createdCluster({ ...options, assembly: assemblyOf(previous, { etcdVersion: options.etcd }) });
  onTestFinished(cluster.close);
  const lasting = () =>
    createdResources(cluster.localAws.context).flatMap(({ type, physicalId }) =>
      lastingTypes.includes(type) ? physicalId : [],
    );
  const members = async () => (await cluster.members()).map(({ status }) => status?.member?.id);
  const before = { resources: lasting(), members: await members() };
  const starts = await startsOf(cluster);
  const clients = await startClients(cluster, { etcd: options.etcd, mostLost: 0.02 });
  // Operators update the package before they deploy it.
  keepEndpoints(cluster);
  await eventually('the archive can be restored', () => succeeds(testRestore(cluster, {})));
  const plan = await startCli(cluster, 'upgrade', '--to', 'v3.5.36', '--dry-run').ended;
  expectLabelled(plan.code, plan.text).toBe(0);
  const backup = await startCli(cluster, 'backup').ended;
  expectLabelled(backup.code === 0, backup.text).toBe(/^Backed up: /m.test(backup.stdout));

  await deployCluster(cluster.localAws, await prepareTestCluster(options));
  // The agents change one at a time, so old and new ones work side by side meanwhile.
  await awaitUpdatedAgents(cluster);
  await awaitRestartsForList(cluster);
  expect({ resources: lasting(), members: await members() }).toEqual(before);
  expect(await startedSince(cluster, starts)).toEqual([1, 1, 1]);
  expect((await describeGroup(cluster)).InstanceLifecyclePolicy?.RetentionTriggers?.TerminateHookAbandon).toBe(
    'retain',
  );

  await succeeds(upgrade(cluster, { to: '3.5.36' }));
  await clients.wereServed();
  await expectUpgraded(cluster, '3.5.36', 3);
  await eventually('the archive can be restored', () => succeeds(testRestore(cluster, {})));
  await eventually('the alarms are evaluated', async () => listAlarms(cluster, 'OK').includes('ArchiveUnknown'));
  // The restore tests above are repeated until the archive has its first backup.
  expect(listAlarms(cluster).filter((id) => id !== 'RestoreTestFailed')).toEqual([]);
});
