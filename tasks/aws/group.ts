/** The cluster's Auto Scaling groups. Each region has one, and all have the same name. */
import {
  AutoScalingClient,
  type AutoScalingGroup,
  CompleteLifecycleActionCommand,
  type DescribeAutoScalingGroupsCommandInput,
  paginateDescribeAutoScalingGroups,
  paginateDescribeScalingActivities,
  ResumeProcessesCommand,
  SetDesiredCapacityCommand,
  SuspendProcessesCommand,
  TerminateInstanceInAutoScalingGroupCommand,
  UpdateAutoScalingGroupCommand,
} from '@aws-sdk/client-auto-scaling';
import { terminationHook } from '../../agent/protocol.ts';
import { environment } from './environment.ts';
import { listed } from './pages.ts';
import { readActiveRegions } from './record.ts';
import { perMemberRegion } from './silentRegion.ts';

export interface GroupInstance {
  readonly instanceId: string;
  readonly zone: string;
  /** State in Auto Scaling. Only instances that are `InService` and `Healthy` can become members. */
  readonly lifecycleState: string;
  readonly health: string;
}

export interface GroupState {
  readonly region: string;
  readonly name: string;
  readonly minSize: number;
  readonly maxSize: number;
  readonly desiredCapacity: number;
  /** The zones in which it launches. Absent: unknown. */
  readonly zones?: readonly string[] | undefined;
  readonly suspendedProcesses: readonly string[];
  readonly instances: readonly GroupInstance[];
}

export interface Capacity {
  readonly least: number;
  readonly desired: number;
  readonly most: number;
}

/** Without `desired`, the group keeps its capacity. */
export type Sizes = Omit<Capacity, 'desired'> & Partial<Capacity>;

/** A group as described by Auto Scaling. */
export interface DescribedGroup {
  readonly tags: Readonly<Record<string, string>>;
  readonly instanceIds: readonly string[];
}

const client = perMemberRegion((region) => new AutoScalingClient({ region }));

/**
 * Returns the groups of the regions that were not given up, with the home region first.
 * @param givingUp as for readActiveRegions
 * @throws Error if one region does not answer: decisions need the whole cluster
 */
export async function readGroups(givingUp?: string): Promise<readonly GroupState[]> {
  return Promise.all((await readActiveRegions(givingUp)).map(readGroup));
}

/** @throws Error if the group does not exist, or the response has no capacity */
export async function readGroup(region: string): Promise<GroupState> {
  const group = await findGroup(region);
  if (group === null) throw new Error(`the Auto Scaling group ${environment('GROUP')} does not exist in ${region}`);
  return group;
}

export function listGroups(region: string, input: DescribeAutoScalingGroupsCommandInput): Promise<AutoScalingGroup[]> {
  return listed(paginateDescribeAutoScalingGroups({ client: client(region) }, input), (page) => page.AutoScalingGroups);
}

async function describe(region: string, name: string): Promise<AutoScalingGroup | undefined> {
  return (await listGroups(region, { AutoScalingGroupNames: [name] }))[0];
}

/**
 * Returns null if the region has no such group.
 * @throws Error if the response has no capacity
 */
export async function findGroup(region: string, name = environment('GROUP')): Promise<GroupState | null> {
  const group = await describe(region, name);
  return group === undefined ? null : stateOf(region, name, group);
}

/** Returns the groups that a CloudFormation stack has created. */
export async function groupsOfStack(region: string, stack: string): Promise<readonly GroupState[]> {
  const Filters = [{ Name: 'tag:aws:cloudformation:stack-name', Values: [stack] }];
  const groups = await listGroups(region, { Filters });
  return groups.map((group) => stateOf(region, group.AutoScalingGroupName ?? '', group));
}

function stateOf(region: string, name: string, group: AutoScalingGroup): GroupState {
  const { MinSize: minSize, MaxSize: maxSize, DesiredCapacity: desiredCapacity } = group;
  if (minSize === undefined || maxSize === undefined || desiredCapacity === undefined)
    throw new Error(`Auto Scaling's response about ${name} in ${region} lacks its capacity`);
  return {
    region,
    name,
    minSize,
    maxSize,
    desiredCapacity,
    zones: group.AvailabilityZones,
    suspendedProcesses: (group.SuspendedProcesses ?? []).map(({ ProcessName }) => ProcessName ?? ''),
    instances: (group.Instances ?? []).map((instance) => ({
      instanceId: instance.InstanceId ?? '',
      zone: instance.AvailabilityZone ?? '',
      lifecycleState: instance.LifecycleState ?? '',
      health: instance.HealthStatus ?? '',
    })),
  };
}

/** Subnets and launch template of a region's group. */
export interface Placement {
  readonly subnetIds: readonly string[];
  readonly template: { readonly id: string; readonly version: string };
}

