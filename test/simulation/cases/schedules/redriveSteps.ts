/** An operator who stops executions at their states, and redrives them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'expect';
import type { TaskEvent } from '../../../../tasks/steps/dispatch.ts';
import { redrive, starterOf, stop } from '../../../cluster/support/executions.ts';
import { lockOf } from '../../../cluster/support/record.ts';
import type { Scene } from './scene.ts';
import { failureOf } from './waits.ts';

/** The execution is stopped before the task runs, or after it has run; or the task fails. */
export type Interruption = 'before' | 'after' | 'fails';

export interface Operator {
  /** Decides for each task. */
  interrupts: (event: TaskEvent) => Interruption | null;
  /** The execution to stop. Default: that of the task. */
  stopsInstead?: string;
  /** The tasks that have succeeded since the last redrive. */
  readonly succeeded: TaskEvent[];
  /** Starts an execution, interrupts it at a task, and returns that task's event once the execution has ended. */
  interrupted(machine: string, input: object, task: string, how: Interruption): Promise<TaskEvent>;
  /** @returns as `failureOf` */
  redrive(execution: string): Promise<string | null>;
}

/** Returns the execution that holds the lock for a task. */
export const topOf = ({ parent, execution }: TaskEvent): string => parent?.execution ?? execution;

const failure = { payload: { errorType: 'Detour', errorMessage: 'a detour' }, functionError: 'Unhandled' } as const;

/** Also reports each task that works with a fencing token from before a redrive. */
export function createOperator(scene: Scene): Operator {
  const { cluster, watch } = scene;
  const { lambda } = cluster.localAws.services;
  const { invoke } = lambda;
  const staleTokens = new Map<string, number>();

  const operator: Operator = {
    interrupts: () => null,
    succeeded: [],
    async interrupted(machine, input, task, how) {
      const events: TaskEvent[] = [];
      operator.interrupts = (event) => (event.task === task && events.push(event) > 0 ? how : null);
      const ended = await failureOf(scene, await starterOf(machine)(cluster, input));
      operator.interrupts = () => null;
      expect([ended, events.length > 0]).toEqual([expect.any(String), true]);
      return events[0] as TaskEvent;
    },
    async redrive(execution) {
      staleTokens.set(execution, (await lockOf(cluster))?.token ?? 0);
      operator.succeeded.length = 0;
      watch.say('OPERATOR', `redrives ${execution}`);
      await redrive(cluster, execution);
      return failureOf(scene, execution);
    },
  };

  lambda.invoke = async (name, given) => {
    const event = given as TaskEvent;
    if (event.state === undefined) return invoke(name, given);
    const how = operator.interrupts(event);
    const { token = Number.POSITIVE_INFINITY } = event.input as { token?: number };
    const isStale = token <= (staleTokens.get(topOf(event)) ?? 0) && event.task !== 'releaseLock';
    if (how !== null) watch.say('FAULT', `${how} at "${event.state}"`);
    if (how === 'fails') return failure;
    // An agent can finish its state before the task returns, so the stop always comes first.
    if (how !== null) await stop(cluster, operator.stopsInstead ?? topOf(event));
    const running = how === 'before' ? Promise.resolve(failure) : invoke(name, event);
    scene.lasting.add(running);
    const answer = await running.finally(() => scene.lasting.delete(running));
    if (answer.functionError !== undefined) return answer;
    if (isStale) watch.violated(`"${event.state}" has worked with the token ${token} from before the redrive`);
    operator.succeeded.push(event);
    return answer;
  };
  return operator;
}

/** Redrives an execution, which must do nothing but explain its refusal. */
export async function expectRefusal(operator: Operator, execution: string, advice: string): Promise<void> {
  const ended = await operator.redrive(execution);
  expect(ended).toMatch(/^FAILED Redriven /);
  expect(ended).toContain(advice);
  const tasks = operator.succeeded.map(({ task }) => task);
  expect(tasks.filter((task) => !['explainFailure', 'releaseLock'].includes(task))).toEqual([]);
}

/**
 * Runs an operation, and stops it once at each state that it enters. A redrive must continue it if it holds the lock.
 * @param keyOf returns the same for states of which only the first is stopped
 * @returns the tasks at which it was stopped
 */
export async function redriveAtEachState(
  scene: Scene,
  { machine, request }: { readonly machine: string; readonly request: object },
  how: Interruption,
  keyOf: (state: string) => string,
): Promise<ReadonlySet<string>> {
  const operator = createOperator(scene);
  const stopped = new Map<string, string>();
  operator.interrupts = ({ execution, state, task }) => {
    const key = `${execution.split(':').at(-2)} ${keyOf(state)}`;
    if (stopped.has(key)) return null;
    stopped.set(key, task);
    return how;
  };
  let execution = await starterOf(machine)(scene.cluster, request);
  for (let [ended, halts] = [await failureOf(scene, execution), 0]; ended !== null;) {
    await Promise.all(scene.lasting);
    const holdsLock = (await lockOf(scene.cluster))?.holder === execution;
    if (ended.startsWith('ABORTED')) ended = await operator.redrive(execution);
    else if (holdsLock) {
      // As with `resume`, a plan can fail while a member restarts or leaves.
      if (ended.includes('Redriven') || ++halts > 3) throw new Error(`a redrive does not resume: ${ended}`);
      await sleep(30_000);
      ended = await operator.redrive(execution);
    } else {
      expect(ended).toMatch(/^FAILED Redriven .*start a new execution/);
      expect([...stopped.values()]).not.toContain('takeLockAgain');
      execution = await starterOf(machine)(scene.cluster, request);
      ended = await failureOf(scene, execution);
    }
  }
  operator.interrupts = () => null;
  return new Set(stopped.values());
}
