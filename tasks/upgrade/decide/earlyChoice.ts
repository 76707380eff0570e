/** Decides whether the answers that showed a healthy cluster also serve to choose the next member. Pure. */

import type { NextMember } from '../../sharedTasks.ts';
import type { MemberChoice } from '../tasks.ts';

/** Two state transitions and a cold start of the function fit into it. */
const oldestChoiceMs = 5_000;

/**
 * Returns the choice that the wait for health has made; undefined if the agents have to be queried again. A redrive
 * does not get here: it starts a new hop, and the tasks refuse that of the hop itself.
 */
export function findEarlyChoice({ stateInput, retries }: MemberChoice, nowMs: number): NextMember | undefined {
  const { health, pauseBetweenMembersSeconds, bake } = stateInput;
  const followsAtOnce = pauseBetweenMembersSeconds === 0 && bake === undefined && retries === 0;
  if (!followsAtOnce || health?.choice === undefined) return undefined;
  return nowMs - health.choice.atMs <= oldestChoiceMs ? health.choice.next : undefined;
}