/** @throws Error if the group does not exist or has no launch template */
export async function readPlacement(region: string): Promise<Placement> {
  const name = environment('GROUP');
  const { VPCZoneIdentifier = '', LaunchTemplate } = (await describe(region, name)) ?? {};
  const { LaunchTemplateId: id, Version: version = '$Default' } = LaunchTemplate ?? {};
  if (id === undefined) throw new Error(`the Auto Scaling group ${name} in ${region} has no launch template`);
  return { subnetIds: VPCZoneIdentifier.split(','), template: { id, version } };
}

/** Returns any Auto Scaling group by name, or null if it does not exist. */
export async function describeGroup(region: string, name: string): Promise<DescribedGroup | null> {
  const group = await describe(region, name);
  if (group === undefined) return null;
  return {
    tags: Object.fromEntries((group.Tags ?? []).map(({ Key = '', Value = '' }) => [Key, Value])),
    instanceIds: (group.Instances ?? []).map(({ InstanceId }) => InstanceId ?? ''),
  };
}

/** Sets the desired capacity immediately. The group's cooldown is ignored. */
export async function setDesiredCapacity(region: string, DesiredCapacity: number): Promise<void> {
  const AutoScalingGroupName = environment('GROUP');
  const command = new SetDesiredCapacityCommand({ AutoScalingGroupName, DesiredCapacity, HonorCooldown: false });
  await client(region).send(command);
}

/** Sets the limits of the group, and its desired capacity if it is given. */
export async function setSizes(region: string, sizes: Sizes): Promise<void> {
  const { least: MinSize, most: MaxSize, desired: DesiredCapacity } = sizes;
  const AutoScalingGroupName = environment('GROUP');
  await client(region).send(
    new UpdateAutoScalingGroupCommand({ AutoScalingGroupName, MinSize, MaxSize, DesiredCapacity }),
  );
}

/** Returns why the last activity of the group that has ended did not succeed; otherwise null. */
export async function lastLaunchFailure(region: string): Promise<string | null> {
  const pages = paginateDescribeScalingActivities(
    { client: client(region) },
    { AutoScalingGroupName: environment('GROUP') },
  );
  // The newest activity is first.
  const [last] = await listed(pages, (page) => page.Activities?.filter(({ EndTime }) => EndTime !== undefined), 1);
  return last === undefined || last.StatusCode === 'Successful' ? null : (last.StatusMessage ?? `${last.StatusCode}`);
}

/**
 * Terminates an instance through its group, so that the lifecycle hooks run.
 * @param lowers whether to decrement the desired capacity, so that the group does not replace the instance
 */
export async function terminateInstance(region: string, InstanceId: string, lowers = true): Promise<void> {
  await client(region).send(
    new TerminateInstanceInAutoScalingGroupCommand({ InstanceId, ShouldDecrementDesiredCapacity: lowers }),
  );
}

/** Completes the lifecycle hook of an instance, so that it is terminated with its volumes. */
export async function completeHook(region: string, InstanceId: string): Promise<void> {
  const hook = { AutoScalingGroupName: environment('GROUP'), LifecycleHookName: terminationHook };
  await client(region).send(
    new CompleteLifecycleActionCommand({ ...hook, InstanceId, LifecycleActionResult: 'CONTINUE' }),
  );
}

/** Ends the retention of instances. Auto Scaling refuses the forced deletion of a group that has it, also of an empty one. */
export async function endRetention(region: string): Promise<void> {
  const InstanceLifecyclePolicy = { RetentionTriggers: { TerminateHookAbandon: 'terminate' as const } };
  const AutoScalingGroupName = environment('GROUP');
  await client(region).send(new UpdateAutoScalingGroupCommand({ AutoScalingGroupName, InstanceLifecyclePolicy }));
}

/** Does nothing for an empty list, which Auto Scaling would interpret as all processes. */
export async function suspendProcesses(region: string, processes: readonly string[], group?: string): Promise<void> {
  if (processes.length === 0) return;
  await client(region).send(new SuspendProcessesCommand(ofGroup(processes, group)));
}

/** Does nothing for an empty list, which Auto Scaling would interpret as all processes. */
export async function resumeProcesses(region: string, processes: readonly string[], group?: string): Promise<void> {
  if (processes.length === 0) return;
  await client(region).send(new ResumeProcessesCommand(ofGroup(processes, group)));
}

/** Sets all sizes of another group to 0, so that it terminates all its instances at the same time. */
export async function emptyGroup(region: string, AutoScalingGroupName: string): Promise<void> {
  const sizes = { MinSize: 0, MaxSize: 0, DesiredCapacity: 0 };
  await client(region).send(new UpdateAutoScalingGroupCommand({ AutoScalingGroupName, ...sizes }));
}

function ofGroup(processes: readonly string[], group = environment('GROUP')) {
  return { AutoScalingGroupName: group, ScalingProcesses: [...processes] };
}
