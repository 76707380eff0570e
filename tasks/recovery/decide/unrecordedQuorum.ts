/**
 * Finds lost voters that may have taken writes for longer than the RPO, while neither the archive nor the table heard of
 * them. Pure; times are epoch milliseconds.
 */
import type { PresenceRecord } from '#model/record/presence.ts';
import type { UnrecordedQuorum } from '#model/record/recoveryRecord.ts';
import { quorum } from '#model/rules/membership.ts';

/** Seconds of writes that the archive can lack: usually, and while its duty moves to another agent. */
export const rpoSeconds = { usual: 5, longest: 20 } as const;

export interface LostVoter {
  readonly name: string;
  /** When EC2 began to terminate it; infinite if it may have run until now. */
  readonly endedMs: number;
}

export interface LostVoterFacts {
  /** The names in each list of voters that may have been the last one. */
  readonly lists: readonly (readonly string[])[];
  readonly lost: readonly LostVoter[];
  readonly notes: readonly PresenceRecord[];
  /** Until when the archive's records show which writes there were. */
  readonly recordedUntilMs: number;
  /** The cluster has never archived, as one of 2.0 whose bootstrap has failed. */
  readonly lacksArchive?: boolean;
  /** Raft index of the last entry of the chosen data. */
  readonly lastIndex: number;
}

export function findUnrecordedQuorum(facts: LostVoterFacts): UnrecordedQuorum | null {
  const unseen = facts.lost.map((voter) => ({ ...voter, seenMs: getLastSeenMs(voter.name, facts) }));
  for (const list of facts.lists) {
    const voters = unseen.filter(({ name }) => list.includes(name)).sort((one, other) => one.seenMs - other.seenMs);
    for (const { seenMs: sinceMs } of voters) {
      const running = voters.filter(
        ({ seenMs, endedMs }) => seenMs <= sinceMs && endedMs > sinceMs + rpoSeconds.longest * 1_000,
      );
      const untilMs = running
        .map(({ endedMs }) => endedMs)
        .sort((one, other) => one - other)
        .at(-quorum(list.length));
      if (untilMs === undefined) continue;
      const until = untilMs === Infinity ? null : new Date(untilMs).toISOString();
      return { members: running.map(({ name }) => name), since: new Date(sinceMs).toISOString(), until };
    }
  }
  return null;
}

/**
 * A leader's note tells of all writes that the archive lacks (overdueWrites.ts). Another one shows only that its member
 * had no further entry.
 */
function getLastSeenMs(name: string, { notes, recordedUntilMs, lastIndex, lacksArchive }: LostVoterFacts): number {
  const telling = notes.filter(
    ({ item, progress }) =>
      (progress?.leads && !lacksArchive) || (item === `presence#${name}` && (progress?.commit ?? 0) <= lastIndex),
  );
  return Math.max(recordedUntilMs, ...telling.map(({ at }) => Date.parse(at)));
}

/** Returns the beginning of a message. */
export function describeUnrecordedQuorum({ members, since, until }: UnrecordedQuorum): string {
  const period = until === null ? `after ${since}` : `from ${since} to ${until}`;
  return `the lost voters ${members.join(', ')} were a quorum, and may have accepted writes ${period} that were not archived`;
}
