/**
 * Finds the moments at which a replay of the log can be compared with the members. A replay need not repeat what
 * happened: etcd refuses a transaction that reads a compacted revision only while a client waits for the answer, and
 * otherwise applies its writes (etcd issue 18667). Pure.
 */
import type { Timeline } from '#model/data/timeline.ts';

/** A stretch of the log in which no client has written, so that all of its entries have the same revision. */
export interface WritePause {
  /** Raft index of its last mark. */
  readonly index: number;
  /** As the leader last reported it, and when: epoch milliseconds. */
  readonly revision: number;
  readonly atMs: number;
  /** Milliseconds between its first and its last mark. */
  readonly quietMs: number;
  /** Whether the restored state is in this stretch. */
  readonly isRestored: boolean;
}

/**
 * Returns the pauses up to the restored state, the newest first.
 * @param timeline with all writes after the entry `first`
 * @param until raft index of the last restored entry
 */
export function findPauses({ marks, writes }: Timeline, first: number, until: number): readonly WritePause[] {
  const lastWrite = (index: number) => writes.findLast((write) => write <= index);
  const usable = marks.filter(({ index, revision }) => index >= first && revision !== undefined);
  const restored = lastWrite(until);
  return [...Map.groupBy(usable, ({ index }) => lastWrite(index))]
    .filter(([write = 0]) => write <= until)
    .map(([write, same]) => {
      const { index = 0, revision = 0, atMs = 0 } = same.at(-1) ?? {};
      return { index, revision, atMs, quietMs: atMs - (same[0]?.atMs ?? atMs), isRestored: write === restored };
    })
    .reverse();
}

/** etcd reports an entry as committed before it has applied it, so the revision of a mark can lag behind. */
const appliedWithinMs = 2_000;

export interface ReplayDifference {
  /** Epoch milliseconds. */
  readonly atMs: number;
  readonly replayed: number;
  readonly members: number;
}

/**
 * Returns the newest difference; null if there is none, or the pauses do not prove one. A lag ends and a difference
 * stays, so a short pause counts only together with another one.
 * @param revisionIn replays the log up to a pause
 */
export async function findDifference(
  pauses: readonly WritePause[],
  revisionIn: (pause: WritePause) => Promise<number>,
): Promise<ReplayDifference | null> {
  let suspected: ReplayDifference | null = null;
  for (const pause of pauses) {
    // A busy cluster has no quiet mark, and only the restored state costs no replay.
    if (pause.quietMs === 0 && !pause.isRestored) continue;
    const difference = { atMs: pause.atMs, replayed: await revisionIn(pause), members: pause.revision };
    if (difference.replayed === difference.members) return null;
    if (pause.quietMs === 0) continue;
    if (suspected !== null || pause.quietMs >= appliedWithinMs) return suspected ?? difference;
    suspected = difference;
  }
  return null;
}

/** Returns a clause. */
export function describeDifference({ atMs, replayed, members }: ReplayDifference): string {
  return `the replayed log has the revision ${replayed} at ${new Date(atMs).toISOString()}, but the members had ${members}`;
}

/** Returns a clause for a cluster that has started with this state. */
export function describeDoubt(difference: ReplayDifference): string {
  return `${describeDifference(difference)}, so this state may never have existed: a replay can apply a transaction that etcd had refused (etcd issue 18667)`;
}

/**
 * Returns sentences for a restore.
 * @param backupAtMs when the backup before that log was complete
 */
export function describeReplayWarning(difference: ReplayDifference, backupAtMs: number): string {
  return `${describeDoubt(difference)}. The backup of ${new Date(backupAtMs).toISOString()} is exact, and so is a new one. Only "ignore": ["replay"] restores this state to the cluster`;
}
