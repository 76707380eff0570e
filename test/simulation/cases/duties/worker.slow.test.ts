import { tmpdir } from 'node:os';
import { expect, test } from '@jest/globals';
import { createWorker } from '../../machinery/worker.ts';

async function traceAfterTimeout(timedOutSeed: number, seed: number) {
  const run = createWorker(tmpdir());
  void run({ seed: timedOutSeed }, true);
  await new Promise(setImmediate);
  return (await run({ seed }, true)).trace.join('\n');
}

// If both jobs ran in one thread, each order would return the trace of the shorter one.
test('a job gets its own outcome, also if the test of the job before it has timed out', async () => {
  const traces = [await traceAfterTimeout(1, 2), await traceAfterTimeout(2, 1)];
  expect(new Set(traces).size).toBe(2);
});
