/** Decides the next steps of an Auto Scaling group. Pure. */
import { type Habits, predictableHabits } from './habits.ts';

export interface Group {
  readonly name: string;
  readonly arn: string;
  readonly minSize: number;
  readonly maxSize: number;
  readonly desiredCapacity: number;
  /** One subnet per zone. */
  readonly subnets: readonly { readonly subnetId: string; readonly zone: string; readonly vpcId: string }[];
  readonly launchTemplate: { readonly id: string; readonly name: string; readonly version: string };
  readonly tags: Readonly<Record<string, string>>;
  readonly deleting: boolean;
  /** Whether its lifecycle policy retains an instance whose hook is abandoned (Auto Scaling guide: Configure instance retention). */
  readonly retains?: boolean;
  readonly suspendedProcesses?: readonly SuspendedProcess[];
}

/** The processes that the local AWS implements, and those that it only stores as suspended. */
export const scalingProcesses = [
  'Launch',
  'Terminate',
  'HealthCheck',
  'ReplaceUnhealthy',
  'AZRebalance',
  'AlarmNotification',
  'ScheduledActions',
  'InstanceRefresh',
  'AddToLoadBalancer',
] as const;

export type ScalingProcess = (typeof scalingProcesses)[number];

export interface SuspendedProcess {
  readonly name: ScalingProcess;
  readonly reason: string;
}

export function isSuspended({ suspendedProcesses = [] }: Group, process: ScalingProcess): boolean {
  return suspendedProcesses.some(({ name }) => name === process);
}

export type LifecycleState =
  | 'Pending'
  | 'InService'
  | 'Standby'
  | 'Terminating'
  | 'Terminating:Wait'
  | 'Terminating:Proceed'
  | 'Terminating:Retained';

export interface GroupMember {
  readonly instanceId: string;
  readonly group: string;
  readonly zone: string;
  readonly lifecycleState: LifecycleState;
  readonly health: 'Healthy' | 'Unhealthy';
  readonly instanceType: string;
  readonly launchTemplate: Group['launchTemplate'];
  /** Whether it was launched to balance the zones. */
  readonly rebalances?: boolean;
  /** The state that follows a passing one; absent: the instance is in no such state. */
  readonly passesTo?: 'Terminating:Wait' | 'Terminating:Retained';
}

export interface NextSteps {
  /** Instances to terminate, with the reason. */
  readonly terminate: readonly { readonly instanceId: string; readonly cause: string }[];
  /** The zone of each instance to launch. */
  readonly launch: readonly string[];
}

export function isTerminating({ lifecycleState }: GroupMember): boolean {
  return lifecycleState.startsWith('Terminating');
}

/** A retained instance does not count for the capacity, and stays (Auto Scaling guide: Manage retained instances). */
export function isRetained({ lifecycleState }: GroupMember): boolean {
  return lifecycleState === 'Terminating:Retained';
}

/** Returns true if the instance is terminating, and neither a lifecycle hook nor the lifecycle policy holds it. */
export function isReleased(member: GroupMember): boolean {
  const state = member.passesTo ?? member.lifecycleState;
  return isTerminating(member) && state !== 'Terminating:Wait' && state !== 'Terminating:Retained';
}

const unhealthy = 'an instance was taken out of service in response to a health check';

/**
 * Returns the steps to the desired capacity. Terminates unhealthy instances, launches missing ones in the zone with the
 * fewest, and terminates the oldest surplus ones in the zone with the most. Skips suspended processes unless the group
 * is being deleted.
 */
export function nextSteps(
  group: Group,
  members: readonly GroupMember[],
  habits: Habits = predictableHabits,
): NextSteps {
  if (group.deleting) {
    const left = members.filter((member) => !isTerminating(member));
    return { terminate: left.map(({ instanceId }) => ({ instanceId, cause: 'the group is deleted' })), launch: [] };
  }
  const terminates = !isSuspended(group, 'Terminate');
  const replaces = terminates && !isSuspended(group, 'ReplaceUnhealthy');
  const live = members.filter((member) => !isTerminating(member));
  const failing = replaces ? live.filter(({ health }) => health === 'Unhealthy') : [];
  const terminate = failing.map(({ instanceId }) => ({ instanceId, cause: unhealthy }));
  let kept = live.filter((member) => !failing.includes(member));
  while (terminates && kept.filter((member) => !isAhead(member)).length > group.desiredCapacity) {
    const zone = habits.breakTie(listFullestZones(group, kept));
    const oldest = kept.find((member) => member.zone === zone) ?? kept[0];
    if (oldest === undefined) break;
    terminate.push({ instanceId: oldest.instanceId, cause: `the desired capacity is ${group.desiredCapacity}` });
    kept = kept.filter((member) => member !== oldest);
  }
  const launch: string[] = [];
  while (!isSuspended(group, 'Launch') && kept.length + launch.length < group.desiredCapacity) {
    const zone = chooseLaunchZone(group, [...kept.map(({ zone }) => zone), ...launch], habits);
    if (zone === undefined) break;
    launch.push(zone);
  }
  return { terminate, launch };
}

/**
 * A rebalancing launches its instance before it terminates another one (Auto Scaling guide: Control which instances
 * terminate, Rebalancing activities). It waits for the state InService, and knows nothing of etcd.
 */
function isAhead({ rebalances, lifecycleState }: GroupMember): boolean {
  return rebalances === true && lifecycleState === 'Pending';
}

/**
 * Returns the zone in which a group at rest launches an instance to balance its zones; null if it launches none. The
 * instance may exceed the maximum size (the same section of the guide).
 */
export function zoneToFill(
  group: Group,
  all: readonly GroupMember[],
  habits: Habits = predictableHabits,
): string | null {
  if (group.deleting || isSuspended(group, 'AZRebalance') || isSuspended(group, 'Launch')) return null;
  const members = all.filter((member) => !isRetained(member));
  if (members.length !== group.desiredCapacity || members.length === 0) return null;
  if (members.some(({ lifecycleState }) => lifecycleState !== 'InService')) return null;
  const zones = members.map(({ zone }) => zone);
  const emptiest = chooseLaunchZone(group, zones, habits);
  const [fullest] = listFullestZones(group, members);
  if (emptiest === undefined || fullest === undefined) return null;
  return countIn(fullest, zones) - countIn(emptiest, zones) > 1 ? emptiest : null;
}

const countIn = (zone: string, used: readonly string[]): number => used.filter((other) => other === zone).length;

/**
 * Returns the emptiest zone that has capacity; undefined if none has.
 * @param used the zone of each instance
 */
function chooseLaunchZone(group: Group, used: readonly string[], habits: Habits): string | undefined {
  const zones = group.subnets.map(({ zone }) => zone).filter((zone) => !habits.zonesWithoutCapacity.includes(zone));
  const fewest = Math.min(...zones.map((zone) => countIn(zone, used)));
  return habits.breakTie(zones.filter((zone) => countIn(zone, used) === fewest));
}

function listFullestZones(group: Group, members: readonly GroupMember[]): readonly string[] {
  const zones = group.subnets.map(({ zone }) => zone);
  const used = members.map(({ zone }) => zone);
  const most = Math.max(...zones.map((zone) => countIn(zone, used)));
  return zones.filter((zone) => countIn(zone, used) === most);
}
