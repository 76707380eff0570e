/** A cluster in three regions loses one of them, or a link: while it is idle, and during operations. */

import { tmpdir } from 'node:os';
import { test } from '@jest/globals';
import { expectLabelled } from '../../../jest/expectations.ts';
import { chooseSeeds, listSeeds } from '../../../seeds.ts';
import { createWorker } from '../../machinery/worker.ts';
import { regionOutageNames } from './scenarios.ts';
import { replayOf, scheduleOf } from './schedule.ts';

const run = createWorker(tmpdir());

test.each(chooseSeeds(listSeeds(1, regionOutageNames.length), 5))('schedule %i keeps all guarantees', async (seed) => {
  const schedule = scheduleOf(seed, regionOutageNames);
  expectLabelled((await run(schedule)).violations, replayOf(schedule)).toEqual([]);
});
