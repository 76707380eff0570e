/** The seconds until clients work again in each kind of partial failure. They are simulated, and repeat exactly. */
import { join } from 'node:path';
import { clientPort, peerPort } from '#model/dns/addresses.ts';
import { prepareTestCluster } from '../cluster/support/cluster.ts';
import { buildCluster, type Failure, type Plan } from '../simulation/cases/partial/plan.ts';
import { bundled } from '../simulation/machinery/node/bundle.ts';
import { createSimulation, simulatedReleases } from '../simulation/machinery/simulatedMachine.ts';
import type { measurePartialFailure } from './measurePartialFailure.ts';
import { printHeader, printRow } from './operation.ts';

/** With etcd's default timing, the last minor that has no pre-vote. */
const withoutPreVote = '3.4.15';

const failures: Readonly<Record<string, Failure>> = {
  'the link to one follower is cut': { kind: 'cut', from: 'region 0', to: 'region 1' },
  "the leader's peer port is closed": { kind: 'closedPort', from: 'peers', to: 'region 0', port: peerPort },
  'the leader cannot dial the others': { kind: 'closedPort', from: 'region 0', to: 'peers', port: peerPort },
  "the others' client port is closed to it": { kind: 'closedPort', from: 'region 0', to: 'peers', port: clientPort },
  'its round trips take 600 ms': { kind: 'slow', from: 'region 0', to: 'peers', roundTripMs: 600 },
  'its agent loses AWS': { kind: 'agents', at: 'region 0', lose: 'aws' },
};

/** Afterwards, this process finds the simulated releases of etcd in place of the real ones. */
export async function reportPartialFailures(etcd: string): Promise<void> {
  simulatedReleases();
  const bundle = await bundled(join(import.meta.dirname, 'measurePartialFailure.ts'));
  async function measure(plan: Plan): Promise<readonly string[]> {
    await prepareTestCluster(buildCluster(plan));
    const simulation = createSimulation({ seed: plan.seed, keepTrace: false });
    const run = simulation.load(bundle).measurePartialFailure as typeof measurePartialFailure;
    return simulation.passTime(run(simulation, plan));
  }
  const versions = [etcd, withoutPreVote];
  printHeader(['1 + 1 + 1, simulated seconds', ...versions.flatMap((one) => [`${one}: members`, `${one}: names`])]);
  for (const [name, failure] of Object.entries(failures)) {
    const plan = {
      seed: 1,
      members: [1, 1, 1],
      failures: [{ ...failure, afterSeconds: 0 }],
      lastsSeconds: 120,
    } as const;
    const cells: string[] = [];
    for (const version of versions) cells.push(...(await measure({ ...plan, etcd: version })));
    printRow([name, ...cells]);
  }
}
