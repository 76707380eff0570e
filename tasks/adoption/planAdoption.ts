import type { AdoptSetting } from '#model/record/adoption.ts';
import { Fault } from '#model/reports/faults.ts';
import { joinFindings, type Wording } from '#model/reports/findings.ts';
import { getMinorFacts } from '#model/versions/minors.ts';
import { environment } from '../aws/environment.ts';
import { findGroup, groupsOfStack, readGroup, readPlacement } from '../aws/group.ts';
import { privateAddresses } from '../aws/instances.ts';
import { readItem } from '../aws/record.ts';
import { homeRegion } from '../aws/regions.ts';
import { readSecurity } from '../aws/securityGroups.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { queryEach, readSettledFacts } from '../cluster/queryAgents.ts';
import { lockProblems } from '../lock/decide/lockRules.ts';
import { readLockFacts } from '../lock/lockHolder.ts';
import type { Handler } from '../operations.ts';
import { isNewAdoption, planContinuation, whyActionIsRefused } from './decide/adoptionPhases.ts';
import { buildAdoptionPlan } from './decide/adoptionPlan.ts';
import { type AdoptionFacts, adoptionProblems, findFirstSurvey } from './decide/adoptionPreflight.ts';
import { whyValueDoesNotFit } from './decide/comparison.ts';
import { whyGroupCannotBeEmptied } from './decide/oldGroup.ts';
import { listVersions } from './decide/oldMembers.ts';
import { oldMemberProblems } from './listedOldMembers.ts';
import { readOldValues } from './oldValues.ts';

/**
 * Observes the old cluster from all instances, and returns the plan. Changes nothing.
 * @throws Fault `PreflightFailed`, with all reasons
 */
export const handler: Handler<'planAdoption'> = async ({ execution, request, admitsClients }) => {
  const cluster = environment('CLUSTER');
  const refuse = (problems: readonly (Wording | null)[]) => {
    const all = problems.filter((one) => one !== null);
    if (all.length > 0) throw new Fault('PreflightFailed', joinFindings(all, 'AdoptCluster has changed nothing: '));
  };
  const [{ lock, holderEnded }, adoption, bootstrap, settings] = await Promise.all([
    readLockFacts(execution),
    readItem('adoption'),
    readItem('bootstrap'),
    readItem('settings'),
  ]);
  refuse([
    ...lockProblems({ lock, holderEnded }),
    whyActionIsRefused(adoption, request, holderEnded),
    whyGroupCannotBeEmptied(request, settings ?? {}),
  ]);
  if (request.action === 'finish' && adoption !== null) refuse(await oldMemberProblems(execution, adoption.old));
  if (!isNewAdoption(adoption, request, holderEnded))
    return planContinuation(cluster, adoption, request, settings ?? {});
  if (settings?.adopt === undefined) throw new Error('the DynamoDB table does not have the setting adopt');
  if (bootstrap !== null && !bootstrap.adopted)
    refuse([`ClusterBootstrap has created cluster ${cluster}: deploy a new stack with the setting adopt`]);
  const { members, quotaMiB, compactionHours, flags = [], adopt, legacyNames } = settings;
  const given = {
    cluster,
    members,
    quotaMiB,
    compactionHours,
    flags,
    adopt,
    legacyNames,
    admitsClients,
    ignore: request.ignore,
  };
  const { facts, problems } = await readSettledFacts(
    async (): Promise<AdoptionFacts> => ({ ...given, ...(await observe(execution, adopt)) }),
    adoptionProblems,
  );
  refuse([...problems.lasting, ...problems.passing]);
  const measured = await withValues(facts, execution);
  refuse([whyValueDoesNotFit(measured, findFirstSurvey(facts)?.members ?? [])]);
  return buildAdoptionPlan(measured, request);
};

/** @param facts without problems, so that every instance reaches the old cluster */
async function withValues(facts: AdoptionFacts, execution: string): Promise<AdoptionFacts> {
  const [version = ''] = listVersions(findFirstSurvey(facts)?.members ?? []);
  const [first] = facts.surveys;
  if (first === undefined || getMinorFacts(version).dataApi === 'v2') return facts;
  return { ...facts, values: await readOldValues(first.instanceId, execution) };
}

async function observe(execution: string, adopt: AdoptSetting) {
  const region = homeRegion();
  const [own, { template }] = await Promise.all([readGroup(region), readPlacement(region)]);
  const instanceIds = stayingIds([own]);
  const [surveys, security, oldGroups] = await Promise.all([
    queryEach(instanceIds, execution, 'surveyOldCluster'),
    readSecurity(region, instanceIds, template),
    readOldGroups(region, adopt),
  ]);
  return { region, surveys, security, oldGroups };
}

async function readOldGroups(region: string, { stack, group }: AdoptSetting): Promise<AdoptionFacts['oldGroups']> {
  const named = group === undefined ? null : await findGroup(region, group);
  const groups = stack === undefined ? [named ?? []].flat() : await groupsOfStack(region, stack);
  return Promise.all(
    groups.map(async (one) => ({ ...one, addresses: await privateAddresses(region, stayingIds([one])) })),
  );
}
