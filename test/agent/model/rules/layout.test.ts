import { expect, test } from '@jest/globals';
import { assess, type Member } from '#model/rules/assessment.ts';
import { judgeLayout, judgePlaces, judgeRegionLosses, spreadEvenly } from '#model/rules/layout.ts';

/** Each letter is a voter's zone, and a capital is a voter that is down. From x on, zones are in the second region. */
function judge(letters: string) {
  const members = [...letters].map((letter, at): Member => {
    const zone = letter.toLowerCase();
    return { id: `${at}`, zone, region: zone < 'x' ? 'home' : 'second', state: zone === letter ? 'serving' : 'down' };
  });
  const { spareVoters, criticalZones, criticalRegions } = judgePlaces(assess({ members, lists: [members] }));
  return [spareVoters, [...criticalZones, ...criticalRegions].map(({ name }) => name).join(' ')];
}

test.each([
  ['a', 0, 'a home'],
  ['ab', 0, 'a b home'],
  ['abc', 1, 'home'],
  ['aab', 1, 'a home'],
  ['abC', 0, 'a b home'],
  ['ABC', -2, ''],
  ['aabc', 1, 'a home'],
  ['aabbc', 2, 'home'],
  ['aabBc', 1, 'a home'],
  ['abcxy', 2, 'home'],
  ['abCxy', 1, 'home second'],
  ['abxy', 1, 'home second'],
])('the voters %s can lose %i more, and need: %s', (letters, spare, needed) => {
  expect(judge(letters)).toEqual([spare, needed]);
});

test.each([3, 5, 7])('%i balanced voters survive the loss of one of three zones, but not of two', (voters) => {
  expect(judgeLayout(spreadEvenly(voters, 3)).criticalZones).toEqual([]);
  expect(judgeLayout(spreadEvenly(voters, 2)).criticalZones).toHaveLength(1);
});

test.each([
  [
    [1, 1, 1],
    [true, true, true],
  ],
  [
    [2, 2, 1],
    [true, true, true],
  ],
  [
    [3, 2, 2],
    [true, true, true],
  ],
  [
    [3, 2, 1],
    [false, true, true],
  ],
  [
    [3, 1, 1],
    [false, true, true],
  ],
  [
    [3, 2, 0],
    [false, true, true],
  ],
  [
    [3, 3],
    [false, false],
  ],
])('regions with %j voters can be lost: %j', (counts, survived) => {
  const regions = counts.map((voters, at) => ({ region: `region ${at}`, voters }));
  expect(judgeRegionLosses(regions).map(({ isSurvived }) => isSurvived)).toEqual(survived);
});
