import { listedNames, type MemberReport } from '../../../../tasks/cluster/decide/memberReports.ts';
import type { StatusFacts } from '../facts.ts';

/** Returns the agents' answers as the tasks see them, so that advice can use the rules of the plans. */
export function listReports({ group: { instances }, silent }: StatusFacts): readonly MemberReport[] {
  const reports = instances
    .filter(({ lifecycleState }) => !lifecycleState.startsWith('Terminat'))
    .map(({ instanceId, agent, unreachable }) => ({ instanceId, description: agent, problem: unreachable ?? '' }));
  if (silent.length === 0) return reports;
  // The members of a region that does not answer are unknown, and not lost.
  const unseen = listedNames(reports).filter((name) => instances.every(({ instanceId }) => instanceId !== name));
  return [...reports, ...unseen.map((instanceId) => ({ instanceId, description: null, problem: '' }))];
}
