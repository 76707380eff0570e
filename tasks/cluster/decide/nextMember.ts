/** Chooses the next member of an operation that changes all members, one by one. Pure. */
import type { Wording } from '#model/reports/findings.ts';
import type { Survey } from '../../../agent/protocol.ts';
import type { NextMember } from '../../sharedTasks.ts';
import { type MemberSurvey, sortForRestart, toReports } from './clusterFacts.ts';
import { unmatchedMembers } from './clusterProblems.ts';
import { healthProblems } from './memberReports.ts';

/** The change of each member. */
export interface MemberChange {
  readonly step: Exclude<NextMember['step'], 'done'>;
  /** Noun for the messages. */
  readonly change: 'upgrade' | 'reconfiguration';
  /** What the change sets, for the messages. */
  readonly sets: string;
  readonly isDone: (survey: Survey) => boolean;
  /** Whether the step may repair a member whose agent does not answer. */
  readonly repairsSilent: boolean;
}

export type MemberChoice =
  | { readonly verdict: 'chosen'; readonly next: NextMember }
  /** No member may be changed. */
  | { readonly verdict: 'halted'; readonly problems: readonly Wording[] };

/**
 * Chooses followers first and the leader last. A single unhealthy member goes first: its step repairs it, or restores
 * the previous state.
 * @param previous member of the previous step, null for the first one. It is not chosen again, because its command has
 * ended
 */
export function chooseMember(
  surveys: readonly MemberSurvey[],
  { step, change, sets, isDone, repairsSilent }: MemberChange,
  previous: string | null = null,
): MemberChoice {
  const strangers = unmatchedMembers(surveys);
  if (strangers.length > 0) return { verdict: 'halted', problems: strangers };
  const problems = healthProblems(toReports(surveys));
  const [unhealthy, ...others] = surveys.filter((one) => healthProblems(toReports([one])).length > 0);
  const repairs = unhealthy !== undefined && others.length === 0 && (repairsSilent || unhealthy.survey !== null);
  if (problems.length > 0 && !repairs) return { verdict: 'halted', problems };
  const done = surveys.filter(({ survey }) => survey !== null && isDone(survey)).map(({ instanceId }) => instanceId);
  const order = sortForRestart(surveys);
  const open = order.filter(({ member }) => !done.includes(member));
  const next = repairs ? order.find(({ member }) => member === unhealthy.instanceId) : open[0];
  const members = surveys.map(({ instanceId }) => instanceId);
  if (next === undefined)
    return { verdict: 'chosen', next: { step: 'done', member: '', leads: false, remaining: 0, members, later: [] } };
  const { member, leads } = next;
  const later = open.map((one) => one.member).filter((name) => name !== member);
  if (member !== previous)
    return { verdict: 'chosen', next: { step, member, leads, remaining: Math.max(open.length, 1), members, later } };
  return {
    verdict: 'halted',
    problems: [
      { text: `${member} is still not in the expected state after its ${change}`, member },
      ...(problems.length > 0 ? problems : [`${sets} differ from the requested ones`]),
    ],
  };
}

/** Returns the position that the graph shows, such as `member 2 of 3`. */
export function describePosition({ members, remaining }: NextMember): string {
  return `member ${members.length - remaining + 1} of ${members.length}`;
}
