/** A far region goes dark for good while its instance is replaced. `FIGURES=1` prints how the schedules have ended. */

import { tmpdir } from 'node:os';
import { afterAll, test } from '@jest/globals';
import { expectLabelled } from '../../../jest/expectations.ts';
import { chooseSeeds } from '../../../seeds.ts';
import { createWorker } from '../../machinery/worker.ts';
import { replayOf, type Schedule } from './schedule.ts';

const run = createWorker(tmpdir());
const endings: string[] = [];

afterAll(() => {
  if (process.env.FIGURES) process.stderr.write(`${endings.join('\n')}\n`);
});

test.each(chooseSeeds([1, 2, 3], 3))(
  'the advice ends with a cluster that serves, or the refusal names the interrupted change, with seed %i',
  async (seed) => {
    const schedule: Schedule = { scenario: 'drawn/darkReplacement', seed, steps: [] };
    const { violations, counts } = await run(schedule);
    endings.push(`${seed}: ${[...counts.keys()].filter((name) => name.startsWith('dark replacements'))}`);
    expectLabelled(violations, replayOf(schedule)).toEqual([]);
  },
);
