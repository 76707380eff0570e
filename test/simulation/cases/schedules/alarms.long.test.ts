/** Alarms start, last and end with their problems, and planned work raises none. */
import { test } from '@jest/globals';
import { expectLabelled } from '../../../jest/expectations.ts';
import { createTestSignal } from '../../../jest/lifecycle.ts';
import { runSchedule } from './runSchedule.ts';
import { alarmNames } from './scenarios.ts';
import { replayOf } from './schedule.ts';

test.each([...alarmNames])('%s', async (scenario) => {
  const schedule = { scenario, seed: 1, steps: [] };
  const { violations } = await runSchedule(schedule, { signal: createTestSignal() });
  expectLabelled(violations, replayOf(schedule)).toEqual([]);
});
