/** State of an Auto Scaling group. Pure. */

import type { Finding } from '#model/reports/findings.ts';
import { toRun } from '#model/reports/wayOut.ts';
import { isKept } from '#model/rules/deadHosts.ts';
import type { GroupInstance, GroupState } from '../../aws/group.ts';

/** Returns the instances of all regions that are not terminating. */
export function listStayingInAllGroups(groups: readonly Pick<GroupState, 'instances'>[]): readonly GroupInstance[] {
  return groups.flatMap(stayingInstances);
}

/** Returns the instances that are not terminating. The desired capacity does not include terminating ones. */
export function stayingInstances({ instances }: Pick<GroupState, 'instances'>): readonly GroupInstance[] {
  return instances.filter(({ lifecycleState }) => !lifecycleState.startsWith('Terminat'));
}

/** Returns the ids of the instances that are not terminating. */
export function stayingIds(groups: readonly Pick<GroupState, 'instances'>[]): readonly string[] {
  return listStayingInAllGroups(groups).map(({ instanceId }) => instanceId);
}

/** Returns whether an instance waits in its lifecycle hook, or is kept after it. */
export function isHeld(instance: Pick<GroupInstance, 'lifecycleState'>): boolean {
  return instance.lifecycleState === 'Terminating:Wait' || isKept(instance);
}

/** Returns whether an instance is held, or its hook is still to begin. A load balancer drains it before that. */
export function isLeaving(instance: Pick<GroupInstance, 'lifecycleState'>): boolean {
  return instance.lifecycleState === 'Terminating' || isHeld(instance);
}

/** Returns the ids of the instances that leave. Their members vote until the quorum can spare them. */
export function listLeavingIds(groups: readonly Pick<GroupState, 'instances'>[]): readonly string[] {
  const all = groups.flatMap(({ instances }) => instances);
  return all.filter(isLeaving).map(({ instanceId }) => instanceId);
}

/**
 * Returns the nearest capacity within the group's bounds. A deployment may have changed them since the capacity was
 * recorded.
 */
export function clampCapacity({ minSize, maxSize }: GroupState, capacity: number): number {
  return Math.min(Math.max(capacity, minSize), maxSize);
}

/** Returns whether no region wants members. They then leave in order, and the last one stores the data. */
export function areSwitchedOff(groups: readonly Pick<GroupState, 'desiredCapacity'>[]): boolean {
  return groups.length > 0 && groups.every(({ desiredCapacity }) => desiredCapacity === 0);
}

export const switchedOffText =
  'the cluster is scaled to zero: raise the desired capacity of its Auto Scaling group, and then resume the operation or start it again';

/** Returns the command that sets the desired capacity of a group. */
export function buildCapacityCommand(name: string, region: string, capacity: number | string): readonly string[] {
  const group = ['--region', region, '--auto-scaling-group-name', name];
  return ['aws', 'autoscaling', 'update-auto-scaling-group', ...group, '--desired-capacity', String(capacity)];
}

export function switchOffProblems(groups: readonly GroupState[]): readonly Finding[] {
  if (!areSwitchedOff(groups)) return [];
  const ways = groups.map(({ name, region }) =>
    toRun(`scale up the cluster in ${region}`, ...buildCapacityCommand(name, region, 'MEMBERS')),
  );
  return [{ text: `${switchedOffText} (docs/runbook.md#cluster-dormant)`, ways }];
}

export function describeWithoutInstance(member: string): Finding {
  return { text: `the member ${member} has no instance in the Auto Scaling group`, member };
}

/** Returns the groups that do not have their desired number of instances. */
export function capacityProblems(groups: readonly GroupState[]): readonly string[] {
  return groups.flatMap((group) => {
    const { name, region, desiredCapacity } = group;
    const there = stayingInstances(group).length;
    return there === desiredCapacity
      ? []
      : [`${name} in ${region} has ${there} instances, but its desired capacity is ${desiredCapacity}`];
  });
}

/** Returns the instances that are not healthy and in service for their group. */
export function instanceProblems(instances: readonly GroupInstance[]): readonly Finding[] {
  return instances
    .filter(({ lifecycleState, health }) => lifecycleState !== 'InService' || health.toLowerCase() !== 'healthy')
    .map(({ instanceId: member, lifecycleState, health }) => ({
      text: `${member} is ${lifecycleState}, ${health} in the Auto Scaling group`,
      member,
    }));
}
