/** The agents' calls to AWS. The simulation counts them, so they do not depend on the machine. */
import { join } from 'node:path';
import { bundled } from '../simulation/machinery/node/bundle.ts';
import { createSimulation } from '../simulation/machinery/simulatedMachine.ts';
import type { countCalls } from './countCalls.ts';

/** Afterwards, this process finds the simulated releases of etcd in place of the real ones. */
export async function reportCalls(): Promise<void> {
  const simulation = createSimulation({ seed: 1, keepTrace: false });
  const bundle = await bundled(join(import.meta.dirname, 'countCalls.ts'));
  const count = simulation.load(bundle).countCalls as typeof countCalls;
  await simulation.passTime(count((what, figures) => process.stdout.write(`${what}: ${JSON.stringify(figures)}\n`)));
}
