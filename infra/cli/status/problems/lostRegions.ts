/** Reports the regions that do not answer or were given up, and the ways back to full strength. Pure. */

import type { Problem } from '#model/reports/problems.ts';
import type { WayOut } from '#model/reports/wayOut.ts';
import {
  buildGivingUp,
  chooseRemainder,
  describeSilence,
  listWaysOfSilence,
  listWaysWithoutWaiting,
} from '../../../../tasks/advice/decide/waysWithoutRegion.ts';
import { assessCluster } from '../../../../tasks/cluster/decide/clusterPicture.ts';
import { listCounts, sumMembers } from '../../../../tasks/cluster/decide/memberCounts.ts';
import { listStepsAfterGivingUp } from '../../../../tasks/regions/decide/nextSteps.ts';
import { isEvenInOneRegion, whyLayoutIsRefused } from '../../../../tasks/regions/decide/regionLayout.ts';
import { toStopHolder } from '../../operations/advice.ts';
import { countText } from '../../shared/text.ts';
import { type StatusFacts, toWarning, type Warning } from '../facts.ts';

type GivenUpRegion = NonNullable<StatusFacts['givenUp']>[number];

const heading = 'region-not-answering';
const subjects = { EC2: 'instances', 'Systems Manager': 'agents' } as const;

export function findRegionProblems(facts: StatusFacts): readonly Problem[] {
  const ofGivenUp = listIncomplete(facts).map((one) => ({
    sentences: [
      one.members.length > 0
        ? `${one.region} was given up, but still has members: ${one.members.join(', ')}`
        : `${one.region} was given up, and its members are not replaced yet`,
    ],
    ways: [buildCompletion(one)],
  }));
  return [...facts.silent.map((one) => describeSilentRegion(facts, one)), ...ofGivenUp].map(({ sentences, ways }) => ({
    text: sentences.join('. '),
    heading,
    ways,
  }));
}

function describeSilentRegion(
  facts: StatusFacts,
  { region, reason, isRefused, service }: StatusFacts['silent'][number],
): { readonly sentences: readonly string[]; readonly ways: readonly WayOut[] } {
  const { silence, lock, holderEnded } = facts;
  if (isRefused) return { sentences: [`the Auto Scaling group in ${region} cannot be read: ${reason}`], ways: [] };
  const finding = `${region} does not answer for its ${service ? subjects[service] : 'Auto Scaling group'}: ${reason}`;
  if (silence?.regions[0] !== region) return { sentences: [finding, ...describeSilentHome(facts, region)], ways: [] };
  const sentences = [finding, describeSilence(facts, silence.regions)];
  const ways = listWaysOfSilence(facts, silence);
  if (lock?.holder === undefined) return { sentences, ways };
  // The problem of a halt has its own ways out.
  const canGiveUp = listWaysWithoutWaiting(facts, silence).length > 0;
  const advice = canGiveUp && holderEnded ? [`To give it up, first end the halted ${lock.purpose}`] : [];
  const stop =
    canGiveUp && !holderEnded ? [toStopHolder(`stop ${lock.purpose} before you give the region up`, lock)] : [];
  return { sentences: [...sentences, 'Wait for the region', ...advice], ways: stop };
}

/** Returns nothing for any other region, and for a cluster in one region. */
function describeSilentHome(facts: StatusFacts, region: string): readonly string[] {
  if (facts.regions === 'unknown' || facts.regions?.[0]?.region !== region) return [];
  const { serves, countMargin } = assessCluster(facts);
  const state =
    serves === 'yes'
      ? `The cluster serves, and tolerates ${countText(countMargin(), 'further failure')}`
      : 'No member that answers reports a quorum';
  return [state, 'Wait for the region: the home region cannot be given up'];
}

/** Returns the ways that complete what an operator has begun by giving up a region. */
export function listCompletions(facts: StatusFacts): readonly WayOut[] {
  return listIncomplete(facts).map(buildCompletion);
}

/** A recovery or an abandoned change leaves the groups as they are, and agents before 1.4 can have joined again. */
function listIncomplete(facts: StatusFacts): readonly GivenUpRegion[] {
  const { givenUp = [], lock } = facts;
  if (lock?.holder !== undefined || assessCluster(facts).serves !== 'yes') return [];
  return givenUp.filter(({ members, layout }) => {
    const counts = listCounts(layout);
    return members.length > 0 || isEvenInOneRegion(counts) || whyLayoutIsRefused(counts) !== null;
  });
}

function buildCompletion({ region, layout }: GivenUpRegion): WayOut {
  const desired = sumMembers(listCounts(layout));
  const size = desired % 2 === 0 ? desired + 1 : desired;
  return buildGivingUp(region, chooseRemainder(size, layout.slice(1)));
}

export function warnOfGivenUpRegions(facts: StatusFacts): readonly Warning[] {
  const { cluster, givenUp = [], lock, group, silent } = facts;
  // The new settings need the capacities of all other regions.
  if (lock?.holder !== undefined || group.desired === 0 || silent.length > 0 || listIncomplete(facts).length > 0)
    return [];
  return givenUp.map(({ region, layout, regions, copyRegion }) => {
    const steps = listStepsAfterGivingUp({ cluster, second: region, layout, regions }, copyRegion);
    return toWarning(heading, `${region} was given up. Unless you add it again, ${steps.join('; ')}`);
  });
}
