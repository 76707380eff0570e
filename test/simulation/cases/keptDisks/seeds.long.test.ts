/** Random instances stop, die and return. `SEEDS=1-40` chooses others. */
import { test } from '@jest/globals';
import { chooseSeeds, listSeeds } from '../../../seeds.ts';
import { drawPlan } from './plan.ts';
import { runPlan } from './runPlan.ts';

test.each(chooseSeeds(listSeeds(1, 8), 4))(
  'the seed %i loses no acknowledged write, and leaves no instance behind',
  (seed) => runPlan(drawPlan(seed)),
  900_000,
);
