/** Decides the next step of a new instance that joins a running cluster. Pure. */

import type { LockRecord } from '../record/record.ts';
import { getMinorFacts } from '../versions/minors.ts';
import { whyDead } from './deadHosts.ts';
import { isNewMember, type KnownMember, nameMember, selectOwnMembers, settleMs } from './knownMembers.ts';
import { whyChangeIsUnsafe } from './memberSafety.ts';
import { countMembersIn } from './regions.ts';

export interface JoinFacts {
  readonly self: { readonly name: string; readonly peerUrl: string; readonly zone: string; readonly region: string };
  /** The members that every healthy one lists. */
  readonly members: readonly KnownMember[];
  /** Desired capacity of the new member's region. */
  readonly wanted: number;
  /** X.Y.Z: the lowest version of the members. */
  readonly version: string;
  /** The registration on this disk that was not started yet; null if there is none. */
  readonly registered: { readonly memberId: string } | null;
  /** Milliseconds since the last membership change by any agent. */
  readonly sinceChangeMs: number;
  /** Name of the member that restarted the cluster alone from stored data; null: none. */
  readonly restartedBy: string | null;
  /** Absent or null: unknown. */
  readonly leaderId?: string | null;
  /** Instances that the group of the new member's region terminates. */
  readonly terminating?: readonly string[];
  /** Whether an adoption adds the first members to the old ones. */
  readonly joinsOldCluster?: boolean;
}

export type JoinDecision =
  | { readonly action: 'wait'; readonly reason: string }
  /** The member is registered from this disk and can start. */
  | { readonly action: 'start'; readonly reason: string }
  | { readonly action: 'remove'; readonly memberId: string; readonly reason: string }
  | { readonly action: 'add'; readonly asLearner: boolean; readonly reason: string };

/**
 * Decides one step. Removes a dead member, or one that this disk cannot continue, before it adds the new one. Adds one
 * member at a time, and never more than the region's group wants, except for a
 * member that waits for its successor. Requires that the cluster keeps its quorum while the
 * new member is down (etcd: runtime reconfiguration, "remove first, then add"; a learner does not count).
 */
export function decideJoin(facts: JoinFacts): JoinDecision {
  const { self, members, wanted, registered } = facts;
  const ownEntry = members.find(({ name, peerUrls }) => name === self.name || peerUrls.includes(self.peerUrl));
  if (ownEntry !== undefined && ownEntry.id === registered?.memberId && ownEntry.name === '')
    return { action: 'start', reason: `registered as member ${ownEntry.id}` };
  if (ownEntry?.healthy)
    return wait(`${nameMember(ownEntry)} is running with the name or the address of this instance`);
  if (ownEntry?.foreign && ownEntry.name !== '')
    return wait(
      `${nameMember(ownEntry)}, which this cluster did not start, is registered at ${self.peerUrl}: remove that member, or terminate this instance, whose replacement gets another address`,
    );
  // It was started on a disk that no longer exists, or its registration is unknown. Under its id, it may have voted.
  if (ownEntry !== undefined)
    return decideRemoval(facts, ownEntry, `its data is not on this disk, so this instance joins under a new member id`);
  const own = selectOwnMembers(members);
  const dead = own.toSorted((a, b) => rank(a, self) - rank(b, self)).find((one) => whyDead(one, members) !== null);
  if (dead !== undefined) return decideRemoval(facts, dead, `its instance ${whyDead(dead, members)}`);
  const stillAnswering = own.find(({ instance }) => instance === 'gone');
  // A member that answers is alive, even if AWS reports that its instance is gone.
  if (stillAnswering !== undefined)
    return wait(`${nameMember(stillAnswering)} answers, although EC2 reports that its instance is gone`);
  // A foreign member that never starts, or is never promoted, must not block the recovery of this cluster. An
  // adoption can wait: an old member whose list is outdated cannot start, and would remain as a voter that is down.
  const newMember = (facts.joinsOldCluster ? members : own).find(isNewMember);
  if (newMember !== undefined) return wait(`${nameMember(newMember)} is joining, and only one member joins at a time`);
  const membersInRegion = countMembersIn(self.region, members);
  if (membersInRegion > wanted || (membersInRegion === wanted && !waitsForSuccessor(facts)))
    return wait(
      `${self.region} has ${membersInRegion} members, but the desired capacity is ${wanted}: one has to leave first`,
    );
  return decideAddition(facts);
}

