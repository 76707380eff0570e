/** What a step uses to report its progress and to wait. */
import { setTimeout as sleep } from 'node:timers/promises';
import { systemClock } from '../../../agent/host/clock.ts';
import { attempts } from '../../../agent/host/poll.ts';

export interface Progress {
  /** Shows a line. The report has the last lines of a step that fails. */
  say(line: string): void;
  /** Aborted by Ctrl-C. */
  readonly signal: AbortSignal;
}

const pollMs = 2_000;

/** Returns a function that pauses between two reads. It throws after the time limit, and after Ctrl-C. */
export function pauses({ signal }: Progress, minutes: number): (what: string) => Promise<void> {
  const clock = { ...systemClock, sleep: (ms: number) => sleep(ms, undefined, { signal }) };
  const reads = attempts({ everyMs: pollMs, withinMs: minutes * 60_000, clock, isInclusive: true });
  // The first read needs no pause.
  void reads.next();
  return async (what) => {
    if ((await reads.next()).done) throw new Error(`after ${minutes} minutes, ${what}`);
  };
}

/**
 * Repeats a check until it passes.
 * @param missing returns what is not true yet, or null
 */
export async function until(progress: Progress, minutes: number, missing: () => Promise<string | null>): Promise<void> {
  const pause = pauses(progress, minutes);
  for (let what = await missing(); what !== null; what = await missing()) {
    progress.say(`Waiting: ${what}`);
    await pause(what);
  }
}
