/**
 * Reports instances that are stopped, dead, unhealthy, on standby or detached, for `status` and the page. It is a
 * problem if the instance has a member, and otherwise a warning. Pure.
 */

import type { Problem } from '#model/reports/problems.ts';
import type { Assessment } from '#model/rules/assessment.ts';
import { deadHostAfterMs, isKept } from '#model/rules/deadHosts.ts';
import { regionOfZone } from '#model/rules/regions.ts';
import { isStopped, lacksLeader, listCurrentMembers } from '../../../../tasks/cluster/decide/clusterPicture.ts';
import { isLeaving } from '../../../../tasks/cluster/decide/groupInstances.ts';
import { selectMembers } from '../../../../tasks/cluster/decide/instanceFacts.ts';
import type { GroupFacts, InstanceFacts, StatusFacts, Warning } from '../facts.ts';

export type HostFacts = Pick<StatusFacts, 'at' | 'group'>;
type Instances = readonly InstanceFacts[];

const hostActionsPage = 'docs/maintenance.md#actions-in-the-ec2-console';

export function isOutsideGroup({ lifecycleState }: Pick<InstanceFacts, 'lifecycleState'>): boolean {
  return /Standby|Detach/.test(lifecycleState);
}

const isTerminating = ({ lifecycleState }: InstanceFacts): boolean => lifecycleState.startsWith('Terminat');
const isShuttingDown = ({ state }: InstanceFacts): boolean => state === 'shutting-down';
const isSilentInHook = (instance: InstanceFacts): boolean =>
  instance.agent === null && isLeaving(instance) && instance.state === 'running';

/** Returns the most urgent problem first. */
export function findHostProblems({ group }: HostFacts, assessment: Assessment): readonly Problem[] {
  const members = selectMembers(group.instances);
  const down =
    listCurrentMembers(group.instances) === null
      ? describeNeeded(members, assessment).map((text): Problem => ({ text, heading: 'quorum-needs-instances' }))
      : members
          .flatMap((one) => describeDown(one, group) ?? [])
          .map((text): Problem => ({ text, heading: 'instance-down' }));
  return [...down, ...findOutsideMembers(members, group)];
}

/** Describes the instances that are down while no member is known to serve. */
function describeNeeded(members: Instances, { couldBeQuorum, judgeRecovery }: Assessment): readonly string[] {
  const stopped = members.filter(isStopped);
  const silent = members.filter(isSilentInHook);
  const lost = members.filter(isShuttingDown);
  const texts = stopped.length === 0 ? [] : [describeStopped(stopped, 'no member is known to serve')];
  // Otherwise Systems Manager may have failed during an ordinary replacement.
  const lacksQuorum =
    !couldBeQuorum(({ id }) => [...stopped, ...silent, ...lost].every(({ instanceId }) => instanceId !== id)) ||
    members.some(({ agent }) => agent !== null && lacksLeader(agent));
  if (silent.length > 0 && (lacksQuorum || silent.some(isKept))) texts.push(describeSilent(silent));
  if (lost.length > 0 && judgeRecovery() === 'required')
    texts.push(`EC2 is terminating ${joinIds(lost)}, which cannot be undone. Wait until they are terminated`);
  return texts;
}

/** Describes the instances that may have later writes than the stored data of a cluster without members. */
export function findUncheckedInstances(
  { instances }: GroupFacts,
  unchecked: readonly string[] = [],
): readonly Problem[] {
  const kept = instances.filter(({ instanceId }) => unchecked.includes(instanceId));
  const [stopped, silent] = [kept.filter(isStopped), kept.filter(isSilentInHook)];
  return [
    ...(stopped.length === 0 ? [] : [describeStopped(stopped, 'the stored data may lack the last writes')]),
    ...(silent.length === 0 ? [] : [describeSilent(silent)]),
  ].map((text) => ({ text, heading: 'quorum-needs-instances' }));
}

function describeStopped(stopped: Instances, consequence: string): string {
  const what = `${joinIds(stopped)} ${stopped.length === 1 ? 'is' : 'are'} stopped`;
  return `${what}, and ${consequence}. The data volumes are kept: run ${formatEc2Commands('start-instances', stopped)}`;
}

function describeSilent(silent: Instances): string {
  return `no agent answers on ${joinIds(silent)}, and Auto Scaling keeps the data volumes. If clients fail too, and the instances are not booting, move them to other hosts: run ${formatEc2Commands('stop-instances --force', silent)}, and then start them`;
}

/** Returns why the group keeps an instance that fails its health check; null if it replaces it. */
function whyNotReplaced(instance: InstanceFacts, { suspended }: GroupFacts): string | null {
  if (isTerminating(instance)) return null;
  if (isOutsideGroup(instance)) return `it is ${describePlace(instance)}`;
  const needed = ['ReplaceUnhealthy', 'Terminate', ...(instance.isUnhealthy ? [] : ['HealthCheck'])];
  const blocking = suspended.find(({ process }) => needed.includes(process));
  return blocking === undefined ? null : `the process ${blocking.process} is suspended`;
}

