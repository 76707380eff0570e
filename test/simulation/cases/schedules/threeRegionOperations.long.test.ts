/** Each operation succeeds at its first attempt in three regions. */

import { tmpdir } from 'node:os';
import { test } from '@jest/globals';
import { expectLabelled } from '../../../jest/expectations.ts';
import { createWorker } from '../../machinery/worker.ts';
import { threeRegionOperationNames } from './scenarios.ts';
import { replayOf } from './schedule.ts';

const run = createWorker(tmpdir());

test.each(threeRegionOperationNames)('%s keeps all guarantees', async (scenario) => {
  const schedule = { scenario, seed: 1, steps: [] };
  expectLabelled((await run(schedule)).violations, replayOf(schedule)).toEqual([]);
});
