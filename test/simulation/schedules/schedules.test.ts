/** One random schedule for each operation, and the safety scenarios. `npm run simulate` runs more of them. */
import { expect, test } from 'vitest';
import { runSchedule } from './runSchedule.ts';
import { operationNames, safetyNames } from './scenarios.ts';
import { replayOf, type Schedule, scheduleOf } from './schedule.ts';

const schedules: readonly Schedule[] = [
  ...operationNames.map((_, index) => scheduleOf(14 + index, operationNames)),
  ...safetyNames.map((scenario) => ({ scenario, seed: 1, steps: [] })),
];

test.each(schedules)('$scenario keeps all guarantees, seed $seed', async (schedule) => {
  const { violations } = await runSchedule(schedule);
  expect(violations, replayOf(schedule)).toEqual([]);
});
