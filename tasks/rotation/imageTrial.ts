/**
 * The input `newImage`: one new member proves the newest image before any other launch uses it. During that launch,
 * the group replaces no unhealthy instance, whose successor would get the untried image too.
 */

import type { RotationRecord } from '#model/record/rotationRecord.ts';
import { Fault } from '#model/reports/faults.ts';
import { epochClock, pollUntil } from '../../agent/host/poll.ts';
import { maintenanceSettings } from '../aws/environment.ts';
import type { GroupState } from '../aws/group.ts';
import { readGroup, resumeProcesses, suspendProcesses } from '../aws/group.ts';
import { describeImages, readImage, readNewestImage, writeImage } from '../aws/images.ts';
import { listInstances } from '../aws/instances.ts';
import { audit, readActiveRegions, readItem } from '../aws/record.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { renewLease } from '../lock/lease.ts';
import { writeOwnRecord } from '../lock/operationRecord.ts';
import type { LockHolder } from '../sharedTasks.ts';

/** With both changes of the parameter, shorter than the Lambda function's timeout. */
const launchMs = 40_000;

/** A deployment can remove the window during a rotation, and with it the parameters and the right to read them. */
const hasWindow = (): boolean => maintenanceSettings().window !== undefined;

/** Returns the newest image, unless it is proven or the region's image is fixed. */
async function findUntriedImage(region: string): Promise<string | null> {
  if (!hasWindow()) return null;
  const [proven, newest] = await Promise.all([readImage(region, 'proven'), readNewestImage(region)]);
  return proven === null || proven === newest ? null : newest;
}

/**
 * Lets the instance that `raise` adds launch from the newest image. It is one task, so that stopping the execution
 * cannot leave the image in the parameter.
 * @param wanted number of instances afterwards
 */
export async function launchOnTrial(
  record: RotationRecord,
  group: GroupState,
  wanted: number,
  raise: () => Promise<void>,
): Promise<void> {
  const { region } = group;
  const image = await findUntriedImage(region);
  if (image === null) return raise();
  const onTrial = { ...record, ...(record.current && { current: { ...record.current, trialImage: image } }) };
  await writeOwnRecord(onTrial);
  const resumeReplacements = await suspendReplacements(onTrial, group);
  try {
    await writeImage(region, 'launch', image);
    await raise();
    const patience = { everyMs: 1_000, withinMs: launchMs, clock: epochClock };
    await pollUntil(
      patience,
      () => readGroup(region),
      (launching) => stayingIds([launching]).length >= wanted,
    );
  } finally {
    await launchProven(region, true);
    await resumeReplacements();
  }
}

/** Suspends ReplaceUnhealthy, unless an operator has. The record lists it meanwhile. Returns a function that undoes both. */
async function suspendReplacements(
  record: RotationRecord,
  { region, suspendedProcesses }: GroupState,
): Promise<() => Promise<void>> {
  const replacing = 'ReplaceUnhealthy';
  if (suspendedProcesses.includes(replacing) && !record.suspended.includes(replacing)) return async () => {};
  const others = record.suspended.filter((process) => process !== replacing);
  await writeOwnRecord({ ...record, suspended: [...others, replacing] });
  await suspendProcesses(region, [replacing]);
  return async () => {
    await resumeProcesses(region, [replacing]);
    await writeOwnRecord({ ...record, suspended: others });
  };
}

/**
 * Gives all later launches the image of a new member that is healthy. That need not be the newest one: AWS or a
 * deployment may have named another since the launch, which the next member tries. Idempotent.
 * @param trialImage as in `CurrentReplacement`
 * @throws Fault `NoNewMember` if the member was meant to try an image, and has not
 */
export async function acceptImage(region: string, member: string, who: string, trialImage?: string): Promise<void> {
  const proven = hasWindow() ? await readImage(region, 'proven') : null;
  if (proven === null) return;
  const [instance] = await listInstances(region, { InstanceIds: [member] });
  const image = instance?.ImageId ?? proven;
  if (image === proven && trialImage !== undefined && trialImage !== proven)
    throw new Fault(
      'NoNewMember',
      `${member} has the image ${instance?.ImageId}, because the Auto Scaling group did not launch ${trialImage} in time: read the group's activity history`,
    );
  if (image !== proven) {
    await writeImage(region, 'proven', image);
    const what = `image ${image} accepted for all launches in ${region}`;
    await audit({ at: new Date().toISOString(), who, what, why: `${member} is a healthy member with it` }, image);
  }
  await launchProven(region);
}

/** Returns a handler that first takes back the image of a trial whose task has crashed. */
export function withTrialCleanUp<Input extends LockHolder, Output>(handler: (input: Input) => Promise<Output>) {
  return async (input: Input): Promise<Output> => {
    if ((await readItem('rotation'))?.newImage && hasWindow()) {
      await renewLease(input);
      await Promise.all((await readActiveRegions()).map((region) => launchProven(region)));
    }
    return handler(input);
  };
}

/** @param always also if the parameter has that value: an earlier change may still await its validation */
async function launchProven(region: string, always = false): Promise<void> {
  const [proven, launch] = await Promise.all([readImage(region, 'proven'), readImage(region, 'launch')]);
  if (proven === null || (proven === launch && !always)) return;
  // A deregistered image launches nothing, so any other one is better.
  if ((await describeImages(region, [proven])).has(proven)) await writeImage(region, 'launch', proven);
}
