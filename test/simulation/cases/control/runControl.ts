import { join } from 'node:path';
import { expect } from '@jest/globals';
import { prepareTestCluster } from '../../../cluster/support/cluster.ts';
import { bundled } from '../../machinery/node/bundle.ts';
import { createSimulation, simulatedReleases } from '../../machinery/simulatedMachine.ts';
import { controlCluster, type Played, type playControl } from './play.ts';
import type { ControlSchedule } from './schedule.ts';

let bundle: Promise<string> | undefined;

/** Plays a schedule on a new simulated machine. `TRACE=1` prints what happens. */
export async function runControl(schedule: ControlSchedule, isPaused: boolean): Promise<Played> {
  simulatedReleases();
  bundle ??= bundled(join(import.meta.dirname, 'play.ts'));
  // Work that only the first run does would change its timing.
  const [file] = await Promise.all([bundle, prepareTestCluster(controlCluster)]);
  const simulation = createSimulation({ seed: schedule.seed, keepTrace: process.env.TRACE !== undefined });
  const play = simulation.load(file).playControl as typeof playControl;
  const played = await simulation.passTime(play(simulation, schedule, isPaused), (schedule.seconds + 3_600) * 1_000);
  const { trace, violations } = simulation.watch;
  if (trace.length > 0) process.stdout.write(`${trace.join('\n')}\n`);
  expect(violations).toEqual([]);
  return played;
}
