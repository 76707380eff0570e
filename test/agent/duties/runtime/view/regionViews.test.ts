import { expect, test } from '@jest/globals';
import { type AutoScalingGroup, NoSuchGroup } from '../../../../../agent/clients/aws/group.ts';
import { createRegionViews, listRegions } from '../../../../../agent/duties/runtime/view/regionViews.ts';
import { partly } from '../../../../partly.ts';
import { contextWith } from '../../context.ts';
import { inOrder } from '../../trace.ts';

let nowMs = 0;
const three = { desiredCapacity: 3 };

/** Returns a function that reads the demand of the regions `far` and `own`. The settings name only the first. */
function demands(
  far: () => Promise<Partial<AutoScalingGroup>>,
  own: () => Promise<Partial<AutoScalingGroup>> = inOrder(three),
) {
  const instancesIn = (region: string) => ({ group: region === 'far' ? far : own, withTag: inOrder([]) });
  const view = createRegionViews(
    contextWith({ identity: { region: 'own' }, instancesIn, clock: { monotonicMs: () => nowMs } }),
  );
  return async () =>
    (await view(partly({ regions: [{ region: 'far' }] }))).map(({ wanted, reason }) => wanted ?? reason);
}

test.each([
  ['does not exist', new NoSuchGroup()],
  ['is being deleted', { ...three, deleting: true }],
])('a region whose group %s wants no members', async (_, group) => {
  expect(await demands(inOrder(group))()).toEqual([0, 3]);
});

test('another region that does not answer is unknown, and is queried again after 5 s', async () => {
  const read = demands(inOrder(new Error('timed out'), three));
  const seen = [];
  for (nowMs of [1_000, 5_999, 6_000]) seen.push((await read())[0]);
  expect(seen).toEqual(['timed out', 'timed out', 3]);
});

test('there is no view if the agent’s own region does not answer', async () => {
  await expect(demands(inOrder(three), inOrder(new Error('timed out')))()).rejects.toThrow('timed out');
});

test('the agent’s own region is read once if the settings name it', () => {
  expect(listRegions(partly({ regions: [{ region: 'own' }, { region: 'far' }] }), 'own')).toEqual(['own', 'far']);
});
