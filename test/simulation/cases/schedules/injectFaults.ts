/** Causes the faults of a schedule as states call their tasks. */
import type { TaskEvent } from '../../../../tasks/steps/dispatch.ts';
import { seeded } from '../../machinery/random.ts';
import type { Call } from './fault.ts';
import { faultNames, faults, faultsOf } from './faults.ts';
import { onlyHolderActs } from './invariants.ts';
import type { Detour } from './scenario.ts';
import { scenarios } from './scenarios.ts';
import type { Scene } from './scene.ts';
import type { Schedule, Step } from './schedule.ts';

export interface Injection {
  /** Its tasks fail until the next detour is set. */
  detour: Detour;
  end(): void;
}

export function injectFaults(scene: Scene, { scenario, seed, steps }: Schedule): Injection {
  const { lambda } = scene.cluster.localAws.services;
  const { invoke } = lambda;
  const starts = onlyHolderActs(scene);
  /** States at which a fault has occurred. */
  const struck = new Set<string>();
  const injection: Injection = { detour: {}, end: () => void Object.assign(lambda, { invoke }) };
  let calls = 0;
  let lastFault: Promise<unknown> = Promise.resolve();

  function lasts<T>(work: Promise<T>): Promise<T> {
    scene.lasting.add(work);
    return work.finally(() => scene.lasting.delete(work));
  }

  function cause({ fault, at }: Step, call: Call, state: string, number: number): void {
    // Independent of the other steps, so that a schedule can be shrunk.
    const random = seeded((seed * 1_000 + number) * faultsOf(scenario).length + faultNames.indexOf(fault));
    const forMs = Math.round(random.between(1_000, at === 'each' ? 8_000 : 40_000));
    const say = (details = '') => {
      scene.faults++;
      struck.add(state);
      scene.watch.count(`${state}: ${fault}`);
      scene.watch.say('FAULT', `${fault} at "${call.event.state}" ${details}`);
    };
    lastFault = lasts(
      Promise.resolve(faults[fault]({ scene, scenario: scenarios[scenario], call, random, forMs, say })),
    );
  }

  async function disturbed(name: string, event: TaskEvent, number: number) {
    const { failsAt, error: errorType = 'Detour' } = injection.detour;
    if (failsAt?.includes(event.state))
      return { payload: { errorType, errorMessage: 'a detour' }, functionError: 'Unhandled' } as const;
    const call: Call = { event, invoke: () => starts(event).then(() => invoke(name, event)) };
    const state = `${event.execution.split(':').at(-2)?.split('-').at(-1)}: ${event.state}`;
    for (const step of steps) {
      // Most states take milliseconds. Without this wait, one fault would hide those at the next states.
      if (step.at === 'each' && !struck.has(state)) await lastFault;
      const isDue = step.at === 'each' || step.at === event.state ? !struck.has(state) : step.at === number;
      if (isDue) cause(step, call, state, number);
    }
    return call.invoke();
  }

  lambda.invoke = (name, given) => {
    const event = given as TaskEvent;
    // Agents call the certificate signer. The function of a stopped execution can still act, so it lasts.
    return event.state === undefined ? invoke(name, given) : lasts(disturbed(name, event, calls++));
  };
  return injection;
}
