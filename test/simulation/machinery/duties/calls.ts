/** Calls of one agent, with the simulated faults. */
import { AwsCallError } from '../../../../agent/clients/aws/awsErrors.ts';
import type { Life } from '../life.ts';
import type { Service } from '../weather.ts';
import type { World } from '../world.ts';

const timeoutMs = 5_000;

/** Resolves with the result after a delay, but never after the agent has ended. */
export function later<T>({ timeline }: World, life: Life, delayMs: number, work: () => T): Promise<T> {
  return new Promise((resolve, reject) => {
    const done = () => {
      if (!life.alive) return;
      if (life.paused) {
        life.held.push(done);
        return;
      }
      try {
        resolve(work());
      } catch (error) {
        reject(error as Error);
      }
    };
    timeline.after(delayMs, done);
  });
}

/** Simulates a call to AWS. The work is done at one moment between request and response. */
export async function call<T>(world: World, life: Life, service: Service, work: () => T): Promise<T> {
  const { random, weather } = world;
  const faults = weather.services[service];
  const [cut, dropped] = [weather.cutFromAws.has(life.instanceId), random.chance(faults.drop)];
  if (cut || dropped) return later(world, life, timeoutMs, () => raise(new Error(`${service} does not answer`)));
  const there = random.between(2, 40);
  if (random.chance(faults.error))
    return later(world, life, there, () => raise(new AwsCallError('InternalError', service)));
  if (random.chance(faults.throttle))
    return later(world, life, there, () => raise(new AwsCallError('ThrottlingException', service)));
  const lost = random.chance(faults.lose);
  const answer = await fate(world, there, work, life);
  if (lost) return later(world, life, timeoutMs, () => raise(new Error(`${service}: the answer is lost`)));
  return later(world, life, random.between(2, 40), () => (answer.ok ? answer.value : raise(answer.error)));
}

type Fate<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: Error };

/** Completes the work at AWS even if the agent ends meanwhile. */
function fate<T>({ timeline }: World, delayMs: number, work: () => T, life: Life): Promise<Fate<T>> {
  return new Promise((resolve) => {
    timeline.after(delayMs, () => {
      let result: Fate<T>;
      try {
        result = { ok: true, value: work() };
      } catch (error) {
        result = { ok: false, error: error as Error };
      }
      if (life.alive) resolve(result);
    });
  });
}

export function raise(error: Error): never {
  throw error;
}
