/** Random deployments and rollbacks, on an idle cluster and around operations. `SEEDS=1-30` chooses others. */
import { test } from '@jest/globals';
import { chooseSeeds, listSeeds } from '../../../seeds.ts';
import { drawPlan } from './plan.ts';
import { runPlan } from './runPlan.ts';

test.each(chooseSeeds(listSeeds(1, 8), 4))(
  'the deployments of the seed %i do no harm',
  (seed) => runPlan(drawPlan(seed)),
  900_000,
);
