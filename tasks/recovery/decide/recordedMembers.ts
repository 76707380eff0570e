/** Derives from the table which members may be the voters now. Pure. */

import { type AuditRecord, isAddition, isUnknownOutcome } from '#model/record/audit.ts';
import type { DormantRecord } from '#model/record/dormant.ts';
import type { MembershipTurn } from '#model/record/record.ts';
import { mayChangeVoters } from '#model/rules/turnPurposes.ts';

export interface MembershipFacts {
  /** The entries of the audit trail about the membership, the newest first. */
  readonly changes: readonly Pick<AuditRecord, 'at' | 'event' | 'before' | 'after'>[];
  /** Names of the members with which the cluster was created. */
  readonly firstMembers: readonly string[];
  readonly dormant: Pick<DormantRecord, 'claim' | 'resumedAt'> | null;
  readonly turn: Pick<MembershipTurn, 'holder' | 'purpose' | 'drains'> | null;
  /** Ids of the members that a survivor lists as voters. */
  readonly voterIds: readonly string[];
}

/** An addition or a removal. Each member is recorded as `ID NAME`, and an added one is the last. */
interface ListChange extends Pick<AuditRecord, 'at' | 'event'> {
  readonly before: readonly string[];
  readonly after: readonly string[];
}

const isListChange = (change: MembershipFacts['changes'][number]): change is ListChange =>
  Array.isArray(change.before) && Array.isArray(change.after);

const toNames = (members: readonly string[]): readonly string[] => members.map((member) => member.split(' ')[1] ?? '');

/** Returns the names in each list of voters that may be current. */
export function listPossibleVoters(facts: MembershipFacts): readonly (readonly string[])[] {
  const turns = listInterruptedChanges(facts);
  const leaving = new Set(turns.flatMap(({ holder = [], purpose }) => (purpose === 'leave' ? holder : [])));
  let lists = listRecordedVoters(facts);
  for (const holder of leaving) lists = [...lists, ...lists.map((names) => names.filter((name) => name !== holder))];
  if (turns.every(({ purpose }) => purpose === 'leave')) return lists;
  // One more voter, who counts as silent without a name, gives the same quorum as one voter less in another region.
  return [...lists, ...lists.map((names) => [...names, ''])];
}

type Turn = Pick<MembershipTurn, 'holder' | 'purpose'>;

/**
 * Returns the turns that may have changed the voters without a record. An agent records a change after it has made it.
 * Until then, it holds the turn or leaves an entry about that turn.
 */
export function listInterruptedChanges({ changes, turn }: MembershipFacts): readonly Turn[] {
  const last = changes.findIndex(isListChange);
  const ended = (last === -1 ? changes : changes.slice(0, last)).filter(isUnknownOutcome);
  const held = turn?.holder !== undefined && turn.drains !== true ? [turn] : [];
  // The recorded lists have a learner both with and without its vote.
  return [...held, ...ended.map(({ before }) => before as Turn)].filter(
    ({ purpose }) => mayChangeVoters(purpose) && !purpose?.startsWith('promote '),
  );
}

/** As `listPossibleVoters`, if no change was interrupted. */
export function listRecordedVoters(facts: MembershipFacts): readonly (readonly string[])[] {
  const { changes, firstMembers, dormant } = facts;
  const last = changes.find(isListChange);
  const learner = findPossibleLearner(facts);
  const recorded =
    last === undefined ? [firstMembers] : [last.after, last.after.filter((member) => member !== learner)].map(toNames);
  const { claim, resumedAt } = dormant ?? {};
  // A member that starts the cluster from stored data is its only voter, until another one is added.
  const mayBeAlone = claim !== undefined && (resumedAt === undefined || last === undefined || last.at < resumedAt);
  return mayBeAlone ? [...recorded, [claim.instanceId]] : recorded;
}

/** Returns the recorded voters that had ended before the cluster last started from stored data. */
export function listVotersBeforeStart({ changes, firstMembers, dormant }: MembershipFacts): readonly string[] {
  const last = changes.find(isListChange);
  const { claim, resumedAt } = dormant ?? {};
  if (claim === undefined || resumedAt === undefined || (last !== undefined && last.at >= resumedAt)) return [];
  return (last === undefined ? firstMembers : toNames(last.after)).filter((name) => name !== claim.instanceId);
}

/** The lists do not mark learners. Members join one at a time, so only the newest one can lack its promotion. */
function findPossibleLearner({ changes, voterIds }: MembershipFacts): string | undefined {
  const added = changes.filter(isListChange).find(isAddition)?.after.at(-1);
  const [id = ''] = added?.split(' ') ?? [];
  const isPromoted = changes.some(({ after }) => (after as { memberId?: string } | undefined)?.memberId === id);
  return isPromoted || voterIds.includes(id) ? undefined : added;
}
