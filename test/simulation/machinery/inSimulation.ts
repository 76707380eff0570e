/**
 * Runs test files of clusters in simulated time. The local AWS, the functions of Lambda and the agents are the same
 * programs as everywhere, and etcd is a model. Time passes only while a test waits.
 */
import { join } from 'node:path';
import * as globals from '@jest/globals';
import { bundled } from './node/bundle.ts';
import { createSimulation, type Simulation } from './simulatedMachine.ts';
import { tryWays } from './waysOut.ts';

/**
 * Registers the tests of a file. A file can call it once.
 * @param file path from the folder `test`. If it exports `useSimulation`, that gets the weather and the model
 * @param realTimeoutMs of each test and hook
 */
export async function testInSimulation(file: string, realTimeoutMs = 900_000): Promise<void> {
  const packages = { '@jest/globals': simulateGlobals((work) => simulation.passTime(work), realTimeoutMs) };
  const simulation: Simulation = createSimulation({ seed: 1, keepTrace: process.env.TRACE !== undefined, packages });
  const { useSimulation } = simulation.load(await bundled(join(import.meta.dirname, '../..', file)));
  if (typeof useSimulation === 'function') useSimulation(simulation);
  globals.afterAll(async () => {
    const { trace, violations } = simulation.watch;
    if (trace.length > 0) process.stdout.write(`${trace.join('\n')}\n`);
    globals.expect([...violations, ...(await tryWays(simulation.ways))]).toEqual([]);
  });
}

type Work = (...args: readonly unknown[]) => unknown;
type Register = (name: string, work: () => Promise<void>, timeoutMs: number) => void;

/** Returns the functions of jest, with tests and hooks that run in simulated time. */
function simulateGlobals(passTime: (work: unknown) => Promise<unknown>, realTimeoutMs: number): object {
  const inTime =
    (work: Work) =>
    async (...args: readonly unknown[]): Promise<void> =>
      void (await passTime(work(...args)));
  const testBy = (register: Register) => (name: string, work: Work) => register(name, inTime(work), realTimeoutMs);
  const hookBy = (register: (work: () => Promise<void>, timeoutMs: number) => void) => (work: Work) =>
    register(inTime(work), realTimeoutMs);
  const test = Object.assign(testBy(globals.test), {
    skip: testBy(globals.test.skip),
    each: (table: readonly unknown[]) => (name: string, work: Work) =>
      (globals.test.each(table) as Register)(name, inTime(work), realTimeoutMs),
  });
  return {
    ...globals,
    test,
    beforeAll: hookBy(globals.beforeAll),
    beforeEach: hookBy(globals.beforeEach),
    afterAll: hookBy(globals.afterAll),
    afterEach: hookBy(globals.afterEach),
  };
}
