/** One or two random partial failures last for minutes. `SEEDS=1-40` chooses others. */
import { test } from '@jest/globals';
import { chooseSeeds, listSeeds } from '../../../seeds.ts';
import { drawPlan } from './plan.ts';
import { runPlan } from './runPlan.ts';

test.each(chooseSeeds(listSeeds(8, 10), 5))(
  'in the partial failures of seed %i, no action or advice does harm',
  (seed) => runPlan(drawPlan(seed)),
  900_000,
);
