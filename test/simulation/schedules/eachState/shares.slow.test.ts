import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { faultsOf } from '../faults.ts';
import { operationNames } from '../scenarios.ts';
import { atEachState, replayOf } from '../schedule.ts';
import { schedulesOfAllStates, shareFiles, shareOf } from './shares.ts';

test('the files run each fault in each operation exactly once', () => {
  const runsShare = (file: string) =>
    /^testShare\(import\.meta\.filename\)/m.test(readFileSync(join(import.meta.dirname, file), 'utf8'));
  const run = [...schedulesOfAllStates, ...shareFiles.filter(runsShare).flatMap(shareOf)];
  const all = operationNames.flatMap((name) => faultsOf(name).map((fault) => atEachState(name, fault)));
  expect(run.map(replayOf).sort()).toEqual(all.map(replayOf).sort());
});
