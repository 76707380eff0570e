/** Longer histories of each minor that reports revisions. `SEEDS=5-20` runs other seeds. */
import { chooseSeeds, listSeeds } from '../../../seeds.ts';
import { testSeededRestores } from './trials.ts';

const upgrades = [
  ['3.4.15', '3.5.37'],
  ['3.5.37', '3.6.18'],
  ['3.6.18', '3.7.5'],
  ['3.7.5', '3.7.5'],
] as const;
const seeds = chooseSeeds(listSeeds(1, 4), 2);

testSeededRestores(
  seeds.map((seed) => ({ seed, versions: upgrades[seed % upgrades.length] ?? upgrades[0], repeats: 3, restores: 26 })),
);
