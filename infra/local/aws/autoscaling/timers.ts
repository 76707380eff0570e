/** What a group does after some time: it balances its zones, and it replaces instances with a scheduled event. */
import type { Instance } from '../ec2/instance.ts';

/** `setTimeout` fires at once for more than 24 days. */
const longestTimerMs = 86_400_000;

/**
 * Returns when an instance becomes unhealthy for a scheduled event or a dead host, in epoch milliseconds; otherwise
 * infinity. Every kind of event counts (Auto Scaling guide: About the health checks, Scheduled events).
 */
export function nextEventMs({ events = [], deadHost }: Instance): number {
  const open = events.filter(({ Description }) => !/^\[(Completed|Canceled)\]/.test(Description));
  return Math.min(deadHost?.unhealthyAtMs ?? Infinity, ...open.map(({ NotBefore }) => Date.parse(NotBefore)));
}

export interface Timers {
  /** Does nothing while a timer of this name runs. */
  ensure(name: string, delayMs: number, work: () => void): void;
  cancel(name: string): void;
  cancelAll(): void;
}

export function createTimers(): Timers {
  const timers = new Map<string, NodeJS.Timeout>();
  const cancel = (name: string) => {
    clearTimeout(timers.get(name));
    timers.delete(name);
  };
  return {
    ensure(name, delayMs, work) {
      if (timers.has(name)) return;
      const fire = () => {
        timers.delete(name);
        work();
      };
      timers.set(name, setTimeout(fire, Math.min(delayMs, longestTimerMs)));
    },
    cancel,
    cancelAll() {
      for (const name of [...timers.keys()]) cancel(name);
    },
  };
}
