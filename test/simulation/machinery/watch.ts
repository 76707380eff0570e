/** Records violations, and a trace to analyze them. */
import type { Timeline } from './timeline.ts';

export interface Watch {
  readonly violations: readonly string[];
  readonly trace: readonly string[];
  /** Number of operations and events by name, for the report. */
  readonly counts: Map<string, number>;
  /** Adds a line to the trace, with the virtual time in seconds. */
  say(who: string, what: string, fields?: object): void;
  violated(what: string): void;
  count(what: string): void;
}

/** The result of a simulation. */
export interface Outcome extends Pick<Watch, 'violations' | 'trace' | 'counts'> {
  /** Those that were given, as JSON. */
  readonly ways?: readonly string[];
  /** Virtual time. */
  readonly ranMs: number;
}

export function createWatch(timeline: Timeline, keepTrace: boolean): Watch {
  const violations: string[] = [];
  const trace: string[] = [];
  const counts = new Map<string, number>();

  function say(who: string, what: string, fields?: object): void {
    if (!keepTrace) return;
    const text = fields === undefined ? '' : ` ${JSON.stringify(fields)}`;
    trace.push(`${(timeline.nowMs / 1000).toFixed(3).padStart(9)}  ${who.padEnd(19)} ${what}${text}`);
  }

  return {
    violations,
    trace,
    counts,
    say,
    violated(what) {
      violations.push(`${(timeline.nowMs / 1000).toFixed(3)} s: ${what}`);
      say('WATCH', `VIOLATION: ${what}`);
    },
    count: (what) => void counts.set(what, (counts.get(what) ?? 0) + 1),
  };
}
