/** Reads the cluster for a halt, which must be explained in time. */

import type { Description } from '../../agent/protocol.ts';
import type { HaltFacts } from '../advice/decide/wayOut.ts';
import { findSilence } from '../advice/decide/waysWithoutRegion.ts';
import { readActiveRegions, readItem } from '../aws/record.ts';
import { SilentRegion } from '../aws/silentRegion.ts';
import type { SeenCluster } from '../cluster/decide/clusterPicture.ts';
import { listReports } from '../cluster/decide/instanceFacts.ts';
import { describeMembers } from '../cluster/queryAgents.ts';
import { readInstances } from '../cluster/readInstances.ts';
import { readRecordedMembers } from '../cluster/readRecordedMembers.ts';
import { readInTime } from './readInTime.ts';

/** Outlasts the 10 s after which a region counts as silent. */
const describeWithinMs = 11_000;

export async function readSeenCluster(
  execution: string,
): Promise<Pick<HaltFacts, 'reports' | 'silence'> & { readonly seen: SeenCluster }> {
  const regions = await readActiveRegions();
  const [settings, { groups, ...found }] = await Promise.all([
    regions.length > 1 ? readItem('settings') : readInTime(readItem('settings')),
    readInstances(regions, (instanceId, region) => describeInTime(instanceId, region, execution)),
  ]);
  const active = settings?.regions?.filter(({ region }) => regions.includes(region)) ?? 'unknown';
  // After the instances, because the last member records its stored data before its instance ends.
  const [recorded, dormant] = await Promise.all([
    readInTime(readRecordedMembers(found.group.instances)),
    readInTime(readItem('dormant')),
  ]);
  const seen: SeenCluster = {
    ...found,
    ...(regions.length > 1 ? { regions: active } : { intended: settings?.regions }),
    recorded,
    dormant,
  };
  const layout = groups.map(({ region, desired }) => ({ region, members: desired }));
  return { seen, reports: listReports(found), silence: findSilence(seen, layout) };
}

async function describeInTime(instanceId: string, region: string, execution: string): Promise<Description> {
  const [report] = (await readInTime(describeMembers([instanceId], execution), describeWithinMs)) ?? [];
  if (report?.description) return report.description;
  const problem = report?.problem ?? 'its answer is late';
  throw report?.isRegionSilent ? new SilentRegion(region, problem) : new Error(problem);
}
