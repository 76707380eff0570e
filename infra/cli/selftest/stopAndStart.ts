/** The step that stops all instances, as a scheduler does at night, and starts them again after their hooks. */

import { AutoScalingClient, CompleteLifecycleActionCommand } from '@aws-sdk/client-auto-scaling';
import { EC2Client, StartInstancesCommand, StopInstancesCommand } from '@aws-sdk/client-ec2';
import { isKept } from '#model/rules/deadHosts.ts';
import { terminationHook } from '../../../agent/protocol.ts';
import { readGroups } from '../../../tasks/aws/group.ts';
import { type ClusterInstance, clusterInstances } from '../../../tasks/aws/instances.ts';
import { patient } from './account.ts';
import { awaitHealthy, type Cluster } from './cluster.ts';
import { expectIntact, expectKeys, newKeys, writeKeys } from './keys.ts';
import { until } from './progress.ts';

export async function stopAndStart(cluster: Cluster): Promise<string> {
  const ids = (await awaitHealthy(cluster)).map(({ instanceId }) => instanceId);
  const readMembers = async () => (await clusterInstances(ids)).filter(({ instanceId }) => ids.includes(instanceId));
  const members = await readMembers();
  const last = await newKeys(cluster, '/selftest/last/');
  await writeKeys(cluster, last);
  await inEachRegion(members, (ec2, InstanceIds) => ec2.send(new StopInstancesCommand({ InstanceIds })));
  await until(cluster, 20, async () => {
    const found = await readMembers();
    if (found.length < ids.length) throw new Error('Auto Scaling has terminated a stopped instance, with its volumes');
    const running = found.find(({ state }) => state !== 'stopped');
    return running === undefined ? abandonHooks(ids) : `${running.instanceId} is ${running.state}`;
  });
  await inEachRegion(members, (ec2, InstanceIds) => ec2.send(new StartInstancesCommand({ InstanceIds })));
  // All members are replaced, one after the other.
  await until(cluster, 30, async () => {
    const [kept] = await readMembers();
    return kept === undefined ? null : `${kept.instanceId} has not left`;
  });
  const intact = await expectIntact(cluster);
  await expectKeys(cluster, last, 'unchanged');
  return `Auto Scaling kept the ${ids.length} stopped instances, which served until their replacements had joined; ${intact}`;
}

async function inEachRegion(
  instances: readonly ClusterInstance[],
  call: (ec2: EC2Client, ids: string[]) => Promise<unknown>,
): Promise<void> {
  const calls = [...Map.groupBy(instances, ({ region }) => region)].map(([region, there]) =>
    call(
      new EC2Client({ ...patient, region }),
      there.map(({ instanceId }) => instanceId),
    ),
  );
  await Promise.all(calls);
}

/**
 * Ends the hooks as their timeout would after 15 minutes (Auto Scaling guide: Configure instance retention).
 * @returns null once all instances are kept
 */
async function abandonHooks(ids: readonly string[]): Promise<string | null> {
  let missing: string | null = null;
  for (const { region, name, instances } of await readGroups())
    for (const instance of instances.filter((one) => ids.includes(one.instanceId) && !isKept(one))) {
      missing = `${instance.instanceId} is ${instance.lifecycleState}, and not kept yet`;
      if (instance.lifecycleState !== 'Terminating:Wait') continue;
      const hook = { AutoScalingGroupName: name, LifecycleHookName: terminationHook, InstanceId: instance.instanceId };
      await new AutoScalingClient({ ...patient, region })
        .send(new CompleteLifecycleActionCommand({ ...hook, LifecycleActionResult: 'ABANDON' }))
        .catch((error: Error) => {
          // The group can still list a hook that the previous round has ended.
          if (error.name !== 'ValidationError') throw error;
        });
    }
  return missing;
}
