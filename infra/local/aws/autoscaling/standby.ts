/**
 * The operations that take a running instance out of service, and put it back: standby and detach (Auto Scaling guide:
 * Temporarily remove instances; Detach or attach instances; Considerations for suspending processes).
 */
import type { Ec2 } from '../ec2/index.ts';
import type { Instance } from '../ec2/instance.ts';
import { AwsError, type Service } from '../wire/service.ts';
import { activityToApi } from './api.ts';
import type { Capacity } from './capacity.ts';
import { type Group, type GroupMember, isSuspended, type LifecycleState } from './group.ts';

interface Input {
  readonly AutoScalingGroupName: string;
  readonly InstanceIds?: readonly string[];
  readonly ShouldDecrementDesiredCapacity?: boolean;
}

const groupTag = 'aws:autoscaling:groupName';

/** Each operation checks the whole request before it changes an instance. */
export function standbyOperations(capacity: Capacity, ec2: Ec2): Service['operations'] {
  const { members, lifecycle } = capacity;

  function selectMembers(group: Group, input: Input, ...states: readonly LifecycleState[]): readonly GroupMember[] {
    return [...new Set(input.InstanceIds)].map((instanceId) => {
      const member = members.get(instanceId);
      if (member?.group !== group.name)
        throw invalid(`The instance ${instanceId} is not part of Auto Scaling group ${group.name}.`);
      if (!states.includes(member.lifecycleState))
        throw invalid(`The instance ${instanceId} is not in ${states.join(' or ')}.`);
      return member;
    });
  }

  const findInstance = (id: string): Instance | undefined => ec2.instances().find((one) => one.instanceId === id);

  function findAttachable(group: Group, instanceId: string): Instance {
    const instance = findInstance(instanceId);
    if (instance?.state !== 'running') throw invalid(`The instance ${instanceId} is not in the state 'running'.`);
    if (members.get(instanceId) !== null) throw invalid(`The instance ${instanceId} is already part of a group.`);
    if (!group.subnets.some(({ zone }) => zone === instance.zone))
      throw invalid(`The instance ${instanceId} is not in an Availability Zone of ${group.name}.`);
    return instance;
  }

  function raiseCapacity(group: Group, count: number): void {
    if (isSuspended(group, 'Launch'))
      throw invalid(`No instance can be put in service while the process Launch of ${group.name} is suspended.`);
    capacity.setCapacity(group.name, group.desiredCapacity + count);
  }

  /** Without a decrement, the group launches successors. */
  function lowerCapacity(group: Group, input: Input, leaving: readonly GroupMember[]): void {
    const inService = leaving.filter(({ lifecycleState }) => lifecycleState === 'InService').length;
    capacity.setCapacity(group.name, group.desiredCapacity - (input.ShouldDecrementDesiredCapacity ? inService : 0));
  }

  const onGroup = (change: (group: Group, input: Input) => object | undefined) => (input: Input) =>
    capacity.atomically(() => change(capacity.find(input.AutoScalingGroupName), input));

  return {
    EnterStandby: onGroup((group, input) => {
      const chosen = selectMembers(group, input, 'InService');
      lowerCapacity(group, input, chosen);
      for (const member of chosen) {
        members.put(member.instanceId, { ...member, lifecycleState: 'Standby' });
        ec2.announce(member.instanceId, { targetLifecycleState: 'Standby' });
      }
      return { Activities: chosen.map((one) => activityToApi(one, 'Moving EC2 instance to Standby')) };
    }),
    ExitStandby: onGroup((group, input) => {
      const chosen = selectMembers(group, input, 'Standby');
      raiseCapacity(group, chosen.length);
      for (const member of chosen) lifecycle.launched(member);
      return { Activities: chosen.map((one) => activityToApi(one, 'Moving EC2 instance out of Standby')) };
    }),
    DetachInstances: onGroup((group, input) => {
      const chosen = selectMembers(group, input, 'InService', 'Standby');
      lowerCapacity(group, input, chosen);
      for (const { instanceId } of chosen) {
        // The other tags stay (Auto Scaling guide: Tagging lifecycle).
        const { [groupTag]: _, ...tags } = findInstance(instanceId)?.tags ?? {};
        members.delete(instanceId);
        ec2.announce(instanceId, { targetLifecycleState: 'Detached', tags });
      }
      return { Activities: chosen.map((one) => activityToApi(one, 'Detaching EC2 instance')) };
    }),
    AttachInstances: onGroup((group, input) => {
      const chosen = [...new Set(input.InstanceIds)].map((instanceId) => findAttachable(group, instanceId));
      raiseCapacity(group, chosen.length);
      const { name, launchTemplate } = group;
      for (const { instanceId, zone, instanceType, tags } of chosen) {
        ec2.announce(instanceId, { tags: { ...tags, ...group.tags, [groupTag]: name } });
        const member = { instanceId, group: name, zone, instanceType, launchTemplate };
        lifecycle.launched({ ...member, lifecycleState: 'Pending', health: 'Healthy' });
      }
      return undefined;
    }),
  };
}

function invalid(message: string): AwsError {
  return new AwsError('ValidationError', message);
}
