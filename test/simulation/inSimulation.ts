/**
 * Runs test files of clusters in simulated time. The local AWS, the functions of Lambda and the agents are the same
 * programs as everywhere, and etcd is a model. Time passes only while a test waits.
 */
import { join } from 'node:path';
import * as vitest from 'vitest';
import { bundled } from './node/bundle.ts';
import { createSimulation, type Simulation } from './simulatedMachine.ts';

const realTimeoutMs = 900_000;

/**
 * Registers the tests of a file. A file can call it once.
 * @param file path from the folder `test`
 */
export async function testInSimulation(file: string): Promise<void> {
  const packages = { vitest: simulatedVitest((work) => simulation.passTime(work)) };
  const simulation: Simulation = createSimulation({ seed: 1, keepTrace: process.env.TRACE !== undefined, packages });
  simulation.load(await bundled(join(import.meta.dirname, '..', file)));
  vitest.afterAll(() => {
    const { trace, violations } = simulation.watch;
    if (trace.length > 0) process.stdout.write(`${trace.join('\n')}\n`);
    vitest.expect(violations).toEqual([]);
  });
}

type Work = (...args: readonly unknown[]) => unknown;
type Register = (name: string, work: () => Promise<void>, timeoutMs: number) => void;

/** The functions of Vitest, with tests and hooks that run in simulated time. */
function simulatedVitest(passTime: (work: unknown) => Promise<unknown>): object {
  const inTime =
    (work: Work) =>
    async (...args: readonly unknown[]): Promise<void> =>
      void (await passTime(work(...args)));
  // Vitest reads the parameters of a function without a table.
  const testBy = (register: Register) => (name: string, work: Work) =>
    register(name, () => inTime(work)(), realTimeoutMs);
  const hookBy = (register: (work: () => Promise<void>, timeoutMs: number) => void) => (work: Work) =>
    register(() => inTime(work)(), realTimeoutMs);
  const test = Object.assign(testBy(vitest.test), {
    skip: testBy(vitest.test.skip),
    each: (table: readonly unknown[]) => (name: string, work: Work) =>
      (vitest.test.each(table) as Register)(name, inTime(work), realTimeoutMs),
  });
  return {
    ...vitest,
    test,
    vi: { ...vitest.vi, setConfig: () => {} },
    beforeAll: hookBy(vitest.beforeAll),
    beforeEach: hookBy(vitest.beforeEach),
    afterAll: hookBy(vitest.afterAll),
    afterEach: hookBy(vitest.afterEach),
  };
}
