import { testSeededSurvivors } from './survivorTrials.ts';

testSeededSurvivors([{ seed: 1, version: '3.6.18', recoveries: 2 }]);
