/**
 * Resumes Auto Scaling processes that an operation has left suspended: a rotation that was stopped or whose lease has
 * expired, or any operation whose lock was freed. Does not change the desired capacity: a surplus member is harmless,
 * and the next execution or an operator corrects it.
 */

import { whyRotationIsAbandoned } from '#model/record/rotationRecord.ts';
import type { AgentContext } from '../runtime/context.ts';
import { readActiveSettings } from '../runtime/view/givenUp.ts';

/**
 * Runs one check, in the leader's agent.
 * @throws Error if the record or Auto Scaling does not answer; nothing is changed then
 */
export async function resumeLeftovers(context: AgentContext): Promise<void> {
  const { identity, record, clock } = context;
  // The lock is read last, so that it is not older than the rotation.
  const rotation = await record.read('rotation');
  const lock = await record.read('lock');
  const left = whyRotationIsAbandoned(rotation, lock, clock.awsMs());
  if (rotation !== null && left !== null)
    await resume(context, rotation.region ?? identity.homeRegion, rotation.suspended, left.reason);
  if (lock?.rebalancingSuspendedIn === undefined || lock.holder !== undefined) return;
  const { regions = [] } = (await readActiveSettings(record)) ?? {};
  // A deployment can have removed the second region since.
  const current = [identity.homeRegion, ...regions.map(({ region }) => region)];
  for (const region of lock.rebalancingSuspendedIn.filter((one) => current.includes(one)))
    await resume(context, region, ['AZRebalance'], 'the operation that suspended it no longer holds the lock');
  await record.noteRebalancingResumed(lock);
}

async function resume(
  { record, instancesIn, log }: AgentContext,
  region: string,
  suspendedByOperation: readonly string[],
  reason: string,
): Promise<void> {
  const groupName = (await record.read('settings'))?.groupName;
  if (groupName === undefined) return;
  const instances = instancesIn(region);
  const { suspendedProcesses } = await instances.group(groupName);
  const processes = suspendedByOperation.filter((process) => suspendedProcesses.includes(process));
  if (processes.length === 0) return;
  await instances.resumeProcesses(groupName, processes);
  log('processes resumed', { processes, reason }, 'warn');
  const what = `Auto Scaling processes resumed: ${processes.join(', ')}`;
  await record.audit({ what, why: reason, before: suspendedProcesses, after: processes });
}
