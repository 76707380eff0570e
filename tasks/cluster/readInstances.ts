/**
 * Reads the instances of a cluster from Auto Scaling, EC2 and their agents, for halts, `status` and the page. A call that
 * fails, for any reason, leaves its facts unknown.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { classifyFailedCall } from '#model/reports/failedCalls.ts';
import { describeError, fallBackTo } from '../../agent/host/errors.ts';
import { clusterTag, type Description } from '../../agent/protocol.ts';
import { environment } from '../aws/environment.ts';
import { listGroups } from '../aws/group.ts';
import { type Instance, listInstances } from '../aws/instances.ts';
import { noteRegionOf } from '../aws/runCommand.ts';
import { SilentRegion } from '../aws/silentRegion.ts';
import { isStopped } from './decide/clusterPicture.ts';
import {
  type GroupFacts,
  type InstanceFacts,
  parseEc2State,
  type UnreadPlace,
  unknownState,
  withoutStrays,
} from './decide/instanceFacts.ts';
import { findSilentService } from './decide/silentVoters.ts';

/** After this time, the agents that one of Auto Scaling and EC2 lists are queried without waiting for the other. */
const bothWithinMs = 1_000;

/** Throws an error if the agent cannot be reached. */
export type QueryAgent = (instanceId: string, region: string) => Promise<Description>;

type ListedInstance = Pick<InstanceFacts, 'instanceId' | 'zone' | 'lifecycleState' | 'isUnhealthy'>;
type AgentAnswer = Pick<InstanceFacts, 'agent' | 'unreachable' | 'isRegionSilent'>;

export interface RegionGroup extends Omit<GroupFacts, 'instances'> {
  readonly region: string;
  /** Number of zones in which it can launch. Absent if Auto Scaling does not answer. */
  readonly zones?: number;
  readonly instances: readonly ListedInstance[];
}

export interface FoundInstances {
  /** In the order of the regions. If only EC2 answers, its instances stand for the group. */
  readonly groups: readonly RegionGroup[];
  /** The sum of `groups`, with the detached instances that may have a member. */
  readonly group: GroupFacts;
  readonly silent: readonly UnreadPlace[];
  /** The regions whose EC2 could not be read. */
  readonly withoutEc2: readonly string[];
}

/** A silent region does not delay the queries in the others. */
export async function readInstances(regions: readonly string[], queryAgent: QueryAgent): Promise<FoundInstances> {
  const answers = await Promise.all(regions.map((region) => readRegion(region, queryAgent)));
  const groups = answers.flatMap(({ group }) => group ?? []);
  return {
    groups,
    group: {
      name: environment('GROUP'),
      desired: groups.reduce((sum, { desired }) => sum + desired, 0),
      instances: withoutStrays(answers.flatMap(({ instances }) => instances)),
      suspended: groups.flatMap(({ suspended }) => suspended),
    },
    silent: answers.flatMap(({ silent }) => silent ?? []),
    withoutEc2: regions.filter((_, at) => !answers[at]?.hasEc2),
  };
}

/** @throws Error if the group does not exist, or the response has no capacity */
export async function readRegionGroup(region: string, name: string): Promise<RegionGroup> {
  const [group] = await listGroups(region, { AutoScalingGroupNames: [name] });
  if (group === undefined) throw new Error(`the Auto Scaling group ${name} does not exist in ${region}`);
  if (group.DesiredCapacity === undefined)
    throw new Error(`Auto Scaling's response about ${name} in ${region} lacks its capacity`);
  return {
    region,
    name,
    desired: group.DesiredCapacity,
    zones: new Set(group.AvailabilityZones).size,
    instances: (group.Instances ?? []).map(
      ({ InstanceId = '', AvailabilityZone = '', LifecycleState = '', HealthStatus }) => ({
        instanceId: InstanceId,
        zone: AvailabilityZone,
        lifecycleState: LifecycleState,
        ...(HealthStatus?.toLowerCase() === 'unhealthy' && { isUnhealthy: true as const }),
      }),
    ),
    suspended: (group.SuspendedProcesses ?? []).map(({ ProcessName = '', SuspensionReason = '' }) => ({
      process: ProcessName,
      reason: SuspensionReason,
    })),
  };
}

interface RegionAnswer {
  /** Null if neither Auto Scaling nor EC2 answers. */
  readonly group: RegionGroup | null;
  readonly instances: readonly InstanceFacts[];
  readonly silent: UnreadPlace | null;
  readonly hasEc2: boolean;
}

