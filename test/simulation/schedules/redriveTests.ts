/** Registers a test for each scenario of redrives. They have no transcripts: their stories check the results. */
import { expect, test } from '@jest/globals';
import { createTestSignal } from '../../jest/lifecycle.ts';
import { steadySeed } from '../random.ts';
import { runSchedule } from './runSchedule.ts';
import { redriveNames } from './scenarios.ts';

const timeoutMs = 900_000;

export function testRedrives(names: RegExp): void {
  test.each(redriveNames.filter((name) => names.test(name)))(
    '%s keeps all guarantees',
    async (scenario) => {
      const schedule = { scenario, seed: steadySeed, steps: [] };
      expect((await runSchedule(schedule, { signal: createTestSignal() })).violations).toEqual([]);
    },
    timeoutMs,
  );
}
