import { latestPatch } from '#model/versions/minors.ts';
import { testSeededRestores } from './trials.ts';

testSeededRestores([{ seed: 1, versions: [latestPatch('3.6'), latestPatch('3.7')], repeats: 1, restores: 5 }]);
