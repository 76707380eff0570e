/** Longer histories of each minor that reports revisions. `SEEDS=5-20` runs other seeds. */
import { latestPatch } from '#model/versions/minors.ts';
import { chooseSeeds } from '../../../seeds.ts';
import { testSeededRestores } from './trials.ts';

const upgrades = [
  ['3.4.15', latestPatch('3.5')],
  [latestPatch('3.5'), latestPatch('3.6')],
  [latestPatch('3.6'), latestPatch('3.7')],
  [latestPatch('3.7'), latestPatch('3.7')],
] as const;
// The fixed seeds of largeValues.long.test.ts have the other two upgrades.
const seeds = chooseSeeds([1, 4], 2);

testSeededRestores(
  seeds.map((seed) => ({ seed, versions: upgrades[seed % upgrades.length] ?? upgrades[0], repeats: 3, restores: 26 })),
);
