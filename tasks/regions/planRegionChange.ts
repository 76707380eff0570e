import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import { Fault } from '#model/reports/faults.ts';
import { joinFindings, type Wording } from '#model/reports/findings.ts';
import { environment } from '../aws/environment.ts';
import { type GroupState, readGroup } from '../aws/group.ts';
import type { RegionNetwork } from '../aws/networks.ts';
import { readGivenUpRegions, readItem } from '../aws/record.ts';
import { regions } from '../aws/regions.ts';
import { unlessSilent } from '../aws/silentRegion.ts';
import { toReports } from '../cluster/decide/clusterFacts.ts';
import { operationProblems } from '../cluster/decide/clusterProblems.ts';
import { listLeavingIds } from '../cluster/decide/groupInstances.ts';
import { listedNames } from '../cluster/decide/memberReports.ts';
import { describeMembers, readSettledFacts } from '../cluster/queryAgents.ts';
import { readFacts } from '../cluster/readFacts.ts';
import { selectMembersIn } from '../cluster/readRecordedMembers.ts';
import { lockProblems } from '../lock/decide/lockRules.ts';
import { readResumableLockFacts } from '../lock/lockHolder.ts';
import type { Handler } from '../operations.ts';
import { listClientNeeds } from './decide/clientNeeds.ts';
import {
  findGivingUpProblems,
  findRegionToGiveUp,
  type GivingUpFacts,
  whyGivingUpForbids,
  whyNotReadmit,
} from './decide/givingUp.ts';
import { networkProblems } from './decide/networkProblems.ts';
import {
  describeUnknownRegion,
  isUnfinished,
  planAbandonment,
  planRegionChange,
  type RegionChangeFacts,
  type RegionInstances,
} from './decide/regionChange.ts';
import { selectUsed } from './decide/regionLayout.ts';
import { readLinks } from './networkFacts.ts';
import type { CheckedRegionChange, RegionChangePlan } from './tasks.ts';

/**
 * Checks whether members can move between the regions now, and returns the plan.
 * @throws Fault `PreflightFailed`, with all reasons
 */
export const handler: Handler<'planRegionChange'> = async ({ execution, request }) => {
  const cluster = environment('CLUSTER');
  if (request.action === 'abandon') return checkAndPlanAbandonment(execution);
  const [record, timing, settings, givenUp] = await Promise.all([
    readItem('regions'),
    readItem('timing'),
    readItem('settings'),
    readGivenUpRegions(),
  ]);
  const recorded = { cluster, regions: regions(), execution, record, timing, settings };
  const halted = isUnfinished(record) ? record : null;
  const region = findRegionToGiveUp(request, halted, givenUp);
  if (region !== undefined) return planGivingUp(region, recorded, request);
  const readmitted =
    givenUp.includes(request.region) && regions().includes(request.region) ? [await readGroup(request.region)] : [];
  const obstacles = [whyGivingUpForbids(request, halted, givenUp), ...readmitted.map(whyNotReadmit)].filter(
    (why) => why !== null,
  );
  if (obstacles.length > 0) throw refuse(obstacles);
  const { facts, problems } = await readSettledFacts(
    () => readFacts(execution),
    (current) => operationProblems(current, 'moved'),
  );
  const groups = [...facts.groups, ...readmitted];
  const planned = planRegionChange({ ...facts, ...recorded, groups }, request);
  const reasons = planned.verdict === 'refused' ? planned.reasons : [];
  // A resumed change may start in the middle of a move, in which these problems are normal.
  const passing = facts.holderEnded ? [] : problems.passing;
  const linked = planned.verdict === 'planned' ? selectLinkedGroups(planned.plan, groups) : [];
  const network = await checkLinks(cluster, linked, settings);
  const all = [...reasons, ...problems.lasting, ...passing, ...network.problems];
  if (planned.verdict === 'refused' || all.length > 0) throw refuse(all);
  const clientNeeds = listClientNeeds(network.networks);
  return { ...planned.plan, ...(clientNeeds.length > 0 && { clientNeeds }) };
};

function refuse(why: readonly Wording[]): Fault {
  return new Fault(
    'PreflightFailed',
    joinFindings(why, `the regions of cluster ${environment('CLUSTER')} cannot be changed: `),
  );
}

/** Two queries of silent agents have to fit into the task, after the retries. */
const queryTimeoutMs = 25_000;

async function readGivingUpFacts(execution: string, region: string): Promise<GivingUpFacts> {
  const facts = await readFacts(execution, queryTimeoutMs, region);
  return { ...facts, leaving: await describeMembers(listLeavingIds(facts.groups), execution, queryTimeoutMs) };
}

/** Makes no call to the region. */
async function planGivingUp(
  region: string,
  recorded: Omit<RegionChangeFacts, 'groups' | 'surveys'>,
  request: CheckedRegionChange,
): Promise<RegionChangePlan> {
  if (!regions().slice(1).includes(region)) throw refuse([describeUnknownRegion(region, regions())]);
  const { facts, problems } = await readSettledFacts(
    () => readGivingUpFacts(recorded.execution, region),
    (current) => findGivingUpProblems(current, region),
  );
  const all = [...problems.lasting, ...problems.passing];
  if (all.length > 0) throw refuse(all);
  const givenUpMembers = await selectMembersIn([region], listedNames(toReports(facts.surveys)));
  const planned = planRegionChange({ ...facts, ...recorded, givenUpMembers }, request);
  if (planned.verdict === 'refused') throw refuse(planned.reasons);
  return planned.plan;
}

/**
 * Plans to abandon a halted change. It only reads what it needs, because this must work in every state of the members
 * and regions.
 */
async function checkAndPlanAbandonment(execution: string): Promise<RegionChangePlan> {
  const [{ lock, holderEnded }, record] = await Promise.all([readResumableLockFacts(execution), readItem('regions')]);
  const lockedBy = lockProblems({ lock, holderEnded });
  if (lockedBy.length > 0) throw refuse(lockedBy);
  const halted = record !== null && record.endedAt === undefined;
  const left = holderEnded && !halted ? { groups: await Promise.all(regions().map(readKnownInstances)) } : null;
  const plan = planAbandonment(environment('CLUSTER'), record, left);
  if (plan === null) throw refuse(['there is no halted region change to abandon']);
  return plan;
}

async function readKnownInstances(region: string): Promise<RegionInstances> {
  return (await unlessSilent(readGroup(region))) ?? { region, instances: [] };
}

/** Returns the groups whose links the change needs. Leaving a region needs none, so that it works with broken ones. */
function selectLinkedGroups(
  { enables, layout = [] }: RegionChangePlan,
  groups: readonly GroupState[],
): readonly GroupState[] {
  return enables ? selectUsed(layout).flatMap(({ region }) => groups.filter((group) => group.region === region)) : [];
}

/** Returns the network problems between any two of the groups, and the network of each. */
async function checkLinks(
  cluster: string,
  groups: readonly GroupState[],
  settings: ClusterSettings | null,
): Promise<{ readonly problems: readonly string[]; readonly networks: readonly RegionNetwork[] }> {
  if (groups.length === 0) return { problems: [], networks: [] };
  if (settings === null) {
    const problem =
      'the DynamoDB table lacks the settings: change recordTtlSeconds and deploy, which writes them again';
    return { problems: [problem], networks: [] };
  }
  const { links, networks } = await readLinks(cluster, groups, settings.hostedZone.id);
  // A problem of one region is found with both of its links.
  return { problems: [...new Set(links.flatMap(networkProblems))], networks };
}
