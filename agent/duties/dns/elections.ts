/**
 * Keeps the view of an election out of DNS. Most voters fail their read then, and that view would move all names to the
 * others. If the home region failed before the next round, no agent could move them back.
 */
import { canPause, type KnownMember } from '#model/rules/knownMembers.ts';
import type { Clock } from '../../host/clock.ts';

/** Just below the 5 s between two rounds of the leader's agent, so that a lasting fault costs one more round. */
const electionMs = 4_000;

export interface ElectionWatch {
  /** Returns whether these members lack a healthy quorum, and have not lacked it for longer than an election takes. */
  mayBeElecting(members: readonly KnownMember[]): boolean;
  /** Forgets the earlier views, which say nothing about this member's next term as the leader. */
  reset(): void;
}

export function createElectionWatch(clock: Pick<Clock, 'monotonicMs'>): ElectionWatch {
  let withoutQuorumSinceMs: number | null = null;
  function reset(): void {
    withoutQuorumSinceMs = null;
  }
  return {
    reset,
    mayBeElecting(members) {
      const hasHealthyQuorum = canPause(null, members);
      if (hasHealthyQuorum) {
        reset();
        return false;
      }
      withoutQuorumSinceMs ??= clock.monotonicMs();
      return clock.monotonicMs() - withoutQuorumSinceMs < electionMs;
    },
  };
}
