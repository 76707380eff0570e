/** Reads the members for a halt, with the facts that `status` has too. */

import { fallBackTo } from '../../agent/host/errors.ts';
import type { HaltFacts } from '../advice/decide/wayOut.ts';
import { findSilence } from '../advice/decide/waysWithoutRegion.ts';
import type { GroupState } from '../aws/group.ts';
import { readGroup } from '../aws/group.ts';
import { listClusterInstancesIn } from '../aws/instances.ts';
import { readActiveRegions, readDormant, readSettings } from '../aws/record.ts';
import { noteRegionOf } from '../aws/runCommand.ts';
import { unlessSilent } from '../aws/silentRegion.ts';
import type { SeenCluster, SeenInstance, SilentPlace } from '../cluster/decide/clusterPicture.ts';
import { isLeaving, stayingIds } from '../cluster/decide/groupInstances.ts';
import type { MemberReport } from '../cluster/decide/memberReports.ts';
import { findSilentService } from '../cluster/decide/silentVoters.ts';
import { describeMembers } from '../cluster/queryAgents.ts';
import { readRecordedMembers } from '../cluster/readRecordedMembers.ts';
import { readInTime } from './readInTime.ts';

/** Outlasts the 10 s after which a region counts as silent. */
const describeWithinMs = 11_000;

/** A silent region does not delay the queries in the others. */
export async function readSeenCluster(
  execution: string,
): Promise<Pick<HaltFacts, 'reports' | 'silence'> & { readonly seen: SeenCluster }> {
  const regions = await readActiveRegions();
  const [settings, ...answers] = await Promise.all([
    regions.length > 1 ? readSettings() : null,
    ...regions.map((region) => readRegion(region, execution)),
  ]);
  const groups = answers.flatMap(({ group }) => group ?? []);
  const instances = answers.flatMap((answer) => answer.instances);
  const intended = settings?.regions?.filter(({ region }) => regions.includes(region)) ?? 'unknown';
  // After the instances, because the last member records its stored data before its instance ends.
  const [recorded, dormant] = await Promise.all([
    readInTime(readRecordedMembers(instances)),
    readInTime(readDormant()),
  ]);
  const seen: SeenCluster = {
    group: {
      desired: answers.reduce((sum, one) => sum + (one.group?.desiredCapacity ?? one.instances.length), 0),
      instances,
    },
    ...(regions.length > 1 && { regions: intended }),
    silent: answers.flatMap(({ silent }) => silent ?? []),
    withoutEc2: regions.filter((_, at) => !answers[at]?.hasEc2),
    recorded,
    dormant,
  };
  const layout = groups.map(({ region, desiredCapacity }) => ({ region, members: desiredCapacity }));
  return { seen, reports: answers.flatMap(({ reports }) => reports), silence: findSilence(seen, layout) };
}

interface RegionAnswer {
  readonly group: GroupState | null;
  readonly instances: readonly SeenInstance[];
  /** Of the instances that are not terminating. */
  readonly reports: readonly MemberReport[];
  readonly silent?: SilentPlace;
  readonly hasEc2: boolean;
}

/** Either of Auto Scaling and EC2 can be silent, so the agents that one lists are queried without waiting for the other. */
async function readRegion(region: string, execution: string): Promise<RegionAnswer> {
  const queries = new Map<string, Promise<MemberReport>>();
  const query = ({ instanceId }: { readonly instanceId: string }): void => {
    if (!queries.has(instanceId)) queries.set(instanceId, describeInTime(instanceId, region, execution));
  };
  const [group, inEc2] = await Promise.all([
    unlessSilent(readGroup(region)).then((found) => {
      found?.instances.filter((one) => isLeaving(one) || stayingIds([found]).includes(one.instanceId)).forEach(query);
      return found;
    }),
    unlessSilent(listClusterInstancesIn(region)).then((found) => {
      found?.filter(({ state }) => state === 'running').forEach(query);
      return found;
    }, fallBackTo(undefined)),
  ]);
  const reports = await Promise.all(queries.values());
  const hasEc2 = inEc2 != null;
  const inGroup = group?.instances ?? [];
  const outside = (inEc2 ?? [])
    .filter(
      ({ instanceId, state }) => state !== 'shutting-down' && inGroup.every((one) => one.instanceId !== instanceId),
    )
    .map(({ instanceId }) => ({ instanceId, zone: '', lifecycleState: group === null ? '' : 'Detached' }));
  const instances = [...inGroup, ...outside].map(({ instanceId, zone, lifecycleState }): SeenInstance => {
    const state = inEc2?.find((one) => one.instanceId === instanceId)?.state;
    const isTerminated = lifecycleState.startsWith('Terminat') && hasEc2 && state === undefined;
    const { description: agent = null, isRegionSilent } = reports.find((one) => one.instanceId === instanceId) ?? {};
    return { instanceId, region, zone, lifecycleState, state, isTerminated, agent, isRegionSilent };
  });
  if (group === null) return { group, instances, hasEc2, reports: [], silent: { region, isUnreachable: true } };
  const service = findSilentService(instances, inEc2 === null);
  return {
    group,
    instances,
    hasEc2,
    reports: stayingIds([group]).flatMap((id) => reports.filter(({ instanceId }) => instanceId === id)),
    ...(service !== null && { silent: { region, isUnreachable: true, service } }),
  };
}

async function describeInTime(instanceId: string, region: string, execution: string): Promise<MemberReport> {
  noteRegionOf(instanceId, region);
  const [report] = (await readInTime(describeMembers([instanceId], execution), describeWithinMs)) ?? [];
  return report ?? { instanceId, description: null, problem: 'its answer is late' };
}
