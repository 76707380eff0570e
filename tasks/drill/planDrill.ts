import { describePause } from '#model/record/pause.ts';
import { Fault } from '#model/reports/faults.ts';
import { joinFindings } from '#model/reports/findings.ts';
import { environment } from '../aws/environment.ts';
import { lastLaunchFailure, readPlacement } from '../aws/group.ts';
import { describeImages } from '../aws/images.ts';
import { readActiveRegions, readItem } from '../aws/record.ts';
import { readTemplate } from '../aws/securityGroups.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { readSettledFacts } from '../cluster/queryAgents.ts';
import { readFacts } from '../cluster/readFacts.ts';
import { readPauses } from '../cluster/readPauses.ts';
import type { Handler } from '../operations.ts';
import { drillPlan } from './decide/drillPlan.ts';
import { type DrillFacts, drillProblems, type LaunchFacts } from './decide/drillPreflight.ts';

/**
 * Checks whether the cluster can afford the failure now, and returns the plan.
 * @throws Fault `PreflightFailed` with all reasons
 */
export const handler: Handler<'planDrill'> = async ({ execution, request }) => {
  const cluster = environment('CLUSTER');
  const launches = await Promise.all((await readActiveRegions()).map(readLaunchFacts));
  async function readDrillFacts(): Promise<DrillFacts> {
    const [facts, backup, timing] = await Promise.all([readFacts(execution), readItem('backup'), readItem('timing')]);
    return { ...facts, backup, timing, launches, nowMs: Date.now() };
  }
  const { facts, problems } = await readSettledFacts(readDrillFacts, (read) => drillProblems(read, request.failure));
  const pauses = await readPauses([...stayingIds(facts.groups)]);
  const all = [...pauses.map(describePause), ...problems.lasting, ...problems.passing];
  if (all.length > 0) throw new Fault('PreflightFailed', joinFindings(all, `no drill can run in cluster ${cluster}: `));
  return drillPlan(facts, request, cluster);
};

async function readLaunchFacts(region: string): Promise<LaunchFacts> {
  const [{ template }, lastFailure] = await Promise.all([readPlacement(region), lastLaunchFailure(region)]);
  const { ImageId: image = '' } = await readTemplate(region, template);
  // With a maintenance window, the template names a parameter, whose image Maintenance keeps current.
  const isMissing = image.startsWith('ami-') && !(await describeImages(region, [image])).has(image);
  return { region, missingImage: isMissing ? image : null, lastFailure };
}
