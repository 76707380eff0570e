/** All faults of a schedule. */
import { setTimeout as sleep } from 'node:timers/promises';
import { starterOf, stop } from '../../../cluster/support/executions.ts';
import { awsFaults } from './awsFaults.ts';
import { darkFaults } from './darkRegion.ts';
import type { Fault, Moment } from './fault.ts';
import { hostFaults } from './hostFaults.ts';
import { oldFaults } from './oldCluster.ts';
import { running } from './operator.ts';
import { outages } from './outages.ts';
import { regionFaults } from './regionFaults.ts';
import { spaceFaults } from './spaceFaults.ts';

/** The function of the state still runs, in half of the cases so late that another execution has begun. */
async function stopExecution({ scene, call, random, forMs, say }: Moment): Promise<void> {
  const { invoke } = call;
  const delayMs = random.pick([50, forMs]);
  call.invoke = () => sleep(delayMs).then(invoke);
  say(`and its task starts after ${delayMs} ms`);
  for (const arn of await running(scene)) await stop(scene.cluster, arn);
}

const stopAnd =
  (action: 'rollBack' | 'abandon'): Fault =>
  async (moment) => {
    const { machine, actions = [] } = moment.scenario;
    if (!actions.includes(action)) return;
    await stopExecution(moment);
    await starterOf(machine)(moment.scene.cluster, { action });
  };

const anywhere = {
  ...awsFaults,
  ...hostFaults,
  ...spaceFaults,
  operatorStops: stopExecution,
  operatorRollsBack: stopAnd('rollBack'),
  operatorAbandons: stopAnd('abandon'),
  operatorStartsAgain({ scene, scenario, say }) {
    say();
    return starterOf(scenario.machine)(scene.cluster, scenario.request);
  },
  operatorStartsAnother({ scene, say }) {
    say('RotateInstances');
    return starterOf('RotateInstances')(scene.cluster, { reason: 'simulation' });
  },
} satisfies Record<string, Fault>;

export const faults = { ...anywhere, ...oldFaults, ...outages, ...darkFaults, ...regionFaults };

export type FaultName = keyof typeof faults;
export const faultNames = Object.keys(faults) as readonly FaultName[];
export const outageFaults = Object.keys(outages) as readonly FaultName[];

/** Returns the faults that can occur in a scenario at any time. */
export function faultsOf(scenario: string): readonly FaultName[] {
  return Object.keys({ ...anywhere, ...(scenario.startsWith('AdoptCluster/') && oldFaults) }) as FaultName[];
}

/** An execution must succeed in spite of these: one of them at each of its states, or each of them once. */
export const tolerated: readonly FaultName[] = [
  'lambdaDiesBefore',
  'lambdaDiesAfter',
  'lambdaDiesHalfway',
  'lambdaRunsTwice',
  'lambdaIsSlow',
  'lambdaIsThrottled',
  'agentCrashes',
  'commandRepeats',
  'callbackIsLost',
];
