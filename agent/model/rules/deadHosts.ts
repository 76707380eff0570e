/**
 * Decides when the agents remove a member whose instance EC2 has not terminated yet. A dead or stopped host cannot leave,
 * so its successor would wait for the whole lifecycle hook, and then for a shutdown that can take hours. Only the member
 * is removed: completing the hook would delete a disk that a second failure may still need. Pure.
 */
import type { KnownMember } from './knownMembers.ts';
import { canPause } from './memberSafety.ts';

/** How long a terminating instance waits for its agent, unless that renews the lifecycle hook. It is then kept. */
export const hookTimeoutMs = 900_000;

/**
 * Returns whether Auto Scaling keeps an instance, because its lifecycle hook has expired. It keeps its volumes, counts for
 * no capacity, and stays until it is released (Auto Scaling guide: Manage retained instances).
 */
export function isKept({ lifecycleState }: { readonly lifecycleState: string }): boolean {
  return lifecycleState === 'Terminating:Retained';
}

/** A working agent removes its own member long before this time. */
export const deadHostAfterMs = 60_000;

/**
 * Returns why a member will never serve again, as words that follow "its instance"; null if it may. A member that
 * answers is alive, whatever AWS reports, unless its region was given up or it is abandoned. Foreign members are never removed.
 */
export function whyDead(member: KnownMember, members: readonly KnownMember[]): string | null {
  if (member.foreign) return null;
  // An agent that reaches the table reads the mark, and stops its member itself.
  if (member.isGivenUp && (!member.healthy || member.agentFault === 'silent'))
    return `is in ${member.region}, which was given up`;
  const sound = members.map((one) => ({ ...one, healthy: one.healthy && !one.differs }));
  if (member.isAbandoned && canPause(member.id, sound)) return 'is being terminated, and its agent does not respond';
  if (member.healthy) return null;
  if (member.instance === 'gone') return 'is gone';
  if (!member.isSilentInTermination || !canPause(member.id, sound)) return null;
  return `is being terminated, and has not responded for ${deadHostAfterMs / 1000} s`;
}
