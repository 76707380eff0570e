/** Registers a test for each scenario without a transcript, such as a redrive. Its story checks the result. */
import { expect, test } from '@jest/globals';
import { createTestSignal } from '../../../jest/lifecycle.ts';
import { steadySeed } from '../../machinery/random.ts';
import { runSchedule } from './runSchedule.ts';
import { redriveNames, type ScenarioName } from './scenarios.ts';

const timeoutMs = 900_000;

export function testRedrives(names: RegExp): void {
  testStories(redriveNames.filter((name) => names.test(name)));
}

export function testStories(names: readonly ScenarioName[]): void {
  test.each([...names])(
    '%s keeps all guarantees',
    async (scenario) => {
      const schedule = { scenario, seed: steadySeed, steps: [] };
      expect((await runSchedule(schedule, { signal: createTestSignal() })).violations).toEqual([]);
    },
    timeoutMs,
  );
}
