/** The clock of the duties. It is a parameter, so that tests can simulate years in seconds. */
import { setTimeout as sleep } from 'node:timers/promises';

export interface Clock {
  /** Milliseconds of a monotonic clock; comparable only on this machine. */
  monotonicMs(): number;
  /** Epoch milliseconds of this machine's clock, which jump when it is set. */
  epochMs(): number;
  /** Epoch milliseconds by AWS's clock, which the agents and the leases of operations share. */
  awsMs(): number;
  /** Whole epoch milliseconds for the times of marks and backups: hostTime.ts. */
  preciseMs(): number;
  sleep(ms: number): Promise<unknown>;
}

/** The clock of this machine, which knows no other. */
export const systemClock: Clock = {
  monotonicMs: () => performance.now(),
  epochMs: () => Date.now(),
  awsMs: () => Date.now(),
  preciseMs: () => Date.now(),
  sleep: (ms) => sleep(ms),
};
