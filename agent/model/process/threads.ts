/** Tells a process that works from one that stands still, by samples of its threads. Pure. */
import type { Findings } from '../rules/diagnosis.ts';

export interface Thread {
  readonly id: string;
  /** proc_pid_status(5). R: runs or waits for a core. S: sleeps. D: waits for a disk. T and t: stopped. */
  readonly state: string;
  /** How often it has left a core. It is unchanged while the thread does not wake up. */
  readonly switches: number;
}

export interface ThreadHistory extends Pick<Findings, 'stoppedMs' | 'diskWaitMs' | 'isBusy'> {
  readonly threads: readonly (Thread & { readonly unchangedMs: number })[];
  /** For each of the last samples, whether a thread worked. */
  readonly worked: readonly boolean[];
}

export const noThreads: ThreadHistory = { threads: [], worked: [], stoppedMs: 0, diskWaitMs: 0, isBusy: false };

const keptSamples = 10;

/**
 * Returns the history with one more sample. States are used instead of CPU time, of which a working process gets
 * little on a busy machine.
 * @param sample empty: unknown, which counts as work, so that it justifies no restart
 * @param elapsedMs since the previous sample
 */
export function addThreadSample(before: ThreadHistory, sample: readonly Thread[], elapsedMs: number): ThreadHistory {
  const threads = sample.map((thread) => {
    const earlier = before.threads.find(({ id }) => id === thread.id);
    const isUnchanged = earlier?.state === thread.state && earlier.switches === thread.switches;
    return { ...thread, unchangedMs: isUnchanged ? earlier.unchangedMs + elapsedMs : 0 };
  });
  const diskWaitsMs = threads.filter(({ state }) => state === 'D').map(({ unchangedMs }) => unchangedMs);
  const works = threads.length === 0 || diskWaitsMs.length > 0 || threads.some(({ state }) => state === 'R');
  const worked = [...before.worked, works].slice(-keptSamples);
  const stoppedMs = threads.map(({ state, unchangedMs }) => (state.toUpperCase() === 'T' ? unchangedMs : 0));
  return {
    threads,
    worked,
    stoppedMs: threads.length === 0 ? 0 : Math.min(...stoppedMs),
    // While one thread gets answers, the disk is only saturated.
    diskWaitMs: isDiskAnswering(before, threads) ? 0 : Math.max(0, ...diskWaitsMs),
    isBusy: worked.filter(Boolean).length * 2 > worked.length,
  };
}

function isDiskAnswering(before: ThreadHistory, threads: ThreadHistory['threads']): boolean {
  const waited = before.threads.filter(({ state }) => state === 'D').map(({ id }) => id);
  return threads.some(({ id, unchangedMs }) => waited.includes(id) && unchangedMs === 0);
}
