/**
 * Reports instances that are stopped, dead, unhealthy, on standby or detached, for `status` and the page. It is a
 * problem if the instance has a member, and otherwise a warning. Pure.
 */

import type { Finding } from '#model/reports/findings.ts';
import type { Problem } from '#model/reports/problems.ts';
import { toRun, type WayOut } from '#model/reports/wayOut.ts';
import type { Assessment } from '#model/rules/assessment.ts';
import { deadHostAfterMs, isKept } from '#model/rules/deadHosts.ts';
import { regionOfZone } from '#model/rules/regions.ts';
import { isStopped, lacksLeader, listCurrentMembers } from '../../../../tasks/cluster/decide/clusterPicture.ts';
import { isLeaving } from '../../../../tasks/cluster/decide/groupInstances.ts';
import { selectMembers } from '../../../../tasks/cluster/decide/instanceFacts.ts';
import { type GroupFacts, type InstanceFacts, type StatusFacts, toWarning, type Warning } from '../facts.ts';

export type HostFacts = Pick<StatusFacts, 'at' | 'group'>;
type Instances = readonly InstanceFacts[];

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
      ? describeNeeded(members, assessment).map((found): Problem => ({ ...found, heading: 'quorum-needs-instances' }))
      : members.flatMap((one): Problem[] => {
          const found = describeDown(one, group);
          return found === null ? [] : [{ ...found, member: one.instanceId, heading: 'instance-down' }];
        });
  return [...down, ...findOutsideMembers(members, group)];
}

/** Describes the instances that are down while no member is known to serve. */
function describeNeeded(members: Instances, { couldBeQuorum, judgeRecovery }: Assessment): readonly Finding[] {
  const stopped = members.filter(isStopped);
  const silent = members.filter(isSilentInHook);
  const lost = members.filter(isShuttingDown);
  const findings = stopped.length === 0 ? [] : [describeStopped(stopped, 'no member is known to serve')];
  // Otherwise Systems Manager may have failed during an ordinary replacement.
  const lacksQuorum =
    !couldBeQuorum(({ id }) => [...stopped, ...silent, ...lost].every(({ instanceId }) => instanceId !== id)) ||
    members.some(({ agent }) => agent !== null && lacksLeader(agent));
  if (silent.length > 0 && (lacksQuorum || silent.some(isKept))) findings.push(describeSilent(silent));
  if (lost.length > 0 && judgeRecovery() === 'required')
    findings.push({
      text: `EC2 is terminating ${joinIds(lost)}, which cannot be undone. Wait until they are terminated`,
    });
  return findings;
}

/** Describes the instances that may have later writes than the stored data of a cluster without members. */
export function findUncheckedInstances(
  { instances }: GroupFacts,
  unchecked: readonly string[] = [],
): readonly Problem[] {
  const kept = instances.filter(({ instanceId }) => unchecked.includes(instanceId));
  const [stopped, silent] = [kept.filter(isStopped), kept.filter(isSilentInHook)];
  return [
    ...(stopped.length === 0 ? [] : [describeStopped(stopped, 'the final backup may lack the last writes')]),
    ...(silent.length === 0 ? [] : [describeSilent(silent)]),
  ].map((found) => ({ ...found, heading: 'quorum-needs-instances' }));
}

function describeStopped(stopped: Instances, consequence: string): Finding {
  const what = `${joinIds(stopped)} ${stopped.length === 1 ? 'is' : 'are'} stopped`;
  return { text: `${what}, and ${consequence}. The data volumes are kept`, ways: listStarts('start', stopped) };
}

