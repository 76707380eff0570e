/** What all faults of a schedule share. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { InvokeResult } from '../../../../infra/local/aws/lambda/index.ts';
import type { Disturbance } from '../../../../infra/local/aws/wire/disturbanceRules.ts';
import type { TaskEvent } from '../../../../tasks/steps/dispatch.ts';
import type { Random } from '../../machinery/random.ts';
import type { Scenario } from './scenario.ts';
import type { Scene } from './scene.ts';

/** A state is about to call its task. */
export interface Call {
  readonly event: TaskEvent;
  /** A fault can replace it, before its first `await`. */
  invoke(): Promise<InvokeResult>;
}

/** The circumstances of a fault that needs no call of a task. */
export interface Occasion {
  readonly scene: Scene;
  readonly random: Random;
  /** Duration of a fault that lasts. */
  readonly forMs: number;
  /** Adds the fault to the trace. A fault that is not possible at this moment does not call it. */
  say(details?: string): void;
}

export interface Moment extends Occasion {
  readonly scenario: Scenario;
  readonly call: Call;
}

/** Causes a fault, and resolves once it has ended. */
export type Fault = (moment: Moment) => unknown;

/** Applies rules to the calls of agents and tasks. The operator's calls are not disturbed. */
export async function disturb({ scene, forMs }: Occasion, ...rules: readonly Disturbance[]): Promise<void> {
  const { disturbances } = scene.cluster.localAws.services;
  const handles = rules.map((rule) => disturbances.add({ caller: /:assumed-role\//, ...rule }));
  for (const rule of rules) scene.disturbed.add(rule);
  await sleep(forMs);
  for (const rule of rules) scene.disturbed.delete(rule);
  for (const handle of handles) handle.remove();
}

/** Returns the duration of a fault that outlasts retries and confirmations: up to 7 minutes. */
export function forMinutes({ forMs }: Occasion): number {
  return 10 * forMs;
}
