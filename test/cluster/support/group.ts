/** Changes the members' Auto Scaling group, and waits until the cluster has followed. */

import {
  AutoScalingClient,
  type AutoScalingGroup,
  DescribeAutoScalingGroupsCommand,
  TerminateInstanceInAutoScalingGroupCommand,
  UpdateAutoScalingGroupCommand,
} from '@aws-sdk/client-auto-scaling';
import { EC2Client, RebootInstancesCommand } from '@aws-sdk/client-ec2';
import type { Description } from '../../../agent/protocol.ts';
import { eventually, sdkOptions, statusOf, type TestCluster, within } from './cluster.ts';
import { hangEtcd } from './instanceFaults.ts';

export type Member = Awaited<ReturnType<TestCluster['members']>>[number];

interface GroupBounds {
  readonly MinSize?: number;
  readonly MaxSize?: number;
  readonly DesiredCapacity?: number;
}

/** Calls the Auto Scaling API as the operator. */
export async function withGroup<T>(
  { localAws, outputs }: TestCluster,
  call: (client: AutoScalingClient, AutoScalingGroupName: string) => Promise<T>,
): Promise<T> {
  const client = new AutoScalingClient(sdkOptions(localAws));
  return call(client, outputs.GroupName ?? '').finally(() => client.destroy());
}

export async function describeGroup(cluster: TestCluster): Promise<AutoScalingGroup> {
  const { AutoScalingGroups: [group] = [] } = await withGroup(cluster, (client, name) =>
    client.send(new DescribeAutoScalingGroupsCommand({ AutoScalingGroupNames: [name] })),
  );
  if (group === undefined) throw new Error(`the group ${cluster.outputs.GroupName} does not exist`);
  return group;
}

/** Returns the capacity, the suspended processes and the ids of the instances that are not terminating, sorted. */
export async function groupOf(cluster: TestCluster) {
  const { DesiredCapacity, SuspendedProcesses = [], Instances = [] } = await describeGroup(cluster);
  return {
    desired: DesiredCapacity,
    suspended: SuspendedProcesses.map(({ ProcessName }) => ProcessName ?? '').sort(),
    instances: Instances.filter(({ LifecycleState }) => !LifecycleState?.startsWith('Terminating'))
      .map(({ InstanceId }) => InstanceId ?? '')
      .sort(),
  };
}

/**
 * Returns the members of all regions that their group does not terminate. An operation ends once a replaced member is
 * removed, and its instance may then still wait for the lifecycle hook.
 */
export async function stayingMembers(cluster: TestCluster): Promise<readonly Member[]> {
  const terminating = cluster.localAws
    .regions()
    .flatMap(({ services }) => services.ec2.instances())
    .filter(({ targetLifecycleState }) => targetLifecycleState === 'Terminated')
    .map(({ instanceId }) => instanceId);
  return (await cluster.members()).filter(({ instanceId }) => !terminating.includes(instanceId));
}

export async function updateGroup(cluster: TestCluster, bounds: GroupBounds): Promise<void> {
  await withGroup(cluster, (client, AutoScalingGroupName) =>
    client.send(new UpdateAutoScalingGroupCommand({ AutoScalingGroupName, ...bounds })),
  );
}

/** Terminates instances through the group, which runs the lifecycle hook and launches a replacement at once. */
export async function terminate(cluster: TestCluster, ...instanceIds: readonly string[]): Promise<void> {
  const command = (InstanceId: string) =>
    new TerminateInstanceInAutoScalingGroupCommand({ InstanceId, ShouldDecrementDesiredCapacity: false });
  await withGroup(cluster, (client) => Promise.all(instanceIds.map((id) => client.send(command(id)))));
}

export async function rebootInstance({ localAws }: TestCluster, instanceId: string): Promise<void> {
  const client = new EC2Client(sdkOptions(localAws));
  await client.send(new RebootInstancesCommand({ InstanceIds: [instanceId] })).finally(() => client.destroy());
}

