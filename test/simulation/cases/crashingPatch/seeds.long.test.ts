/** Random patches that crash. `SEEDS=1-30` chooses others. */
import { test } from '@jest/globals';
import { chooseSeeds, listSeeds } from '../../../seeds.ts';
import { drawPlan } from './plan.ts';
import { runPlan } from './runPlan.ts';

test.each(chooseSeeds(listSeeds(1, 8), 4))(
  'the crashing patch of the seed %i ends on the old release, with every write',
  (seed) => runPlan(drawPlan(seed)),
);
