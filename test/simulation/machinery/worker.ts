/** A thread that runs simulations, one at a time. */
import { once } from 'node:events';
import { parentPort, Worker } from 'node:worker_threads';
import { runSchedule } from '../cases/schedules/runSchedule.ts';
import type { Schedule } from '../cases/schedules/schedule.ts';
import { simulate } from './duties/simulate.ts';
import type { Outcome } from './watch.ts';

/** A schedule of the whole product, or a seed for the agents' duties. */
export type Job = Schedule | { readonly seed: number };

/** Killed simulated processes leave files open, which only the end of the thread closes. */
const jobsOfThread = 40;
/** Schedules also leave objects on the heap. At 3 GB, the garbage collector took 40 % of the CPU time. */
const largestHeapBytes = 768 * 1024 ** 2;
/** Most objects of a simulation live only for a request. */
const resourceLimits = { maxYoungGenerationSizeMb: 192 };

/** @param folder for temporary files */
export function createWorker(folder: string): (job: Job, keepTrace?: boolean) => Promise<Outcome> {
  let worker: Worker | undefined;
  let [count, heapBytes] = [0, 0];
  /** The job of a test that has timed out still runs, and the next job would get its outcome. */
  let isBusy = false;
  return async (job, keepTrace = false) => {
    if (count++ % jobsOfThread === 0 || heapBytes > largestHeapBytes || isBusy || worker === undefined) {
      await worker?.terminate();
      const env = { ...process.env, TMPDIR: folder };
      worker = new Worker(new URL(import.meta.url), { env, execArgv: ['--no-deprecation'], resourceLimits });
    }
    isBusy = true;
    worker.ref();
    worker.postMessage({ job, keepTrace });
    const [outcome] = await once(worker, 'message');
    heapBytes = (await worker.getHeapStatistics()).used_heap_size;
    worker.unref();
    isBusy = false;
    return outcome;
  };
}

parentPort?.on('message', async ({ job, keepTrace }: { job: Job; keepTrace: boolean }) => {
  parentPort?.postMessage(await ('steps' in job ? runSchedule(job, { keepTrace }) : simulate({ ...job, keepTrace })));
});
