/** Membership turns without competition. */
import type { MembershipTurns, TurnInHand } from '../../../agent/duties/runtime/membershipTurns.ts';

export function freeTurns(more: Partial<TurnInHand> = {}): MembershipTurns {
  const turn = { check: () => {}, renew: async () => {}, ...more };
  return {
    take: async (_purpose, work) => ({ busy: null, result: (await work(turn)).result }),
    settled: async () => {},
    state: async () => ({ sinceChangeMs: Number.POSITIVE_INFINITY, newMember: null, outside: null, drained: null }),
  };
}
