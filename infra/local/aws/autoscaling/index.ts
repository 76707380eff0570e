/**
 * Auto Scaling: groups that launch and terminate instances to keep their desired capacity.
 *
 * Not supported: scaling policies, notifications of lifecycle hooks, launch hooks, instance refreshes, standby, warm
 * pools, instance maintenance policies, mixed instances, grace periods, zone rebalancing.
 *
 * TerminateInstanceInAutoScalingGroup works while the process Terminate is suspended, because that only suspends
 * terminations by the group.
 */
import { randomUUID } from 'node:crypto';
import { AwsError, type LocalContext, type Service } from '../wire/service.ts';
import { type AutoScalingOptions, createCapacity } from './capacity.ts';
import type { Group } from './group.ts';
import { hookOperations } from './hookOperations.ts';
import { type HookInput, hookFrom } from './hooks.ts';
import { autoScalingOperations } from './operations.ts';
import { processOperations } from './processes.ts';

export interface AutoScaling extends Service {
  createGroup(group: Omit<Group, 'arn' | 'deleting'>): Group;
  /** Resolves once the group has reached its size. Returns the error if it cannot, otherwise null. */
  stable(name: string): Promise<string | null>;
  updateGroup(name: string, changes: Partial<Group>): Group;
  /** Terminates the instances through the lifecycle hooks, then deletes the group. */
  deleteGroup(name: string): Promise<void>;
  /** Creates or replaces a hook. Throws AwsError if a value is not allowed. */
  putHook(group: string, input: HookInput): void;
  /** Returns null if there is no such group. */
  group(name: string): Group | null;
  /** Returns the name of the instance's group, or null. */
  groupOf(instanceId: string): string | null;
  start(): void;
  /** Stops launches and terminations. The instances keep running. */
  stop(): Promise<void>;
}

export function createAutoScaling(context: LocalContext, options: AutoScalingOptions): AutoScaling {
  const capacity = createCapacity(context, options);
  const { groups, find, reconcile } = capacity;
  return {
    name: 'autoscaling',
    operations: {
      ...autoScalingOperations(capacity),
      ...hookOperations(capacity),
      ...processOperations(capacity),
    },
    group: (name) => groups.get(name),
    groupOf: (instanceId) => capacity.members.get(instanceId)?.group ?? null,
    start: capacity.start,
    stop: capacity.stop,
    createGroup(given) {
      if (groups.get(given.name) !== null)
        throw new AwsError('AlreadyExists', `AutoScalingGroup by this name already exists: ${given.name}`);
      const arn = `arn:aws:autoscaling:${context.region}:${context.account}:autoScalingGroup:${randomUUID()}:autoScalingGroupName/${given.name}`;
      const group: Group = { ...given, arn, deleting: false };
      groups.put(group.name, group);
      void reconcile();
      return group;
    },
    stable: capacity.stable,
    updateGroup(name, changes) {
      const group = { ...find(name), ...changes };
      groups.put(name, group);
      void reconcile();
      return group;
    },
    deleteGroup(name) {
      groups.put(name, { ...find(name), deleting: true });
      return capacity.deleted(name);
    },
    putHook(group, input) {
      const hook = hookFrom(input, group);
      capacity.lifecycle.hooks.put(`${group}/${hook.name}`, hook);
    },
  };
}
