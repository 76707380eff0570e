/** Collects the problems that the duties report. */
import { limitProblems, type Problem } from '#model/reports/problems.ts';

export interface Reports {
  /**
   * Replaces the problems of this source; an empty list clears them.
   * @param expiresAfterMs for a duty that moves to another agent when the leader changes
   */
  set(source: string, problems: readonly Problem[], expiresAfterMs?: number): void;
  /** The problems of all sources, in the order of their first report, as far as they fit into a reply. */
  all(): readonly Problem[];
}

export function createReports(): Reports {
  const bySource = new Map<string, readonly Problem[]>();
  const expiries = new Map<string, NodeJS.Timeout>();
  return {
    set(source, problems, expiresAfterMs) {
      bySource.set(source, problems);
      clearTimeout(expiries.get(source));
      if (expiresAfterMs === undefined) return;
      expiries.set(source, setTimeout(() => bySource.set(source, []), expiresAfterMs).unref());
    },
    all: () => limitProblems([...bySource.values()].flat()),
  };
}
