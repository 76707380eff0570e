import { latestPatch } from '#model/versions/minors.ts';
import { testSeededSurvivors } from './survivorTrials.ts';

testSeededSurvivors([{ seed: 1, version: latestPatch('3.6'), recoveries: 2 }]);
