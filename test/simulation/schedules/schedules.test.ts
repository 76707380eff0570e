/** One random schedule for each scenario. `npm run simulate` runs more of them. */
import { expect, test } from 'vitest';
import { runSchedule } from './runSchedule.ts';
import { scenarioNames } from './scenarios.ts';
import { replayOf, scheduleOf } from './schedule.ts';

const schedules = scenarioNames.map((_, index) => scheduleOf(14 + index, scenarioNames));

test.each(schedules)('$scenario keeps all guarantees, seed $seed', async (schedule) => {
  const { violations } = await runSchedule(schedule);
  expect(violations, replayOf(schedule)).toEqual([]);
});