/** Describes a member's instance while the others serve; null unless it is down. */
function describeDown(instance: InstanceFacts, group: GroupFacts): string | null {
  const { instanceId } = instance;
  const repair = `Wait: the agents remove its member once that has been silent for ${deadHostAfterMs / 1000} s, and a new instance joins`;
  if (isShuttingDown(instance)) return `${instanceId} is shutting down. ${repair}`;
  if (isSilentInHook(instance))
    return `the agent of ${instanceId} does not answer, and Auto Scaling is terminating the instance. ${repair}`;
  if (!isStopped(instance)) return null;
  const obstacle = whyNotReplaced(instance, group);
  if (obstacle === null) return `${instanceId} is stopped, so Auto Scaling replaces it. ${repair}`;
  return `${instanceId} is stopped, and is not replaced while ${obstacle}: run ${formatEc2Commands('start-instances', [instance])}`;
}

/** Advises on one instance at a time: its return raises the desired capacity, and the group has room for one more. */
function findOutsideMembers(members: Instances, { name, desired }: GroupFacts): readonly Problem[] {
  const outside = members.filter((one) => isOutsideGroup(one) && !isShuttingDown(one) && one.state !== 'terminated');
  const [first] = outside;
  if (first === undefined) return [];
  const { instanceId, lifecycleState, zone } = first;
  const format = (words: string): string => `'aws autoscaling ${words} --region ${regionOfZone(zone)}'`;
  const action = lifecycleState.includes('Standby') ? 'exit-standby' : 'attach-instances';
  const sentences = [
    `${outside.map((one) => `${one.instanceId} is ${describePlace(one)}`).join(', ')}: such an instance stays a member, but Auto Scaling no longer replaces it`,
    `Run ${format(`${action} --auto-scaling-group-name ${name} --instance-ids ${instanceId}`)}`,
  ];
  if (desired >= members.filter((one) => !isTerminating(one)).length)
    sentences.push(
      `The group then has one instance too many: once it is in service, run ${format(`terminate-instance-in-auto-scaling-group --instance-id ${instanceId} --should-decrement-desired-capacity`)}`,
    );
  if (outside.length > 1) sentences.push('Then check the status for the next one');
  return [{ text: sentences.join('. '), heading: 'instance-outside-group' }];
}

export function warnOfHosts({ group }: HostFacts): readonly Warning[] {
  const members = selectMembers(group.instances);
  return group.instances
    .filter(({ isTerminated }) => !isTerminated)
    .flatMap((one) => (members.includes(one) ? describeMarked(one, group) : describeWithoutMember(one, group)) ?? [])
    .map((text) => ({ text, page: hostActionsPage }));
}

function describeMarked(instance: InstanceFacts, group: GroupFacts): string | null {
  if (!instance.isUnhealthy || describeDown(instance, group) !== null) return null;
  const obstacle = whyNotReplaced(instance, group);
  const outcome =
    obstacle === null ? 'is replaced as soon as its member can leave safely' : `is not replaced while ${obstacle}`;
  return `${instance.instanceId} is marked as unhealthy in its group, and ${outcome}`;
}

function describeWithoutMember(instance: InstanceFacts, group: GroupFacts): string | null {
  const { instanceId, state, isUnhealthy } = instance;
  if (isOutsideGroup(instance))
    return `${instanceId} is ${describePlace(instance)}, and has no member: you can terminate it`;
  if (isKept(instance)) return `${instanceId} is kept, and has no member. The leader's agent releases it`;
  if (!isStopped(instance) && !isUnhealthy) return null;
  const obstacle = whyNotReplaced(instance, group);
  const outcome = obstacle === null ? 'terminates it' : `keeps it while ${obstacle}`;
  return `${instanceId} is ${isStopped(instance) ? state : 'marked as unhealthy'}, and has no member. Auto Scaling ${outcome}`;
}

function describePlace({ lifecycleState }: InstanceFacts): string {
  return lifecycleState.includes('Standby') ? 'on standby' : 'detached from its group';
}

function joinIds(instances: Instances, separator = ', '): string {
  return instances.map(({ instanceId }) => instanceId).join(separator);
}

/** Returns one command for each region. */
function formatEc2Commands(action: string, instances: Instances): string {
  const regions = [...new Set(instances.map(({ zone }) => regionOfZone(zone)))];
  const commands = regions.map((region) => {
    const there = instances.filter(({ zone }) => regionOfZone(zone) === region);
    return `'aws ec2 ${action} --instance-ids ${joinIds(there, ' ')} --region ${region}'`;
  });
  return commands.join(' and ');
}
