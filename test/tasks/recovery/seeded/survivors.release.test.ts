/** 50 recoveries for each seed. `SEEDS=1-6` runs 300. */
import { chooseSeeds, listSeeds } from '../../../seeds.ts';
import { testSeededSurvivors } from './survivorTrials.ts';

const versions = ['3.5.37', '3.6.18', '3.7.5'] as const;

testSeededSurvivors(
  chooseSeeds(listSeeds(1, 3), 1).map((seed) => ({ seed, version: versions[seed % 3] ?? versions[0], recoveries: 47 })),
);
