import { expect, test } from '@jest/globals';
import { sortForRestart } from '../../../../tasks/cluster/decide/clusterFacts.ts';
import { surveyOf } from './surveys.ts';

test('members are changed in the order of their names, and the leader last', () => {
  const surveys = ['i-1', 'i-3', 'i-2'].map((name) => surveyOf(name, { leader: 'i-1' }));
  for (const given of [surveys, surveys.toReversed()])
    expect(sortForRestart(given).map(({ member }) => member)).toEqual(['i-2', 'i-3', 'i-1']);
});
