/** A sample of random schedules, and those that have found a defect. `npm run simulate` runs more of them. */

import { test } from '@jest/globals';
import { expectLabelled } from '../../../jest/expectations.ts';
import { createTestSignal } from '../../../jest/lifecycle.ts';
import { chooseSeeds } from '../../../seeds.ts';
import { runSchedule } from './runSchedule.ts';
import { operationNames, type ScenarioName } from './scenarios.ts';
import { replayOf, type Schedule, scheduleOf, stepsIn } from './schedule.ts';

async function keepsGuarantees(schedule: Schedule): Promise<void> {
  const { violations } = await runSchedule(schedule, { signal: createTestSignal() });
  expectLabelled(violations, replayOf(schedule)).toEqual([]);
}

test.each(chooseSeeds([4], 12))('the random schedule %i keeps all guarantees', (seed) =>
  keepsGuarantees(scheduleOf(seed, operationNames)),
);

test.each<[string, ScenarioName, number, string]>([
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
])('%s', (_, scenario, seed, faults) => keepsGuarantees({ scenario, seed, steps: stepsIn(faults) }));
