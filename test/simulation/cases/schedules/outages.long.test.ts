/** Random schedules with a dead host, a stopped instance or a lost quorum during an operation. */

import { tmpdir } from 'node:os';
import { test } from '@jest/globals';
import { expectLabelled } from '../../../jest/expectations.ts';
import { chooseSeeds } from '../../../seeds.ts';
import { createWorker } from '../../machinery/worker.ts';
import { outageNames } from './scenarios.ts';
import { replayOf, scheduleOf } from './schedule.ts';

const run = createWorker(tmpdir());

test.each(chooseSeeds([7001, 7002, 7003], 7))('the schedule %i with an outage keeps all guarantees', async (seed) => {
  const schedule = scheduleOf(seed, outageNames);
  expectLabelled((await run(schedule)).violations, replayOf(schedule)).toEqual([]);
});
