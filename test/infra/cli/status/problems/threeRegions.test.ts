/** The losses that `status` says a cluster in three regions survives. */
import { expect, test } from '@jest/globals';
import type { StatusFacts } from '../../../../../infra/cli/status/facts.ts';
import { warnOfLinks } from '../../../../../infra/cli/status/problems/brokenLinks.ts';
import { problemsOf } from '../../../../../infra/cli/status/problems/findProblems.ts';
import {
  describeSurvival,
  judgeSurvival,
  warnOfLayout,
} from '../../../../../infra/cli/status/warnings/survivedLosses.ts';
import { changeAgents, inRegions, regionNames } from '../inRegions.ts';

const [home, second, third] = regionNames;
const listSurvived = (facts: StatusFacts): readonly string[] | undefined =>
  judgeSurvival(facts)?.regions?.flatMap(({ region, isSurvived }) => (isSurvived ? region : []));

test.each([[[1, 1, 1]], [[2, 2, 1]], [[3, 2, 2]]])('%j survives the loss of each region', (layout) => {
  const facts = inRegions(layout);
  expect([listSurvived(facts), problemsOf(facts), warnOfLayout(facts)]).toEqual([regionNames, [], []]);
  expect(judgeSurvival(facts)).toMatchObject({ anyZone: true, secondRegion: true });
  expect(describeSurvival(facts)).toContain(`of ${home}: yes; of ${second}: yes; of ${third}: yes`);
});

test('3 + 1 + 1 needs its home, as its settings intend', () => {
  const facts = inRegions([3, 1, 1]);
  expect([listSurvived(facts), warnOfLayout(facts)]).toEqual([[second, third], []]);
});

test('with a member down, a warning names the regions that the cluster now needs', () => {
  const facts = changeAgents(inRegions([2, 2, 1]), { 2: { answersReads: false } });
  expect(listSurvived(facts)).toEqual([home, third]);
  expect(warnOfLayout(facts)[0]?.text).toContain(`the loss of ${second} stops the cluster`);
  expect(judgeSurvival(facts)?.secondRegion).toBe(false);
});

test('the losses are also judged while a region is silent', () => {
  const { intended: _, group, ...facts } = inRegions([1, 1, 1]);
  expect(listSurvived({ ...facts, group: { ...group, instances: group.instances.slice(0, 2) } })).toEqual([third]);
});

test('after a region is given up, the losses of the two others are still judged', () => {
  const { intended: _, ...facts } = inRegions([2, 0, 1]);
  const regions = regionNames.map((region, entry) => ({ region, entry }));
  const layout = [
    { region: home, members: 2 },
    { region: third, members: 1 },
  ];
  const givenUp = [{ region: second, members: [], layout, regions }];
  expect(describeSurvival({ ...facts, regions: layout, givenUp })).toMatch(new RegExp(`${home}: no.*${third}: yes`));
});

test.each([
  [[1, 1, 1], { 2: ['3'], 3: ['2'] }, 0],
  [[2, 2, 1], { 3: ['5'], 4: ['5'], 5: ['3', '4'] }, 1],
])('in %j, a broken link between the far regions is a warning before the home fails', (layout, lacking, members) => {
  const changes = Object.entries(lacking).map(([number, unconnectedPeers]) => [number, { unconnectedPeers }]);
  const facts = changeAgents(inRegions(layout), Object.fromEntries(changes));
  expect(problemsOf(facts)).toEqual([]);
  expect(warnOfLinks(facts)).toMatchObject([{ text: expect.stringContaining(`${second} and ${third}`) }]);
  expect([listSurvived(facts), judgeSurvival(facts)?.members]).toEqual([[second, third], members]);
});

test('the report of one end alone, or of a member that is down, is no broken link', () => {
  const lacksThird = { unconnectedPeers: ['3'] };
  expect(warnOfLinks(changeAgents(inRegions([1, 1, 1]), { 2: lacksThird }))).toEqual([]);
  const down = changeAgents(inRegions([1, 1, 1]), {
    2: lacksThird,
    3: { unconnectedPeers: ['2'], answersReads: false },
  });
  expect(warnOfLinks(down)).toEqual([]);
});
