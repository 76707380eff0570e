/** How agents share one comparison of a large database, and for which members it needs etcd's own hash. Pure. */
import { hashTimeoutMs } from './hashRequests.ts';
import { type DataHash, type DataVerdict, listDiffering } from './memberData.ts';

/** Item `comparison`. Times are epoch milliseconds by AWS's clock. */
export interface ComparisonRecord {
  readonly cluster: string;
  readonly item: 'comparison';
  /** Increases with each write. A write names the token that it replaces. */
  readonly token: number;
  /** Instance id of the agent that compares. */
  readonly member: string;
  readonly beganMs: number;
  /** Until then, no other agent begins. Once there is a result: when it ended. */
  readonly busyUntilMs: number;
  readonly result?: DataVerdict;
}

export function isRunning(record: ComparisonRecord | null, nowMs: number): boolean {
  return record !== null && record.result === undefined && record.busyUntilMs > nowMs;
}

/** An operation waits at least 12 minutes for a leaving member, whose drain usually takes one. */
export const longestPlannedMs = 600_000;

/** Returns how long an operation or a leaving member waits for a comparison. That allows a second attempt. */
export function plannedComparisonMs(databaseBytes: number): number {
  return Math.min(2 * hashTimeoutMs(databaseBytes), longestPlannedMs);
}

/** Members are named by their ids. */
export interface Evidence {
  /** The voters that answer. */
  readonly voters: readonly string[];
  readonly ofFiles: ReadonlyMap<string, DataHash>;
  /** The results of `HashKV` so far; null: the member returned none. */
  readonly ofEtcd: ReadonlyMap<string, DataHash | null>;
  /** From all these hashes. */
  readonly verdict: DataVerdict;
  /** What earlier comparisons have found. */
  readonly known: { readonly odd: readonly string[]; readonly isSplit: boolean };
}

/**
 * Returns the next member that has to compute `HashKV`; null if the verdict stands. The members whose files agree are
 * spared, unless only `HashKV` shows the difference: like must then be compared with like.
 */
export function selectNextForEtcdHash({ voters, ofFiles, ofEtcd, verdict, known }: Evidence): string | null {
  // A split lasts until the operator acts, and would stall every member in every comparison.
  const differing = verdict.verdict === 'split' && known.isSplit ? [] : listDiffering(verdict);
  const isOnlyByEtcd = differing.some((id) => ofEtcd.get(id) && ofEtcd.get(id)?.hash !== ofFiles.get(id)?.hash);
  const wanted = [
    ...voters.filter((id) => !ofFiles.has(id)),
    ...differing,
    ...known.odd,
    ...(isOnlyByEtcd ? voters : []),
  ];
  return wanted.find((id) => voters.includes(id) && !ofEtcd.has(id)) ?? null;
}
