/** A region stays dark: on an idle cluster, during an operation, and with a lost quorum. */

import { tmpdir } from 'node:os';
import { test } from '@jest/globals';
import { expectLabelled } from '../../../jest/expectations.ts';
import { chooseSeeds } from '../../../seeds.ts';
import { createWorker } from '../../machinery/worker.ts';
import { darkNames, givenUpNames } from './scenarios.ts';
import { replayOf, type Schedule, scheduleOf } from './schedule.ts';

const run = createWorker(tmpdir());

async function expectNoViolation(schedule: Schedule): Promise<void> {
  expectLabelled((await run(schedule)).violations, replayOf(schedule)).toEqual([]);
}

test.each(chooseSeeds([1, 2, 3, 4, 5], 5))('printed advice leads out of the dark region of schedule %i', (seed) =>
  expectNoViolation(scheduleOf(seed, darkNames)),
);

test.each(givenUpNames)('%s keeps all guarantees', (scenario) => expectNoViolation({ scenario, seed: 1, steps: [] }));
