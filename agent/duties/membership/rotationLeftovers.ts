/**
 * Resumes Auto Scaling processes that a rotation suspended if its execution was stopped or its lease expired. Does not
 * change the desired capacity: a surplus member is harmless, and the next execution or an operator corrects it.
 */

import { whyRotationIsAbandoned } from '#model/record/rotationRecord.ts';
import type { AgentContext } from '../ground/context.ts';

/**
 * Runs one check, in the leader's agent.
 * @throws Error if the record or Auto Scaling does not answer; nothing is changed then
 */
export async function resumeLeftovers({ identity, record, instancesIn, log, clock }: AgentContext): Promise<void> {
  const begun = await record.readRotation();
  if (begun === null || begun.restoredAt !== undefined) return;
  const left = whyRotationIsAbandoned(begun, await record.readLock(), clock.awsMs());
  const groupName = (await record.readSettings())?.groupName;
  if (left === null || groupName === undefined) return;
  const region = begun.region ?? identity.homeRegion;
  const instances = instancesIn(region);
  const { suspendedProcesses } = await instances.group(groupName);
  const processes = begun.suspended.filter((process) => suspendedProcesses.includes(process));
  if (processes.length === 0) return;
  await instances.resumeProcesses(groupName, processes);
  log('processes resumed', { processes, reason: left.reason }, 'warn');
  const what = `Auto Scaling processes resumed: ${processes.join(', ')}`;
  await record.audit({ what, why: left.reason, before: suspendedProcesses, after: processes });
}
