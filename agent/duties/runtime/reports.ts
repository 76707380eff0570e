/** Collects the problems that the duties report, and what their remedies wait for. */

import { limitProblems, type Problem } from '#model/reports/problems.ts';
import { shortenText } from '#model/reports/shortTexts.ts';
import type { LongWait } from '../../protocol.ts';

export interface Reports {
  /**
   * Replaces the problems of this source; an empty list clears them.
   * @param expiresAfterMs for a duty that moves to another agent when the leader changes
   */
  set(source: string, problems: readonly Problem[], expiresAfterMs?: number): void;
  /** The problems of all sources, in the order of their first report, as far as they fit into a reply. */
  all(): readonly Problem[];
  /**
   * Notes what a remedy waits for. The time counts from the first reason in a row.
   * @param remedy the subject of a sentence, such as "the start of etcd"
   * @param reason null ends the wait
   */
  setWait(remedy: string, reason: string | null, reportedAfterMs: number): void;
  /** Hides each wait of `setWait` until it is set again. Its time keeps counting. */
  markWaitsStale(): void;
  /** Notes a wait until the work has ended, and returns its result. */
  during<Result>(remedy: string, reason: string, reportedAfterMs: number, work: Promise<Result>): Promise<Result>;
  /** The waits that have lasted beyond their limits. */
  longWaits(): readonly LongWait[];
}

interface Wait {
  readonly remedy: string;
  readonly reason: string;
  readonly sinceMs: number;
  readonly reportedAfterMs: number;
  readonly isStale?: true;
}

const mostReasonBytes = 400;

export function createReports(): Reports {
  const bySource = new Map<string, readonly Problem[]>();
  const expiries = new Map<string, NodeJS.Timeout>();
  const waits = new Map<string | symbol, Wait>();
  return {
    set(source, problems, expiresAfterMs) {
      bySource.set(source, problems);
      clearTimeout(expiries.get(source));
      if (expiresAfterMs === undefined) return;
      expiries.set(source, setTimeout(() => bySource.set(source, []), expiresAfterMs).unref());
    },
    all: () => limitProblems([...bySource.values()].flat()),
    setWait(remedy, reason, reportedAfterMs) {
      const { sinceMs = performance.now() } = waits.get(remedy) ?? {};
      if (reason === null) waits.delete(remedy);
      else waits.set(remedy, { remedy, reason, sinceMs, reportedAfterMs });
    },
    markWaitsStale() {
      for (const [key, wait] of waits) if (key === wait.remedy) waits.set(key, { ...wait, isStale: true });
    },
    during(remedy, reason, reportedAfterMs, work) {
      const key = Symbol(remedy);
      waits.set(key, { remedy, reason, sinceMs: performance.now(), reportedAfterMs });
      return work.finally(() => waits.delete(key));
    },
    longWaits: () =>
      [...waits.values()].flatMap(({ remedy, reason, sinceMs, reportedAfterMs, isStale }) => {
        const forMs = Math.round(performance.now() - sinceMs);
        return isStale || forMs < reportedAfterMs
          ? []
          : { remedy, reason: shortenText(reason, mostReasonBytes), forMs };
      }),
  };
}
