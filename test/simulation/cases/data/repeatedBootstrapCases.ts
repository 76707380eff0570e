/** ClusterBootstrap is started on a cluster that was created. It changes nothing, and raises no alarm. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { createCluster } from '../../../cluster/maintenance/maintainedCluster.ts';
import { listAlarms } from '../../../cluster/support/alarms.ts';
import { succeeds, type TestCluster, within } from '../../../cluster/support/cluster.ts';
import { bootstrap, startUpgrade } from '../../../cluster/support/executions.ts';
import { settled, updateGroup } from '../../../cluster/support/group.ts';
import { hangAgent } from '../../../cluster/support/instanceFaults.ts';
import { beforeState } from '../../../cluster/support/lambdas.ts';
import { itemOf } from '../../../cluster/support/record.ts';

const minuteMs = 60_000;
const input = { cluster: 'etcd' };
const settings = { events: false, instancesInServiceTimeoutSeconds: 60, memberHealthyTimeoutSeconds: 120 };

async function expectNoAlarmOfBootstrap(cluster: TestCluster): Promise<void> {
  for (let minutes = 0; minutes < 4; minutes++) {
    await sleep(minuteMs);
    expect(listAlarms(cluster).filter((name) => name.includes('Bootstrap'))).toEqual([]);
  }
}

test.each([
  ['inPlace', 'Upgrade member 2 of 3'],
  ['replace', 'Terminate the old instance'],
])('it succeeds during an upgrade with the strategy %s, while the releases differ', async (strategy, state) => {
  const cluster = await createCluster(settings);
  const before = await itemOf(cluster, 'bootstrap');
  const execution = await startUpgrade(cluster, { to: latestPatch('3.5'), strategy });
  let repeated!: Awaited<ReturnType<typeof bootstrap>>;
  await beforeState(cluster.localAws, state, async () => {
    repeated = await bootstrap(cluster, input);
  });
  await succeeds(repeated);
  await expectNoAlarmOfBootstrap(cluster);
  await succeeds(cluster.ended(execution));
  expect(await itemOf(cluster, 'bootstrap')).toEqual(before);
});

test('it names a member that does not answer, without an alarm', async () => {
  const cluster = await createCluster(settings);
  const [{ instanceId = '' } = {}] = await cluster.members();
  const fault = hangAgent(cluster.localAws, instanceId);
  const { status, cause } = await bootstrap(cluster, input);
  expect([status, cause]).toEqual(['FAILED', expect.stringContaining(instanceId)]);
  await expectNoAlarmOfBootstrap(cluster);
  fault.end();
});

test('it raises no alarm while the cluster is switched off, and waits for its return', async () => {
  const cluster = await createCluster(settings);
  await updateGroup(cluster, { MinSize: 0, DesiredCapacity: 0 });
  await within(15 * minuteMs, 'no instances', async () => (await cluster.members()).length === 0);
  const { status, cause } = await bootstrap(cluster, input);
  expect([status, cause]).toEqual(['FAILED', expect.stringContaining('exists already')]);
  await expectNoAlarmOfBootstrap(cluster);

  await updateGroup(cluster, { MinSize: 3, DesiredCapacity: 3 });
  await succeeds(bootstrap(cluster, input));
  await settled(cluster, 3);
});