async function readRegion(region: string, queryAgent: QueryAgent): Promise<RegionAnswer> {
  const name = environment('GROUP');
  const failures: { group?: UnreadPlace; ec2?: UnreadPlace } = {};
  const noteFailure = (service: keyof typeof failures) => (error: unknown) => {
    failures[service] = describeFailure(region, error);
    return null;
  };
  const query = createQuery(region, queryAgent);
  const readingGroup = readRegionGroup(region, name).catch(noteFailure('group'));
  // A detached instance keeps the tag.
  const Filters = [{ Name: `tag:${clusterTag}`, Values: [environment('CLUSTER')] }];
  const readingEc2 = listInstances(region, { Filters }).catch(noteFailure('ec2'));
  const both = Promise.all([readingGroup, readingEc2]);
  if ((await Promise.race([both, sleep(bothWithinMs, null, { ref: false })])) === null) {
    const first = await Promise.race([readingGroup.then((one) => one?.instances ?? []), readingEc2.then(listExisting)]);
    for (const { instanceId } of first) void query(instanceId);
  }
  const [ownGroup, tagged] = await both;
  const existing = listExisting(tagged);
  const group = ownGroup ?? (tagged && { region, name, desired: existing.length, instances: existing, suspended: [] });
  const inGroup = group?.instances ?? [];
  // EC2 can list an instance that was just launched before its group does.
  const detached = listExisting(tagged?.filter(({ State }) => State?.Name !== 'pending') ?? null)
    .filter(({ instanceId }) => inGroup.every((one) => one.instanceId !== instanceId))
    .map((one) => ({ ...one, lifecycleState: 'Detached' }));
  const inEc2 = tagged && (await addOmitted(region, tagged, inGroup));
  const described = [...inGroup, ...detached].map(async (one): Promise<InstanceFacts> => {
    const place = placeInstance(one, inEc2 ?? tagged, inEc2 !== null);
    if (!isStopped(place) && !place.isTerminated) return { ...place, ...(await query(one.instanceId)) };
    return { ...place, agent: null, unreachable: `the instance is ${place.state ?? 'terminated'}` };
  });
  const instances = (await Promise.all(described)).sort((a, b) =>
    `${a.zone} ${a.instanceId}` < `${b.zone} ${b.instanceId}` ? -1 : 1,
  );
  const silent = failures.group ?? findSilentPlace(region, instances, failures.ec2);
  return { group, instances, silent, hasEc2: tagged !== null };
}

function describeFailure(region: string, error: unknown): UnreadPlace {
  if (error instanceof SilentRegion) return { region, reason: error.reason, isUnreachable: true };
  const isRefused = classifyFailedCall(error) !== 'unreachable';
  return { region, reason: describeError(error), ...(isRefused && { isRefused }) };
}

/** Returns a function that queries each agent once. */
function createQuery(region: string, queryAgent: QueryAgent): (instanceId: string) => Promise<AgentAnswer> {
  const answers = new Map<string, Promise<AgentAnswer>>();
  const ask = async (instanceId: string): Promise<AgentAnswer> => {
    noteRegionOf(instanceId, region);
    try {
      return { agent: await queryAgent(instanceId, region), unreachable: null };
    } catch (error) {
      const { reason, isUnreachable } = describeFailure(region, error);
      return { agent: null, unreachable: reason, ...(isUnreachable && { isRegionSilent: true }) };
    }
  };
  return (instanceId) => {
    const answer = answers.get(instanceId) ?? ask(instanceId);
    answers.set(instanceId, answer);
    return answer;
  };
}

function listExisting(instances: readonly Instance[] | null): readonly ListedInstance[] {
  return (instances ?? [])
    .filter(({ State }) => State?.Name !== 'shutting-down' && State?.Name !== 'terminated')
    .map(({ InstanceId = '', Placement }) => ({
      instanceId: InstanceId,
      zone: Placement?.AvailabilityZone ?? '',
      lifecycleState: unknownState,
    }));
}

/** A list by tag can omit an instance of the group, for example a new one. Returns null if EC2 no longer answers. */
async function addOmitted(
  region: string,
  tagged: readonly Instance[],
  inGroup: readonly ListedInstance[],
): Promise<readonly Instance[] | null> {
  const Values = inGroup.map((one) => one.instanceId).filter((id) => tagged.every((one) => one.InstanceId !== id));
  if (Values.length === 0) return tagged;
  const Filters = [{ Name: 'instance-id', Values }];
  return listInstances(region, { Filters }).then((omitted) => [...tagged, ...omitted], fallBackTo(null));
}

/** @param isComplete EC2 does not know an instance that `inEc2` lacks */
function placeInstance(
  listed: ListedInstance,
  inEc2: readonly Instance[] | null,
  isComplete: boolean,
): Omit<InstanceFacts, keyof AgentAnswer> {
  const found = inEc2?.find(({ InstanceId }) => InstanceId === listed.instanceId);
  const address = found?.PrivateIpAddress ?? null;
  const isTerminated = listed.lifecycleState.startsWith('Terminat') && isComplete && address === null;
  const state = found?.State?.Name && parseEc2State(found.State.Name, found.StateTransitionReason);
  return { ...listed, ...state, address, ...(isTerminated && { isTerminated }) };
}

/** A region without EC2 or Systems Manager is silent too, unless an agent answers. */
function findSilentPlace(region: string, instances: readonly InstanceFacts[], ofEc2?: UnreadPlace): UnreadPlace | null {
  const service = findSilentService(instances, ofEc2?.isUnreachable === true);
  const reason = service === 'EC2' ? ofEc2?.reason : instances.find((one) => one.isRegionSilent)?.unreachable;
  return service === null ? null : { region, reason: reason ?? '', isUnreachable: true, service };
}