function describeSilent(silent: Instances): Finding {
  const starts = listStarts('then start', silent).map((way) => ({
    ...way,
    remark: 'EC2 refuses that until the state is stopped',
  }));
  return {
    text: `no agent answers on ${joinIds(silent)}, and Auto Scaling keeps the data volumes. If clients fail too, and the instances are not booting, stop and start them, which moves them to other hosts`,
    ways: [...listEc2Ways('stop', silent, 'stop-instances', '--force'), ...starts],
  };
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
function describeDown(instance: InstanceFacts, group: GroupFacts): Finding | null {
  const { instanceId } = instance;
  const repair = `Wait: the agents remove its member once that has not responded for ${deadHostAfterMs / 1000} s, and a new instance joins`;
  if (isShuttingDown(instance)) return { text: `${instanceId} is shutting down. ${repair}` };
  if (isSilentInHook(instance))
    return {
      text: `the agent of ${instanceId} does not answer, and Auto Scaling is terminating the instance. ${repair}`,
    };
  if (!isStopped(instance)) return null;
  const obstacle = whyNotReplaced(instance, group);
  if (obstacle === null) return { text: `${instanceId} is stopped, so Auto Scaling replaces it. ${repair}` };
  return {
    text: `${instanceId} is stopped, and is not replaced while ${obstacle}`,
    ways: listStarts('start', [instance]),
  };
}

/** Advises on one instance at a time: its return raises the desired capacity, and the group has room for one more. */
function findOutsideMembers(members: Instances, { name, desired }: GroupFacts): readonly Problem[] {
  const outside = members.filter((one) => isOutsideGroup(one) && !isShuttingDown(one) && one.state !== 'terminated');
  const [first] = outside;
  if (first === undefined) return [];
  const { instanceId, lifecycleState, zone } = first;
  const toCall = (goal: string, ...words: string[]) =>
    toRun(goal, 'aws', 'autoscaling', ...words, '--region', regionOfZone(zone) ?? '');
  const action = lifecycleState.includes('Standby') ? 'exit-standby' : 'attach-instances';
  const ways = [
    toCall(
      `return ${instanceId} to the Auto Scaling group`,
      action,
      '--auto-scaling-group-name',
      name,
      '--instance-ids',
      instanceId,
    ),
  ];
  if (desired >= members.filter((one) => !isTerminating(one)).length)
    ways.push(
      toCall(
        `remove the surplus instance, once ${instanceId} is in service`,
        'terminate-instance-in-auto-scaling-group',
        '--instance-id',
        instanceId,
        '--should-decrement-desired-capacity',
      ),
    );
  const places = outside.map((one) => `${one.instanceId} is ${describePlace(one)}`).join(', ');
  const advice = outside.length > 1 ? '. Return one instance at a time, and check the status after each' : '';
  const text = `${places}: such an instance stays a member, but Auto Scaling no longer replaces it${advice}`;
  return [{ text, heading: 'instance-outside-group', ways }];
}

export function warnOfHosts({ group }: HostFacts): readonly Warning[] {
  const members = selectMembers(group.instances);
  return group.instances
    .filter(({ isTerminated }) => !isTerminated)
    .flatMap((one) => {
      const text = members.includes(one) ? describeMarked(one, group) : describeWithoutMember(one, group);
      return text === null ? [] : [toWarning('unused-instance', { text, member: one.instanceId })];
    });
}

function describeMarked(instance: InstanceFacts, group: GroupFacts): string | null {
  if (!instance.isUnhealthy || describeDown(instance, group) !== null) return null;
  const obstacle = whyNotReplaced(instance, group);
  const outcome =
    obstacle === null ? 'is replaced as soon as its member can leave safely' : `is not replaced while ${obstacle}`;
  return `${instance.instanceId} is marked as unhealthy in its Auto Scaling group, and ${outcome}`;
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
  return lifecycleState.includes('Standby') ? 'on standby' : 'detached from its Auto Scaling group';
}

function joinIds(instances: Instances): string {
  return instances.map(({ instanceId }) => instanceId).join(', ');
}

const listStarts = (verb: string, instances: Instances) => listEc2Ways(verb, instances, 'start-instances');

/** Returns one command for each region. */
function listEc2Ways(verb: string, instances: Instances, ...action: readonly string[]): readonly WayOut[] {
  return [...Map.groupBy(instances, ({ zone }) => regionOfZone(zone) ?? '')].map(([region, there]) => {
    const ids = there.map(({ instanceId }) => instanceId);
    return toRun(`${verb} ${joinIds(there)}`, 'aws', 'ec2', ...action, '--instance-ids', ...ids, '--region', region);
  });
}
