import { expect, test } from '@jest/globals';
import { warnOfExposedRegions } from '../../../../tasks/cluster/decide/regionExposure.ts';

const replaceAll = (layout: readonly number[]) =>
  layout.map((voters, at) => ({ region: `region-${at + 1}`, voters, isReplaced: voters > 0 }));

test.each([
  [[3], []],
  [[3, 0], []],
  [[4, 1], []],
  [[2, 1], ['region-2']],
  [[3, 2], ['region-2']],
  [[2, 3], ['region-1']],
  [[3, 2, 2], ['region-1']],
  [[2, 0, 1], ['region-3']],
  [
    [2, 2, 1],
    ['region-1', 'region-2'],
  ],
  [
    [1, 1, 1],
    ['region-1', 'region-2', 'region-3'],
  ],
])('the replacements of %j depend on %j for a while', (layout, regions) => {
  expect(warnOfExposedRegions(replaceAll(layout), {})).toEqual(regions.map((name) => expect.stringContaining(name)));
});

test('that time grows with the drain', () => {
  const readSeconds = (facts: object) =>
    Number(/(\d+) s /.exec(warnOfExposedRegions(replaceAll([3, 2]), facts).join())?.[1]);
  expect(readSeconds({ recordTtlSeconds: 70 }) - readSeconds({ recordTtlSeconds: 10 })).toBe(60);
  expect(readSeconds({ hasLoadBalancer: true })).toBeGreaterThan(readSeconds({}));
});
