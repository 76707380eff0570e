import { testSeededRestores } from './trials.ts';

testSeededRestores([{ seed: 1, versions: ['3.6.17', '3.7.4'], repeats: 1, restores: 5 }]);
