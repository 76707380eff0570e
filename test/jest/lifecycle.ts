/** Ties work to the test that is running. */
import { expect, test } from '@jest/globals';
import type { Circus } from '@jest/types';

type Finisher = () => unknown;

/** jest follows a test through its hooks and all asynchronous work that it starts. Undefined outside a test. */
const identifyTest = (): object | undefined => expect.getState().currentTestIdentity?.();

const finishersByTest = new WeakMap<object, Finisher[]>();

/** Runs the work when the calling test and its hooks have ended, before the work that was registered earlier. */
export function onTestFinished(work: Finisher): void {
  const current = identifyTest();
  if (current === undefined) throw new Error('onTestFinished was called outside a test');
  finishersByTest.set(current, [work, ...(finishersByTest.get(current) ?? [])]);
}

/** For the setup. A failure does not keep the other finishers from running. */
export async function runFinishers(): Promise<void> {
  const errors: unknown[] = [];
  for (const finish of finishersByTest.get(identifyTest() ?? {}) ?? []) {
    try {
      await finish();
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
}

/** For cleanups: returns whether the calling test has failed so far. */
export function hasTestFailed(): boolean {
  return (identifyTest() as Circus.TestEntry).errors.length > 0;
}

/** Returns a signal that aborts when the calling test has ended, also by its timeout. */
export function createTestSignal(): AbortSignal {
  const controller = new AbortController();
  onTestFinished(() => controller.abort());
  return controller.signal;
}

/** Returns a function that tells work of the calling test from work that other tests have left running. */
export function recognizeOwnWork(): () => boolean {
  const owner = identifyTest();
  return () => identifyTest() === owner;
}

/** For a test that needs something of the machine. Without that it is skipped, which fails the workflows. */
export function testIf(condition: unknown): typeof test.skip {
  return condition ? test : test.skip;
}

/** Reports a part of a longer test as skipped, because the machine lacks what that part needs. */
export function reportSkippedPart(name: string): void {
  testIf(false)(name, () => {});
}

/** For a test that applies only to some releases of etcd, or only to some suites. Elsewhere it does not exist. */
export function testWhere(applies: unknown): typeof test.skip {
  const registerNothing = (): void => {};
  return applies ? test : (Object.assign(registerNothing, { each: () => registerNothing }) as never);
}