/**
 * Returns how an operation wants a new member to start; undefined: with the lowest release that a member runs. That
 * holds for the successor of a lost member, which must not advance an upgrade that an operator may have stopped.
 */
export function findRequestedStart(lock: LockRecord | null, members: readonly KnownMember[]): LockRecord['joinAs'] {
  if (lock?.holder === undefined) return undefined;
  const isMember = (instanceId: string): boolean => members.some(({ name }) => name === instanceId);
  return (lock.instances ?? []).every(isMember) ? lock.joinAs : undefined;
}

/** Returns whether a member cannot leave before the new one has joined: the only one, or without learners one of two. */
function waitsForSuccessor({ members, version, terminating = [] }: JoinFacts): boolean {
  if (!getMinorFacts(version).learners) return members.length === 2;
  return members.length === 1 && members.every(({ name }) => terminating.includes(name));
}

/** Members in the new member's own zone come first. */
function rank(member: KnownMember, self: JoinFacts['self']): number {
  return member.zone === self.zone ? 0 : 1;
}

function decideRemoval(facts: JoinFacts, member: KnownMember, why: string): JoinDecision {
  const unsafe = whyRemovalIsUnsafe(facts, member.id, member.isLearner);
  return unsafe === null
    ? { action: 'remove', memberId: member.id, reason: `${nameMember(member)} is removed: ${why}` }
    : wait(`${nameMember(member)} cannot be removed yet (${why}): ${unsafe}`);
}

function whyRemovalIsUnsafe({ members, sinceChangeMs }: JoinFacts, id: string, learner: boolean): string | null {
  const unsafe = whyChangeIsUnsafe(members, { kind: 'remove', id: id });
  if (unsafe !== null) return `the quorum would be lost: ${unsafe}`;
  return learner || sinceChangeMs >= settleMs ? null : 'the last membership change was only seconds ago';
}

/**
 * etcd allows one learner at a time (membership.DefaultMaxLearners). If a foreign member is a learner, the new one is
 * added as a voter, as before 3.4.
 */
function decideAddition({ self, members, version, sinceChangeMs, restartedBy, leaderId }: JoinFacts): JoinDecision {
  const leader = members.find(({ id }) => id === leaderId);
  // The leader sends its snapshot to the new member.
  if (leader?.differs)
    return wait(
      `the data of the leader, ${nameMember(leader)}, differs from that of the majority: it must transfer the leadership first`,
    );
  const voters = members.filter(({ isLearner }) => !isLearner);
  const asLearner = getMinorFacts(version).learners && voters.length === members.length;
  const unsafe = whyChangeIsUnsafe(voters, {
    kind: 'add',
    id: self.name,
    isLearner: asLearner,
  });
  // Without learners, a single voter can only grow to two voters that must both run (etcd allows it:
  // isReadyToAddMember). Its data is stored.
  const [only] = members;
  const regrows = members.length === 1 && only?.healthy === true && only.name === restartedBy;
  if (unsafe !== null && !regrows) return wait(`adding ${self.name} is not safe now: ${unsafe}`);
  if (sinceChangeMs < settleMs) return wait('the last membership change was only seconds ago');
  return { action: 'add', asLearner, reason: `added as a ${asLearner ? 'learner' : 'voter'}` };
}

function wait(reason: string): JoinDecision {
  return { action: 'wait', reason };
}
