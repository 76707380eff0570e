import { expect, test } from 'vitest';
import { clockProblems } from '../../../../tasks/shared/decide/clusterProblems.ts';
import { surveyOf } from './surveys.ts';

test.each([
  [89_999, ['the clock of i-1 is 10 s off: check its time synchronization (chronyd)']],
  [90_000, []],
  [101_000, []],
  [150_000, []],
  [160_000, ['the clock of i-1 is 20 s off: check its time synchronization (chronyd)']],
])('a slow answer is not a wrong clock: query from 100 s to 140 s, clock at %i ms', (clockMs, problems) => {
  const survey = { ...surveyOf('i-1', {}, { clockMs }), askedAtMs: 100_000, answeredAtMs: 140_000 };
  expect(clockProblems(survey)).toEqual(problems);
});
