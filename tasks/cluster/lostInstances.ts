/** Tells the instances that an operation has lost from those that it has terminated itself. */

import { Fault } from '#model/reports/faults.ts';
import { fallBackTo } from '../../agent/host/errors.ts';
import { type GroupState, readGroups } from '../aws/group.ts';
import { listInstances } from '../aws/instances.ts';
import { readItem } from '../aws/record.ts';
import { withInstances } from '../lock/decide/lockRules.ts';
import { amendLock } from '../lock/lease.ts';
import type { LockHolder } from '../sharedTasks.ts';
import { describeLost, listDeparted, whyPlanIsStale } from './decide/fullStrength.ts';
import { areSwitchedOff, stayingIds, stayingInstances, switchedOffText } from './decide/groupInstances.ts';

/**
 * Returns the groups, and notes their instances in the lock. Every task that chooses or terminates a member reads them
 * here, so that no operation takes a successor for a member that it has prepared or added.
 * @throws Fault `InstanceLost` if the lock allows repairs, and the plan is stale; or as failIfSwitchedOff and renewLease
 */
export async function readPlannedGroups(holder: LockHolder): Promise<readonly GroupState[]> {
  const groups = await readGroups();
  failIfSwitchedOff(groups);
  await amendLock(holder, (lock) => {
    const stale = whyPlanIsStale(listDeparted(lock.instances ?? [], groups), groups);
    if (stale !== null && lock.allowsRepairs) throw new Fault('InstanceLost', stale);
    return withInstances(lock, stayingIds(groups));
  });
  return groups;
}

/** @throws Fault `ClusterSwitchedOff`: the instances that leave are not lost, and no operation launches others */
export function failIfSwitchedOff(groups: readonly GroupState[]): void {
  if (areSwitchedOff(groups)) throw new Fault('ClusterSwitchedOff', switchedOffText);
}

/**
 * Notes that the operation is about to terminate an instance, which is then no loss.
 * @throws Fault as renewLease
 */
export async function dismissInstance(holder: LockHolder, instanceId: string): Promise<void> {
  await amendLock(holder, ({ instances, ...lock }) => ({
    ...lock,
    ...(instances && { instances: instances.filter((id) => id !== instanceId) }),
  }));
}

/**
 * As dismissInstance, for a healthy member. It stays if EC2 has lost another one, which its group may not know yet.
 * @throws Fault `InstanceLost`
 */
export async function dismissMember(holder: LockHolder, instanceId: string): Promise<void> {
  const lock = await readItem('lock');
  if (lock?.allowsRepairs) await failIfLost((lock.instances ?? []).filter((id) => id !== instanceId));
  await dismissInstance(holder, instanceId);
}

/** A group notices these states of EC2 only at its next health check. */
const endedStates: readonly string[] = ['shutting-down', 'terminated', 'stopping', 'stopped'];

/**
 * Returns those of the instances that their groups replace, or will replace.
 * @throws Error if a region does not answer
 */
export async function readLost(
  instanceIds: readonly string[],
  groups: readonly GroupState[],
): Promise<readonly string[]> {
  const kept = await Promise.all(
    groups.map(async (group) => {
      const healthy = stayingInstances(group).filter(({ health }) => health.toLowerCase() !== 'unhealthy');
      const ids = healthy.map(({ instanceId }) => instanceId);
      if (ids.length === 0) return [];
      const described = await listInstances(group.region, { Filters: [{ Name: 'instance-id', Values: ids }] });
      const ended = described.filter(({ State }) => endedStates.includes(State?.Name ?? ''));
      return ids.filter((id) => ended.every(({ InstanceId }) => InstanceId !== id));
    }),
  );
  return instanceIds.filter((id) => !kept.flat().includes(id));
}

/** @throws Fault `InstanceLost` if one of the instances is known to be lost. A failed read throws nothing */
export async function failIfLost(instanceIds: readonly string[]): Promise<void> {
  const lost = await readGroups()
    .then((groups) => readLost(instanceIds, groups))
    .catch(fallBackTo([]));
  if (lost.length > 0) throw new Fault('InstanceLost', describeLost(lost), { member: lost[0] });
}

/**
 * Returns the answer of an instance. States retry an unreachable instance for minutes, since it may still be booting.
 * @throws Fault `InstanceLost` in place of the command's own error, so that they do not wait for a lost one
 */
export function unlessLost<Answer>(instanceId: string, command: Promise<Answer>): Promise<Answer> {
  return command.catch(async (error: unknown) => {
    await failIfLost([instanceId]);
    throw error;
  });
}
