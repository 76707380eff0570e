/** Decides which dead member the leader's agent removes, at most one per round. Pure. */
import { whyDead } from './deadHosts.ts';
import { isNewMember, type KnownMember, nameMember, selectOwnMembers, settleMs } from './knownMembers.ts';
import { whyChangeIsUnsafe } from './memberSafety.ts';

export interface HousekeepingFacts {
  readonly members: readonly KnownMember[];
  /** Number of members that all regions want; null if a region does not answer. */
  readonly wanted: number | null;
  readonly sinceChangeMs: number;
  /** Milliseconds since this agent first saw each member, by member id. */
  readonly seenForMs: ReadonlyMap<string, number>;
}

export interface Finding {
  readonly kind: 'deadMember' | 'lateNewMember' | 'memberMissing' | 'surplusMember' | 'evenSize';
  /** One sentence. */
  readonly text: string;
  /** Absent if it concerns the whole cluster. */
  readonly memberId?: string;
}

export interface HousekeepingDecision {
  /** null: none. */
  readonly remove: { readonly memberId: string; readonly reason: string } | null;
  readonly findings: readonly Finding[];
}

/** A learner, or a member that has not started, is not removed before this time, in milliseconds. */
export const newMemberDeadlineMs = 120_000;

export function decideHousekeeping(facts: HousekeepingFacts): HousekeepingDecision {
  const dead = facts.members.filter((member) => isDead(member, facts));
  const describeDead = (member: KnownMember): string =>
    `the instance of ${nameMember(member)} ${whyDead(member, facts.members)}`;
  const findings = [
    ...dead.map((member): Finding => ({ kind: 'deadMember', text: describeDead(member), memberId: member.id })),
    ...findLateNewMembers(facts),
    ...findWrongCount(facts, dead.length),
    ...findEvenSize(facts),
  ];
  const [first] = dead;
  if (first === undefined) return { remove: null, findings };
  const unsafe = whyChangeIsUnsafe(facts.members, { kind: 'remove', id: first.id });
  if (unsafe !== null) {
    const text = `${nameMember(first)} cannot be removed: ${unsafe}`;
    return { remove: null, findings: [...findings, { kind: 'deadMember', text, memberId: first.id }] };
  }
  if (facts.sinceChangeMs < settleMs) return { remove: null, findings };
  return { remove: { memberId: first.id, reason: describeDead(first) }, findings };
}

function isDead(member: KnownMember, { members, seenForMs }: HousekeepingFacts): boolean {
  if (whyDead(member, members) === null) return false;
  return !isNewMember(member) || (seenForMs.get(member.id) ?? 0) >= newMemberDeadlineMs;
}

function findLateNewMembers({ members, seenForMs }: HousekeepingFacts): Finding[] {
  return selectOwnMembers(members)
    .filter((member) => isNewMember(member) && (seenForMs.get(member.id) ?? 0) >= newMemberDeadlineMs)
    .map((member) => ({
      kind: 'lateNewMember',
      memberId: member.id,
      text: `${nameMember(member)} was added over ${newMemberDeadlineMs / 1000} s ago and is not a voter yet`,
    }));
}

/** An even number of members has a larger quorum, and tolerates no more failures than one member less (etcd FAQ). */
function findEvenSize({ wanted }: HousekeepingFacts): Finding[] {
  if (wanted === null || wanted === 0 || wanted % 2 !== 0) return [];
  return [
    {
      kind: 'evenSize',
      text: `the desired number of members is even: ${wanted} tolerate no more failures than ${wanted - 1}`,
    },
  ];
}

function findWrongCount({ members, wanted }: HousekeepingFacts, dead: number): Finding[] {
  if (wanted === null) return [];
  const voters = selectOwnMembers(members).filter((member) => !isNewMember(member)).length - dead;
  if (voters < wanted) return [{ kind: 'memberMissing', text: `${voters} of ${wanted} members` }];
  if (voters > wanted)
    return [{ kind: 'surplusMember', text: `${voters} members, but the desired capacity is ${wanted}` }];
  return [];
}
