/**
 * Limits the rounds of restarts for rights that are withdrawn by hand, because an application can create and delete its
 * own users all day. Five rounds can follow each other within minutes, and one more is allowed for each hour. Pure.
 */
import { betweenRestartsMs } from '../security/takenBack.ts';

/** Times are epoch milliseconds by AWS's clock. */
export interface RoundsByHand {
  /** Set while a withdrawal waits for its round. It has the first users that are known to have lost a right. */
  readonly waiting?: readonly string[] | undefined;
  /** No round begins earlier. */
  readonly nextAtMs: number;
  /** When five rounds are allowed again, unless there is another one. */
  readonly restedAtMs: number;
}

export const noRounds: RoundsByHand = { nextAtMs: 0, restedAtMs: 0 };

const hourMs = 3_600_000;
const roundsInRow = 5;

/** Returns the state after a round that begins now; null if none is due. */
export function beginRound(rounds: RoundsByHand, nowMs: number): RoundsByHand | null {
  // A time from a wrong clock must not hold the rounds for days.
  const { nextAtMs, restedAtMs } = rounds.nextAtMs > nowMs + 2 * hourMs ? noRounds : rounds;
  if (rounds.waiting === undefined || nowMs < nextAtMs) return null;
  const rested = Math.max(restedAtMs, nowMs) + hourMs;
  return { nextAtMs: Math.max(nowMs + betweenRestartsMs, rested - (roundsInRow - 1) * hourMs), restedAtMs: rested };
}
