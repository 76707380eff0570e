import { join } from 'node:path';
import { playOnNewMachine } from '../../machinery/playOnNewMachine.ts';
import { buildCluster, type Plan } from './plan.ts';

export function runPlan(plan: Plan): Promise<void> {
  return playOnNewMachine(join(import.meta.dirname, 'play.ts'), 'playPartialFailures', plan, buildCluster(plan));
}
