/**
 * Decides whether the members serve clients. A read that fails or is rejected does not prove that they do not. Pure.
 */

import type { LogEndRecord } from '#model/record/recoveryRecord.ts';
import { assess } from '#model/rules/assessment.ts';
import { findLockOut } from '#model/rules/lockedOut.ts';
import type { Description } from '../../../agent/protocol.ts';
import type { MemberReport } from '../../cluster/decide/memberReports.ts';

export type Serving =
  | { readonly verdict: 'yes' | 'no' }
  /** No agent can read, but these members may have a leader. `why` is a sentence with the next step. */
  | { readonly verdict: 'unknown'; readonly members: readonly string[]; readonly why: string };

/**
 * Returns whether the members serve clients, or may do so.
 * @param logEndRecords the items `log#<member>`, with the last voters that agents knew before etcd stopped answering
 */
export function decideServing(
  reports: readonly MemberReport[],
  logEndRecords: readonly Pick<LogEndRecord, 'voters'>[],
): Serving {
  const agents = reports.flatMap(({ description }) => description ?? []);
  if (agents.some(({ answersReads }) => answersReads)) return { verdict: 'yes' };
  const possiblyServing = reports.filter(({ description }) => description === null || mayHaveLeader(description));
  // An agent that does not answer is an obstacle of its own, also with a confirmation.
  const members = possiblyServing.filter(({ description }) => description !== null).map(({ instanceId }) => instanceId);
  const reportedLists = agents.flatMap(({ member }) => (member === null ? [] : [listVoters(member)]));
  // A recorded list can include learners, so a member's own list is preferred.
  const voterLists = (reportedLists.length > 0 ? reportedLists : logEndRecords.map(({ voters }) => voters)).filter(
    ({ length }) => length > 0,
  );
  const { serves } = assess({
    members: [...new Set(voterLists.flat())].map((id) => ({
      id,
      state: possiblyServing.some(({ instanceId }) => instanceId === id) ? 'unknown' : 'down',
    })),
    lists: voterLists.map((voters) => voters.map((id) => ({ id }))),
  });
  if (members.length === 0 || serves === 'no') return { verdict: 'no' };
  return {
    verdict: 'unknown',
    members,
    why: explainUnknownServing(possiblyServing.flatMap(({ description }) => description ?? [])),
  };
}

function mayHaveLeader(agent: Description): boolean {
  if (agent.etcd.pid === null || agent.seesNoLeader === true) return false;
  if (agent.problems.some(({ heading }) => heading === 'quorum-permanently-lost')) return false;
  // Between its crashes, etcd has a process but answers nothing.
  return agent.phase !== 'crashLooping' || agent.member !== null;
}

function listVoters({ members }: NonNullable<Description['member']>): readonly string[] {
  return members.filter(({ isLearner }) => !isLearner).map(({ name }) => name);
}

function explainUnknownServing(agents: readonly Description[]): string {
  const rejected = findLockOut(agents);
  if (rejected !== null)
    return `Agents without etcd user: ${rejected.text} (docs/runbook.md#${rejected.heading}). A recovery keeps the users, so it does not fix this`;
  const reasons = agents.flatMap(({ health }) => (health.verdict === 'healthy' ? [] : health.reasons.slice(-2)));
  return `Their agents get no answer (${reasons.join('; ')}). Repair these members first`;
}

/** Describes which members may be serving, and why that is unknown. */
export function describeMayServe({ members, why }: Extract<Serving, { verdict: 'unknown' }>): string {
  return `${members.join(', ')} may be serving clients. ${why}`;
}
