/** Reports the broken links between members, and keeps the members at their ends from being called sick. Pure. */
import type { Problem } from '#model/reports/problems.ts';
import { describeBrokenLinks, listCutOffMembers } from '../../../../tasks/cluster/decide/brokenLinks.ts';
import { type GroupFacts, type StatusFacts, toWarning, type Warning } from '../facts.ts';

export function findLinkProblems({ instances }: GroupFacts): readonly Problem[] {
  return describeBrokenLinks(instances).problems;
}

export function warnOfLinks({ group }: StatusFacts): readonly Warning[] {
  const { warnings } = describeBrokenLinks(group.instances);
  return warnings.map((link) => toWarning(link.heading, link));
}

/** Leaves out the members that fail their health checks only because of a link. Their replacement would fail too. */
export function withoutCutOffMembers(group: GroupFacts): GroupFacts {
  const cutOff = listCutOffMembers(group.instances);
  return { ...group, instances: group.instances.filter(({ instanceId }) => !cutOff.includes(instanceId)) };
}
