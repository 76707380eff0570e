import { join } from 'node:path';
import { prepareTestCluster } from '../../../cluster/support/cluster.ts';
import { playOnNewMachine } from '../../machinery/playOnNewMachine.ts';
import { simulatedReleases } from '../../machinery/simulatedMachine.ts';
import { buildCluster, buildReturningCluster, type LossPlan, type Plan } from './plan.ts';

export async function runPlan(plan: Plan): Promise<void> {
  simulatedReleases();
  if (plan.sequel === 'delete') await prepareTestCluster(buildReturningCluster(plan));
  await playOnNewMachine(join(import.meta.dirname, 'play.ts'), 'playKeptDisks', plan, buildCluster(plan));
}

export async function runLossPlan(plan: LossPlan): Promise<void> {
  simulatedReleases();
  await playOnNewMachine(join(import.meta.dirname, 'playLoss.ts'), 'playLoss', plan, buildCluster(plan));
}
