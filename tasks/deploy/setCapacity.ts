import { fallBackTo } from '../../agent/host/errors.ts';
import { attempts, epochClock } from '../../agent/host/poll.ts';
import type { Capacity, Sizes } from '../aws/group.ts';
import { endRetention, lastLaunchFailure, readGroup, setSizes } from '../aws/group.ts';
import { isBeingDeleted, stackStatus } from '../aws/stacks.ts';
import { limitsAround, planRollback } from './decide/groupSizes.ts';
import { whyMembersConflict } from './decide/operationConflicts.ts';
import { emptyGroup } from './emptyGroup.ts';
import { readGroupInUse } from './operationConflicts.ts';
import type { CustomResourceEvent, Outcome } from './respond.ts';

/**
 * Custom resource that sets the capacity of the region's group when its members change. After any other update of the
 * group, and while an operation holds the lock, it only restores the limits, which CloudFormation has widened. Before
 * the group is deleted, it ends its instances.
 */
export async function handler(event: CustomResourceEvent): Promise<Outcome> {
  const { Members, MinSize, MaxSize } = event.ResourceProperties;
  const outcome = { physicalId: 'capacity' };
  const region = event.StackId.split(':')[3] ?? '';
  if (event.RequestType === 'Delete') {
    // The rollback of an update can also delete this resource.
    if (isBeingDeleted(await stackStatus(event.StackId)) && (await emptyGroup(event.StackId)))
      await endRetention(region);
    return outcome;
  }
  const wanted: Capacity = { least: Number(MinSize), desired: Number(Members), most: Number(MaxSize) };
  const before = event.OldResourceProperties?.Members;
  const isNew = before === undefined;
  await setSizes(region, isNew ? wanted : await chooseSizes(region, Number(before), wanted, event));
  if (isNew) await awaitInstances(region, wanted.desired);
  return outcome;
}

/** @param before members in the previous template. In a rollback, that is the template of the failed deployment */
async function chooseSizes(
  region: string,
  before: number,
  wanted: Capacity,
  event: CustomResourceEvent,
): Promise<Sizes> {
  const isChanged = before !== wanted.desired;
  if (isChanged && !(await stackStatus(event.StackId)).includes('ROLLBACK')) return chooseNewSizes(region, wanted);
  // The record is in the home region, whose outage must not fail the second region's stack. The capacity then stays.
  const group = await readGroupInUse(region).catch(fallBackTo(null));
  if (group === null)
    return limitsAround(wanted, { region, live: (await readGroup(region)).desiredCapacity, operation: null });
  if (!isChanged) return limitsAround(wanted, group);
  const { MembersBefore: found = 'none' } = event.OldResourceProperties ?? {};
  return planRollback(wanted, { wanted: before, found: found === 'none' ? wanted.desired : Number(found) }, group);
}

/** @throws Error if an operation has begun since the preflight, and needs other members */
async function chooseNewSizes(region: string, wanted: Capacity): Promise<Sizes> {
  const group = await readGroupInUse(region);
  const conflict = whyMembersConflict(group, wanted.desired);
  if (conflict !== null) throw new Error(conflict);
  return group.operation === null ? wanted : limitsAround(wanted, group);
}

/** With the retries after a denied call (respond.ts), shorter than the Lambda function's timeout. */
const launchMs = 200_000;
const pollMs = 1_000;
/** Errors of EC2 that no further attempt of Auto Scaling can overcome. */
const lasting = /vCPU limit|Free Tier/;

/**
 * Fails a new stack whose group cannot launch instances, so that CloudFormation deletes it. ClusterBootstrap waits for
 * instances that are only slow.
 */
async function awaitInstances(region: string, wanted: number): Promise<void> {
  let error: Error | null = null;
  for await (const _ of attempts({ everyMs: pollMs, withinMs: launchMs, clock: epochClock, isInclusive: true })) {
    const { name, instances } = await readGroup(region);
    const inService = instances.filter(({ lifecycleState }) => lifecycleState === 'InService').length;
    if (inService >= wanted) return;
    const failure = await lastLaunchFailure(region);
    const finding = `the Auto Scaling group ${name} has ${inService} of ${wanted} instances`;
    error = failure === null ? null : new Error(`${finding}: ${failure} (docs/runbook.md#instances-not-in-service)`);
    if (failure !== null && lasting.test(failure)) break;
  }
  if (error !== null) throw error;
}
