/** Ends the instances of a stack that is being deleted, and fails the deletion while one of their disks is needed. */

import { setTimeout as sleep } from 'node:timers/promises';
import { fallBackTo } from '../../agent/host/errors.ts';
import type { GroupState } from '../aws/group.ts';
import { findGroup, setSizes, terminateInstance } from '../aws/group.ts';
import { listClusterInstancesIn } from '../aws/instances.ts';
import { isHeld, stayingInstances } from '../cluster/decide/groupInstances.ts';
import { isEndedInEc2, releaseUnneeded, warnUnlessDenied } from './releaseInstances.ts';

/** With the retries after a denied call (respond.ts), shorter than the Lambda function's timeout. */
const waitMs = 560_000;
const pollMs = 2_000;

/**
 * Sets the capacity to 0, so that the members make the last backup and leave. CloudFormation would do the same, but wait
 * for a kept instance until its own timeout.
 * @returns whether the group exists
 * @throws Error with the commands that continue the deletion
 */
export async function emptyGroup(stackId: string): Promise<boolean> {
  const [, , , region = '', , path = ''] = stackId.split(':');
  for (const deadline = Date.now() + waitMs; ; await sleep(pollMs)) {
    const group = await findGroup(region);
    if (group === null) return false;
    const left = await listLeft(group);
    if (left.length === 0 && group.desiredCapacity === 0) return true;
    if (Date.now() > deadline) throw new Error(await describeNeeded(left, region, path.split('/')[1] ?? ''));
    await terminateStaying(group).catch(warnUnlessDenied);
    await releaseUnneeded(region, group.instances.filter(isHeld));
  }
}

/**
 * Returns the ids of the instances that the deletion waits for. An instance passes `Terminating` before its hook, and
 * `Terminating:Proceed` before it is kept (Auto Scaling guide: Manage retained instances). So only EC2 shows that it has
 * ended. The group can list a dead host for hours after that.
 */
async function listLeft(group: GroupState): Promise<readonly string[]> {
  const staying = stayingInstances(group);
  const left = group.instances.map(async (instance) => {
    const isPassing = !isHeld(instance) && !staying.includes(instance);
    const hasEnded = isPassing && (await isEndedInEc2(group.region, instance.instanceId).catch(warnUnlessDenied));
    return hasEnded ? [] : [instance.instanceId];
  });
  return (await Promise.all(left)).flat();
}

/** The capacity affects neither an instance on standby, nor a group whose process Terminate is suspended. */
async function terminateStaying(group: GroupState): Promise<void> {
  const { region, desiredCapacity, maxSize, suspendedProcesses } = group;
  if (desiredCapacity > 0) return setSizes(region, { least: 0, desired: 0, most: maxSize });
  for (const { instanceId, lifecycleState } of stayingInstances(group))
    if (lifecycleState === 'Standby' || suspendedProcesses.includes('Terminate'))
      await terminateInstance(region, instanceId, false);
}

async function describeNeeded(ids: readonly string[], region: string, stack: string): Promise<string> {
  const known = await listClusterInstancesIn(region).catch(fallBackTo([]));
  const stopped = ids.filter((id) => known.some((one) => one.instanceId === id && one.state.startsWith('stop')));
  const format = (action: string, chosen: readonly string[]) =>
    `'aws ec2 ${action} --instance-ids ${chosen.join(' ')} --region ${region}'`;
  return [
    `the stack is not deleted, because the disks of ${ids.join(', ')} may have writes that are stored nowhere else`,
    stopped.length > 0
      ? `Run ${format('start-instances', stopped)}, so that their agents store the data`
      : "Their agents continue to store the data, and 'etcd-appliance status' shows what they wait for",
    // CloudFormation may not stop at this resource again (docs/internals/evidence.md#beliefs-about-aws).
    `Only when 'etcd-appliance status' shows that no disk is needed, because these instances have ended, run 'aws cloudformation delete-stack --stack-name ${stack} --region ${region}'`,
    'An earlier attempt can delete the permissions and routes that the agents need',
    `To accept the loss of those writes instead, first run ${format('terminate-instances', ids)} (docs/deleting.md#if-the-deletion-fails)`,
  ].join('. ');
}
