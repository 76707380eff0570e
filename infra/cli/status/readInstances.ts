/** Reads the instances of a cluster from Auto Scaling, EC2 and their agents. */

import { regionOfZone } from '#model/rules/regions.ts';
import type { Description } from '../../../agent/protocol.ts';
import { listInstances } from '../../../tasks/aws/instances.ts';
import { noteRegionOf } from '../../../tasks/aws/runCommand.ts';
import { SilentRegion } from '../../../tasks/aws/silentRegion.ts';
import { areAllSilent } from '../../../tasks/shared/decide/silence.ts';
import { groupFacts, type RegionGroup, taggedInstances } from './aws.ts';
import type { InstanceFacts, StatusFacts } from './facts.ts';
import { isStopped, parseEc2State } from './hosts.ts';

type Silent = StatusFacts['silent'];

interface FoundGroups {
  readonly groups: readonly RegionGroup[];
  /** The regions whose Auto Scaling does not answer. */
  readonly silent: Silent;
  /** The other regions whose EC2 does not answer. */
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
      if (error instanceof SilentRegion) withoutEc2.push({ region, reason: error.reason, isUnreachable: true });
      return null;
    });
    try {
      const group = await groupFacts(region, name);
      const detached = (tagged ?? [])
        .filter(({ instanceId }) => group.instances.every((one) => one.instanceId !== instanceId))
        .map((one) => ({ ...one, lifecycleState: 'Detached' }));
      groups.push({ ...group, instances: [...group.instances, ...detached] });
    } catch (error) {
      silent.push(
        error instanceof SilentRegion
          ? { region, reason: error.reason, isUnreachable: true }
          : { region, reason: (error as Error).message },
      );
      if (tagged !== null) groups.push({ region, name, desired: tagged.length, instances: tagged, suspended: [] });
    }
  };
  await Promise.all(regions.map(readGroup));
  return {
    groups,
    silent,
    withoutEc2: withoutEc2.filter(({ region }) => silent.every((one) => one.region !== region)),
  };
}

/** A region without EC2 is silent too, unless one of its agents answers. */
export function listSilentRegions({ silent, withoutEc2 }: FoundGroups, instances: readonly InstanceFacts[]): Silent {
  const unseen = withoutEc2.filter(({ region }) =>
    areAllSilent(instances.filter(({ zone }) => regionOfZone(zone) === region).map(({ agent }) => agent)),
  );
  return [...silent, ...unseen.map((one) => ({ ...one, isWithoutEc2: true as const }))];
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
      return { ...place, agent: null, unreachable: (error as Error).message };
    }
  });
  return (await Promise.all(described)).sort((a, b) =>
    `${a.zone} ${a.instanceId}` < `${b.zone} ${b.instanceId}` ? -1 : 1,
  );
}
