/** The test of programmingErrors.long.test.ts. Its times are simulated. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, test } from '@jest/globals';
import { defaultEtcdVersion } from '../../../../infra/cdk/settings/settingsSchema.ts';
import { createdCluster, type TestCluster } from '../../../cluster/support/cluster.ts';
import { upgrade } from '../../../cluster/support/executions.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';

let violations: string[];
let cluster: TestCluster;
afterAll(() => cluster.close());

// biome-ignore lint/suspicious/noExportsInTest: inSimulation.ts calls it
export function useSimulation({ watch }: Simulation): void {
  violations = watch.violations as string[];
}

test('each error is logged once, names its function, and fails the simulation', async () => {
  cluster = await createdCluster({ members: 1, etcd: defaultEtcdVersion, assembly: process.env.BROKEN_ASSEMBLY ?? '' });
  await upgrade(cluster, { to: 'latest', dryRun: true });
  await sleep(120_000);
  // Takes them out, because this simulation has to pass.
  const functions = violations.splice(0).map((text) => /logged: TypeError.*\n +at (\w+)/.exec(text)?.[1] ?? text);
  expect(functions.sort()).toEqual([
    expect.stringMatching(/uncaught: TypeError.*\n +at planUpgrade/),
    'describeSecurity',
    'planUpgrade',
    'workAlsoUnderLock',
  ]);
});
