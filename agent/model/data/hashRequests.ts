/**
 * How an agent gets the members' hashes without `HashKV`, during which a member serves no requests, and which reads
 * nothing at a compacted revision: each agent computes the same hash from its member's file. Pure.
 */
import type { DataHash } from './memberData.ts';
import { mebibyte } from './volumeSpace.ts';

/** Item `hash-request`. */
export interface HashRequest {
  readonly cluster: string;
  readonly item: 'hash-request';
  /** ISO 8601, by AWS's clock. It also identifies the request. */
  readonly at: string;
  readonly revision: number;
  /** After this time, the requesting agent no longer waits for the hashes. */
  readonly timeoutMs: number;
  /** Only this member answers, with `HashKV`. Agents of 2.0 read this `timeoutMs`, and set the other one to 0. */
  readonly byEtcd?: { readonly memberId: string; readonly timeoutMs: number };
}

export type HashOutcome =
  | { readonly state: 'reading' }
  | ({ readonly state: 'hashed' } & DataHash)
  /** A compaction has removed revisions that the hash needs. */
  | { readonly state: 'compacted' }
  | { readonly state: 'failed'; readonly reason: string };

/** Item `hash#INSTANCE`. */
export interface HashAnswer {
  readonly cluster: string;
  readonly item: `hash#${string}`;
  /** `at` and `revision` of the request. */
  readonly requestedAt: string;
  readonly revision: number;
  readonly memberId: string;
  readonly outcome: HashOutcome;
}

/** Below this size, `HashKV` takes a few milliseconds, and less CPU time than the start of a process. */
export const hashFileFromBytes = 8 * mebibyte;
/** From this size on, `HashKV` can stall a member for a second: a volume of type gp3 reads 125 MiB in that time. */
export const stepAsideFromBytes = 128 * mebibyte;
/** An agent that is idle for two of its rounds of 5 s does not run. */
const begunWithinMs = 12_000;

/**
 * Allows an eighth of the usual speed. A busy member leaves little CPU time for the hash, and would suffer most from
 * the `HashKV` that follows a timeout.
 */
export function hashTimeoutMs(databaseBytes: number): number {
  return Math.round(120_000 + (200 * databaseBytes) / mebibyte);
}

/**
 * Returns how far this member is with this request; null if its agent has not begun. Another agent can replace the
 * request, and the answer to a later one is as fresh.
 */
export function findOutcome(
  { at, revision }: Pick<HashRequest, 'at' | 'revision'>,
  memberId: string,
  answer: HashAnswer | null,
): HashOutcome | null {
  const isAnswer =
    answer !== null && answer.requestedAt >= at && answer.revision === revision && answer.memberId === memberId;
  return isAnswer ? answer.outcome : null;
}

/**
 * Returns whether the requesting agent waits longer for a member.
 * @param idleMs since the request, or since its agent was last seen reading. It may first finish the request of an
 * earlier leader
 */
export function awaitsHash(outcome: HashOutcome | null, idleMs: number): boolean {
  return outcome === null ? idleMs < begunWithinMs : outcome.state === 'reading';
}
