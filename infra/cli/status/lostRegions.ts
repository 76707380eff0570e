/** Reports the regions that do not answer or were given up, and the ways back to full strength. Pure. */

import type { Problem } from '#model/reports/problems.ts';
import { listStepsAfterGivingUp } from '../../../tasks/regions/decide/nextSteps.ts';
import {
  isEvenInOneRegion,
  listCounts,
  sumMembers,
  whyLayoutIsRefused,
} from '../../../tasks/regions/decide/regionLayout.ts';
import {
  buildGivingUp,
  chooseRemainder,
  countSpareVoters,
  describeSilence,
  listWaysOfSilence,
} from '../../../tasks/shared/decide/silence.ts';
import { formatWays, type WayOut } from '../../../tasks/shared/decide/wayOut.ts';
import { countText } from '../shared/text.ts';
import type { StatusFacts, Warning } from './facts.ts';
import { listReports } from './reports.ts';

type GivenUpRegion = NonNullable<StatusFacts['givenUp']>[number];

const heading = 'region-not-answering';

export function findRegionProblems(facts: StatusFacts): readonly Problem[] {
  const { silent, silence } = facts;
  const ofSilent = silent.map(({ region, reason, isWithoutEc2 }) => [
    `${region} does not answer for its ${isWithoutEc2 ? 'instances' : 'Auto Scaling group'}: ${reason}`,
    ...(silence?.regions[0] === region
      ? [describeSilence(silence), ...adviseOnWays(facts, listWaysOfSilence(silence))]
      : describeSilentHome(facts, region)),
  ]);
  const ofGivenUp = listIncomplete(facts).map((one) => [
    one.members.length > 0
      ? `${one.region} was given up, but still has members: ${one.members.join(', ')}`
      : `${one.region} was given up, and its members are not replaced yet`,
    formatWays([buildCompletion(one)]),
  ]);
  return [...ofSilent, ...ofGivenUp].map((sentences) => ({ text: sentences.join('. '), heading }));
}

/** Returns nothing for any other region, and for a cluster in one region. */
function describeSilentHome(facts: StatusFacts, region: string): readonly string[] {
  if (facts.regions === 'unknown' || facts.regions?.[0]?.region !== region) return [];
  const spareVoters = countSpareVoters(listReports(facts));
  const state =
    spareVoters === null
      ? 'No member that answers reports a quorum'
      : `The cluster serves, and the members that answer tolerate ${countText(Math.max(spareVoters, 0), 'further failure')}`;
  return [state, 'Wait for the region: the home region cannot be given up'];
}

/** The problem of a halt has its own ways out. */
function adviseOnWays({ lock, holderEnded }: StatusFacts, ways: readonly WayOut[]): readonly string[] {
  if (ways.length === 0) return [];
  if (lock?.holder === undefined) return [formatWays(ways)];
  return [
    `To give it up, first ${holderEnded ? `end the halted ${lock.purpose}` : `stop the execution ${lock.holder}`}`,
  ];
}

/** Returns the ways out that need a free lock. */
export function listWaysOfRegions(facts: StatusFacts): readonly WayOut[] {
  if (facts.lock?.holder !== undefined) return [];
  return facts.silence ? listWaysOfSilence(facts.silence) : listIncomplete(facts).map((one) => buildCompletion(one));
}

/** A recovery or an abandoned change leaves the groups as they are, and agents of earlier releases can join again. */
function listIncomplete({ givenUp = [], lock, group }: StatusFacts): readonly GivenUpRegion[] {
  if (lock?.holder !== undefined || !group.instances.some(({ agent }) => agent?.answersReads)) return [];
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
    return {
      text: `${region} was given up. Unless you add it again, ${steps.join('; ')}`,
      page: `docs/runbook.md#${heading}`,
    };
  });
}
