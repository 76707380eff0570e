import { testSeededRestores } from './trials.ts';

testSeededRestores([{ seed: 1, versions: ['3.6.18', '3.7.5'], repeats: 1, restores: 5 }]);
