/** jest's `testEnvironment`: the globals of the worker's own process, and this project's rules for hooks and tables. */
import { join, relative } from 'node:path';
import type { EnvironmentContext } from '@jest/environment';
import type { Circus } from '@jest/types';
import { isSimulated, needsOwnProcess } from '../suites.ts';
import { createLogKeeper } from './failureLogs.ts';

const project = join(import.meta.dirname, '../..');

/** jest replaces these for each file, and expects them to end with a sandbox. */
const { console } = globalThis;
const { exit } = process;
const { prepareStackTrace, stackTraceLimit } = Error;

// Tests leave loops of the agent running, which has no way to stop. A worker that takes no more files exits despite them.
process.on('removeListener', (event) => {
  if (event === 'message' && process.listenerCount('message') === 0) exit(0);
});

type Listener = (event: Circus.Event, state: Circus.State) => void;
const listeners = new Set<Listener>();

/** Passes the events of jest-circus to the listener, until the test file ends. */
export function onTestEvent(listener: Listener): void {
  listeners.add(listener);
}

export default class ProcessEnvironment {
  readonly global = globalThis;
  readonly #testPath: string;

  constructor(_config: unknown, { testPath }: EnvironmentContext) {
    this.#testPath = testPath;
  }

  getVmContext(): null {
    return null;
  }

  async setup(): Promise<void> {
    // The tests have no source maps, and long traces slow down the simulation.
    Object.assign(Error, { prepareStackTrace, stackTraceLimit });
    // A simulation repeats exactly.
    if (!isSimulated(relative(project, this.#testPath))) onTestEvent(createLogKeeper(this.#testPath));
  }

  handleTestEvent(event: Circus.Event, state: Circus.State): void {
    if (event.name === 'add_test' && event.fn.length > 0) refuseDoneCallback(event.testName);
    if (event.name === 'run_start') reverseCleanups(state.rootDescribeBlock);
    for (const listener of listeners) listener(event, state);
  }

  async teardown(): Promise<void> {
    listeners.clear();
    Object.assign(globalThis, { console });
    Object.assign(process, { exit });
    if (needsOwnProcess(this.#testPath)) haveWorkerReplaced();
  }
}

/** jest passes its callback `done` for the first parameter that a row of `test.each` lacks, and waits for it. */
function refuseDoneCallback(testName: Circus.TestName): never {
  throw new Error(`'${testName}' has more parameters than its row has values. Give the optional ones a default`);
}

/** Cleanups run in the reverse order of their definition, so that a helper's resources outlive what a test builds on them. */
function reverseCleanups(block: Circus.DescribeBlock): void {
  const isCleanup = ({ type }: Circus.Hook) => type.startsWith('after');
  block.hooks = [...block.hooks.filter((hook) => !isCleanup(hook)), ...block.hooks.filter(isCleanup).reverse()];
  for (const child of block.children) if (child.type === 'describeBlock') reverseCleanups(child);
}

/** jest's only way to replace a worker is `workerIdleMemoryLimit`, which it compares with `heapUsed` after each file. */
function haveWorkerReplaced(): void {
  const usage = { ...process.memoryUsage(), heapUsed: Number.MAX_SAFE_INTEGER };
  Object.assign(process, { memoryUsage: () => usage });
}
