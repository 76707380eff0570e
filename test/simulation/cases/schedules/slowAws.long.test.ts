/** Each operation succeeds if AWS takes its longest times, and its functions are inactive. */
import { tmpdir } from 'node:os';
import { test } from '@jest/globals';
import { expectLabelled } from '../../../jest/expectations.ts';
import { createWorker } from '../../machinery/worker.ts';
import type { ScenarioName } from './scenarios.ts';
import { replayOf } from './schedule.ts';

const run = createWorker(tmpdir());

test.each<ScenarioName>([
  'ClusterBootstrap/twoRegions',
  'quick/authority',
  'quick/maintenance',
  'quick/replace',
  'quick/tls',
  'AdoptCluster/2.3',
  'Drill/terminate',
  'MultiregionMigration/spread',
  'RecoverCluster/all',
  'RestoreKeys',
  'TestRestore',
])('%s succeeds, and keeps all guarantees', async (scenario) => {
  const schedule = { scenario, seed: 1, steps: [], isSlow: true };
  expectLabelled((await run(schedule)).violations, replayOf(schedule)).toEqual([]);
});
