/**
 * Decides whether a cluster with a quorum can lose a member that leaves, and which member takes over its leadership.
 * This is one question of `leaveStep.ts`, which decides the whole procedure. Pure.
 */

import { getMinorFacts } from '../versions/minors.ts';
import { compareVersions } from '../versions/versions.ts';
import { type KnownMember, nameMember, selectOwnMembers, settleMs } from './knownMembers.ts';
import { canPause, distrustDifferingData, whyChangeIsUnsafe } from './memberSafety.ts';
import { quorum } from './membership.ts';
import { chooseSuccessors, moveLeaderFrom } from './successors.ts';

export interface LeaveFacts {
  /** Id of this member; null if the instance has none. */
  readonly memberId: string | null;
  readonly members: readonly KnownMember[];
  readonly leaderId: string | null;
  /** Desired number of members in all regions. */
  readonly wanted: number;
  /** Whether its region has fewer voters than desired, so that an instance can become one before this member leaves. */
  readonly hasPlace: boolean;
  /** X.Y.Z that the cluster runs. */
  readonly version: string;
  readonly sinceChangeMs: number;
  /** Whether the leadership was handed over, or could not be. */
  readonly handedOver: boolean;
}

export type LeaveDecision =
  | { readonly action: 'wait'; readonly reason: string }
  | { readonly action: 'handOver'; readonly to: string; readonly reason: string }
  | { readonly action: 'remove'; readonly reason: string }
  /** This is the last copy of the data, and the desired capacity is 0. The data is uploaded first. */
  | { readonly action: 'store'; readonly reason: string }
  /** The member has left the cluster, or never was in it: etcd stops, and the instance is terminated. */
  | { readonly action: 'go'; readonly reason: string };

export function decideLeave(facts: LeaveFacts): LeaveDecision {
  const { memberId, members, wanted } = facts;
  const own = members.find(({ id }) => id === memberId);
  if (own === undefined) return { action: 'go', reason: 'this instance is not a member' };
  // Foreign voters continue without this cluster's members, and need a quorum.
  if (wanted === 0 && members.every(({ id, foreign, isLearner }) => id === own.id || (foreign && isLearner)))
    return { action: 'store', reason: `${nameMember(own)} is the last member, and the desired capacity is 0` };
  const blocked = own.isLearner ? null : whyRemovalMustWait(facts, own);
  if (blocked !== null) return { action: 'wait', reason: blocked };
  const successor = facts.handedOver || facts.leaderId !== own.id ? null : chooseSuccessor(facts, own);
  if (successor !== null)
    return {
      action: 'handOver',
      to: successor.id,
      reason: `${nameMember(own)} leads and leaves: ${nameMember(successor)} takes over`,
    };
  return { action: 'remove', reason: `${nameMember(own)} leaves: its instance is being terminated` };
}

function whyRemovalMustWait(
  { members, wanted, hasPlace, version, sinceChangeMs }: LeaveFacts,
  own: KnownMember,
): string | null {
  const unsafe = whyChangeIsUnsafe(members, { kind: 'remove', id: own.id });
  if (unsafe !== null) return `leaving would lose the quorum: ${unsafe}${adviseOnForeignMembers(members)}`;
  const odd = members.filter(({ id, differs }) => id !== own.id && differs);
  if (odd.length > 0 && whyChangeIsUnsafe(distrustDifferingData(members), { kind: 'remove', id: own.id }) !== null)
    return `${odd.map(nameMember).join(', ')} must be replaced first: without ${nameMember(own)}, no majority would hold the right data`;
  const left = members.filter(({ id, isLearner }) => id !== own.id && !isLearner).length;
  // While no instance can join, such as under a halted operation, all members could leave one after the other. Without
  // a free place, the successor waits for this member to leave. But before 3.4 there are no learners, and a single voter
  // cannot safely get a second one.
  if (left < quorum(wanted) && (hasPlace || !getMinorFacts(version).learners)) {
    const tooFew = `only ${left} of ${wanted} members would remain`;
    const learner = selectOwnMembers(members).find(({ isLearner }) => isLearner);
    if (learner === undefined) return `${tooFew}: a new member has to join first`;
    return `${tooFew}: ${nameMember(learner)} has to become a voter first`;
  }
  return sinceChangeMs < settleMs ? 'the last membership change was only seconds ago' : null;
}

/** Agents never remove a foreign member, so that only an operator can end the wait for one. */
function adviseOnForeignMembers(members: readonly KnownMember[]): string {
  const down = members.filter(({ foreign, isLearner, healthy }) => foreign && !isLearner && !healthy);
  return down.map((one) => `. Start ${nameMember(one)}, or run: etcdctl member remove ${one.id}`).join('');
}

/**
 * Returns a healthy voter, since the quorum must not depend on one that is down. Before 3.3, removing the leader causes
 * an election.
 */
function chooseSuccessor({ members, version }: LeaveFacts, own: KnownMember): KnownMember | null {
  if (compareVersions(version, moveLeaderFrom) < 0) return null;
  if (
    !canPause(
      null,
      members.map((one) => (one === own ? { ...own, healthy: true } : one)),
    )
  )
    return null;
  return chooseSuccessors('termination', { members, leaderId: own.id })[0] ?? null;
}