/** Waits until EC2 has terminated the instance. */
export function gone({ localAws }: TestCluster, instanceId: string, withinMs = 60_000): Promise<unknown> {
  return within(withinMs, `${instanceId} is terminated`, async () =>
    (await localAws.instances()).every((one) => one.instanceId !== instanceId),
  );
}

/** Terminates an instance through the group and waits until it is gone. */
export async function replace(cluster: TestCluster, instanceId: string): Promise<void> {
  await terminate(cluster, instanceId);
  await gone(cluster, instanceId);
}

/** Returns the leader, followed by the other members. */
export function leaderFirst(members: readonly Member[]): [Member, Member, Member, ...Member[]] {
  const leader = members.find(({ status }) => status?.member?.isLeader);
  if (leader === undefined) throw new Error('there is no leader');
  return [leader, ...members.filter((member) => member !== leader)] as [Member, Member, Member];
}

/** Waits until the instance is a healthy member with another member id than before. */
export function rejoined({ instanceId, address, status: before }: Member): Promise<Description> {
  return within(120_000, `${instanceId} is healthy under another member id`, async () => {
    const status = await statusOf(address);
    return status?.health.verdict === 'healthy' && status.member?.id !== before?.member?.id ? status : null;
  });
}

/**
 * Waits until the group has exactly `size` instances in service, and each is a healthy voter that lists exactly these
 * members.
 * @param foreign names of members that are not instances of the group
 */
export function settled(
  cluster: TestCluster,
  size: number,
  withinMs = 90_000,
  foreign: readonly string[] = [],
): Promise<readonly Member[]> {
  return within(withinMs, `${size} members that agree`, () => agreed(cluster, size, foreign));
}

/** @throws Error with the first difference */
async function agreed(cluster: TestCluster, size: number, foreign: readonly string[]): Promise<readonly Member[]> {
  const { Instances = [] } = await describeGroup(cluster);
  const states = Instances.map(({ InstanceId, LifecycleState }) => `${InstanceId} ${LifecycleState}`);
  if (states.length !== size || states.some((state) => !state.endsWith(' InService')))
    throw new Error(`the group has ${states}`);
  const members = await cluster.members();
  const names = members.map(({ instanceId }) => instanceId).sort();
  if (names.length !== size) throw new Error(`EC2 has ${names}`);
  const wanted = [...names, ...foreign].sort().join();
  for (const { instanceId, status } of members) {
    const { health, member, phase, reason } = status ?? {};
    if (health?.verdict !== 'healthy')
      throw new Error(`${instanceId} is ${phase} (${reason}): ${health?.verdict} ${health?.reasons}`);
    const listed = member?.members.map(({ name, isLearner }) => `${name}${isLearner ? ' learner' : ''}`).sort();
    if (listed?.join() !== wanted) throw new Error(`${instanceId} lists ${listed}, expected are ${wanted}`);
  }
  return members;
}

/** Returns the zones of the instances that are not terminating, each once. */
export async function listUsedZones(cluster: TestCluster): Promise<readonly (string | undefined)[]> {
  return [...new Set((await stayingMembers(cluster)).map(({ status }) => status?.zone))];
}

/** Freezes the leader until a member for which this holds is elected. That also works before etcd 3.3. */
export async function electLeader(cluster: TestCluster, isWanted: (status: Description) => boolean): Promise<void> {
  for (;;) {
    const [{ status }, ...others] = await eventually('a leader', async () => leaderFirst(await settled(cluster, 3)));
    if (status?.etcd.pid == null) continue;
    if (isWanted(status)) return;
    const frozen = hangEtcd(status.etcd.pid);
    await eventually('another leader', async () =>
      (await Promise.all(others.map(({ address }) => statusOf(address)))).some((one) => one?.member?.isLeader),
    ).finally(() => frozen.end());
  }
}
