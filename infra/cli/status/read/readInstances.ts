/** Reads the instances of a cluster from Auto Scaling, EC2 and their agents. */

import { classifyFailedCall } from '#model/reports/failedCalls.ts';
import { regionOfZone } from '#model/rules/regions.ts';
import type { Description } from '../../../../agent/protocol.ts';
import { listInstances } from '../../../../tasks/aws/instances.ts';
import { noteRegionOf } from '../../../../tasks/aws/runCommand.ts';
import { SilentRegion } from '../../../../tasks/aws/silentRegion.ts';
import { isStopped } from '../../../../tasks/cluster/decide/clusterPicture.ts';
import { findSilentService } from '../../../../tasks/cluster/decide/silentVoters.ts';
import type { InstanceFacts, StatusFacts } from '../facts.ts';
import { parseEc2State } from '../problems/hosts.ts';
import { groupFacts, type RegionGroup, taggedInstances } from './readAws.ts';

type Silent = StatusFacts['silent'];

interface FoundGroups {
  readonly regions: readonly string[];
  readonly groups: readonly RegionGroup[];
  /** The regions whose Auto Scaling does not answer. */
  readonly silent: Silent;
  /** The regions whose EC2 could not be read. */
  readonly withoutEc2: Silent;
}

/** Returns the groups with their detached instances. If Auto Scaling does not answer, the instances come from EC2. */
export async function readGroups(regions: readonly string[], name: string, cluster: string): Promise<FoundGroups> {
  const groups: RegionGroup[] = [];
  const silent: Silent[number][] = [];
  const withoutEc2: Silent[number][] = [];
  const readGroup = async (region: string) => {
    // In the other order, an instance that is launched between the two requests would seem detached.
    const tagged = await taggedInstances(region, cluster).catch((error: Error) => {
      withoutEc2.push(describeFailure(region, error));
      return null;
    });
    try {
      const group = await groupFacts(region, name);
      const detached = (tagged ?? [])
        .filter(({ instanceId }) => group.instances.every((one) => one.instanceId !== instanceId))
        .map((one) => ({ ...one, lifecycleState: 'Detached' }));
      groups.push({ ...group, instances: [...group.instances, ...detached] });
    } catch (error) {
      silent.push(describeFailure(region, error as Error));
      if (tagged !== null) groups.push({ region, name, desired: tagged.length, instances: tagged, suspended: [] });
    }
  };
  await Promise.all(regions.map(readGroup));
  return { regions, groups, silent, withoutEc2 };
}

function describeFailure(region: string, error: Error): Silent[number] {
  if (error instanceof SilentRegion) return { region, reason: error.reason, isUnreachable: true };
  return { region, reason: error.message, ...(classifyFailedCall(error) !== 'unreachable' && { isRefused: true }) };
}

/** Returns them in the order of the regions. One without EC2 or Systems Manager is silent too, unless an agent answers. */
export function listSilentRegions(
  { regions, silent, withoutEc2 }: FoundGroups,
  instances: readonly InstanceFacts[],
): Silent {
  return regions.flatMap((region) => {
    const withoutGroup = silent.find((one) => one.region === region);
    if (withoutGroup !== undefined) return withoutGroup;
    const there = instances.filter(({ zone }) => regionOfZone(zone) === region);
    const ofEc2 = withoutEc2.find((one) => one.region === region && one.isUnreachable);
    const service = findSilentService(there, ofEc2 !== undefined);
    const reason = ofEc2?.reason ?? there.find(({ isRegionSilent }) => isRegionSilent)?.unreachable ?? '';
    return service === null ? [] : { region, reason, isUnreachable: true, service };
  });
}

/** Throws an error if the agent cannot be reached. */
export type QueryAgent = (instanceId: string) => Promise<Description>;

export async function describeInstances(
  { region, instances }: RegionGroup,
  queryAgent: QueryAgent,
): Promise<readonly InstanceFacts[]> {
  if (instances.length === 0) return [];
  const Filters = [{ Name: 'instance-id', Values: instances.map(({ instanceId }) => instanceId) }];
  // Agents report their addresses as well.
  const inEc2 = await listInstances(region, { Filters }).catch(() => null);
  const described = instances.map(async (one): Promise<InstanceFacts> => {
    const found = inEc2?.find(({ InstanceId }) => InstanceId === one.instanceId);
    const address = found?.PrivateIpAddress ?? null;
    const isTerminated = one.lifecycleState.startsWith('Terminat') && inEc2 !== null && address === null;
    const state = found?.State?.Name && parseEc2State(found.State.Name, found.StateTransitionReason);
    const place = { ...one, ...state, address, ...(isTerminated && { isTerminated }) };
    if (isStopped(place)) return { ...place, agent: null, unreachable: `the instance is ${place.state}` };
    noteRegionOf(one.instanceId, region);
    try {
      return { ...place, agent: await queryAgent(one.instanceId), unreachable: null };
    } catch (error) {
      if (error instanceof SilentRegion)
        return { ...place, agent: null, unreachable: error.reason, isRegionSilent: true };
      return { ...place, agent: null, unreachable: (error as Error).message };
    }
  });
  return (await Promise.all(described)).sort((a, b) =>
    `${a.zone} ${a.instanceId}` < `${b.zone} ${b.instanceId}` ? -1 : 1,
  );
}
