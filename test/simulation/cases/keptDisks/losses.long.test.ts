/** All members are lost, and the operator waits for up to a week. `SEEDS=1-40` chooses other seeds. */
import { test } from '@jest/globals';
import { chooseSeeds, listSeeds } from '../../../seeds.ts';
import { drawLossPlan, type LossPlan } from './plan.ts';
import { runLossPlan } from './runPlan.ts';

const unseen: LossPlan = {
  seed: 1,
  members: 3,
  hasSurvivor: false,
  missing: ['s3', 'dynamodb'],
  outageSeconds: 60,
  waitsHours: 0,
  hookSeconds: 150,
};

test.each<[string, Partial<LossPlan>]>([
  ['a survivor is started', { hasSurvivor: true }],
  ['a survivor is started, and EC2 has forgotten the others', { hasSurvivor: true, waitsHours: 1.5 }],
  ['EC2 has forgotten all members', { waitsHours: 2 }],
])(
  'writes that only lost members had are not dropped without a confirmation if %s',
  (_, plan) => runLossPlan({ ...unseen, ...plan }),
  900_000,
);

test.each(chooseSeeds(listSeeds(1, 6), 3))(
  'the seed %i loses no write beyond the RPO without a confirmation',
  (seed) => runLossPlan(drawLossPlan(seed)),
  900_000,
);
