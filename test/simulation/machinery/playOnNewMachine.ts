import { expect } from '@jest/globals';
import { prepareTestCluster, type TestClusterOptions } from '../../cluster/support/cluster.ts';
import { newFolder } from '../../folders.ts';
import { bundled } from './node/bundle.ts';
import { createSimulation, type Simulation, simulatedReleases } from './simulatedMachine.ts';
import { tryWays } from './waysOut.ts';

const bundles = new Map<string, Promise<string>>();

/**
 * Plays a plan on a new simulated machine. `TRACE=1` prints what happens.
 * @param path of the file that exports the function `name`
 * @param cluster the one that this function creates
 */
export async function playOnNewMachine<Plan extends { readonly seed: number }>(
  path: string,
  name: string,
  plan: Plan,
  cluster: TestClusterOptions,
): Promise<void> {
  simulatedReleases();
  const bundle = bundles.get(path) ?? bundled(path);
  bundles.set(path, bundle);
  const [file] = await Promise.all([bundle, prepareTestCluster(cluster)]);
  const simulation = createSimulation({ seed: plan.seed, keepTrace: process.env.TRACE !== undefined });
  // With Route 53's usual delay, most of a run would be the drains.
  const env = { TMPDIR: newFolder(), LOCAL_AWS_DNS_DELAY_MS: '4000' };
  const play = simulation.load(file, env)[name] as (simulation: Simulation, plan: Plan) => Promise<void>;
  const { trace, violations } = simulation.watch;
  try {
    await simulation.passTime(play(simulation, plan));
  } finally {
    if (trace.length > 0) process.stdout.write(`${[JSON.stringify(plan), ...trace].join('\n')}\n`);
  }
  expect([...violations, ...(await tryWays(simulation.ways))]).toEqual([]);
}
