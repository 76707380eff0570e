/** A sample of random schedules, and those that have found a defect. `npm run simulate` runs more of them. */
import { expect, test } from 'vitest';
import { runSchedule } from './runSchedule.ts';
import { operationNames, type ScenarioName } from './scenarios.ts';
import { replayOf, type Schedule, scheduleOf, stepsIn } from './schedule.ts';

async function keepsGuarantees(schedule: Schedule, signal: AbortSignal): Promise<void> {
  const { violations } = await runSchedule(schedule, { signal });
  expect(violations, replayOf(schedule)).toEqual([]);
}

test.for([4, 5, 9])('the random schedule %i keeps all guarantees', (seed, { signal }) =>
  keepsGuarantees(scheduleOf(seed, operationNames), signal),
);

test.for<[string, ScenarioName, number, string]>([
  [
    'a rollback restores the group that a stopped execution changes after the plan',
    'RollingUpgrade/replace',
    1,
    'operatorRollsBack@Begin the rotation',
  ],
  [
    'an upgrade resumes while the group has an additional instance',
    'RollingUpgrade/replace',
    1,
    'operatorStops@Add an instance',
  ],
  [
    'a resumed upgrade does not restart the members to delete the v2 keys again',
    'RollingUpgrade/inPlace',
    1,
    'operatorStops@Take a raft snapshot on the member',
  ],
])('%s', ([, scenario, seed, faults], { signal }) =>
  keepsGuarantees({ scenario, seed, steps: stepsIn(faults) }, signal),
);
