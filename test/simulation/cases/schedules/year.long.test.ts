/** The first weeks of a year of maintenance windows (year.ts). */
import { expect, test } from '@jest/globals';
import { createTestSignal } from '../../../jest/lifecycle.ts';
import { steadySeed } from '../../machinery/random.ts';
import { runSchedule } from './runSchedule.ts';

test('with a weekly window, no image gets 30 days old, no write is lost, and no operator is needed', async () => {
  const signal = createTestSignal();
  const { violations } = await runSchedule({ scenario: 'year', seed: steadySeed, steps: [] }, { signal });
  expect(violations).toEqual([]);
});
