/** Checks that the clients' names have followed the members, from the report of the leader's agent. Pure. */
import { describeStaleTargets } from '#model/dns/nameTargets.ts';
import type { Description } from '../../../agent/protocol.ts';
import type { MemberReport } from './memberReports.ts';

/** Returns the names that point to a former member until an operator changes them. */
export function listStrandedNames(reports: readonly MemberReport[]): readonly string[] {
  const targets = reports.flatMap(({ description }) => description?.dns?.targets ?? []);
  return describeStaleTargets(targets.filter(({ isStranded }) => isStranded)).map(
    (text) => `${text} (docs/runbook.md#dns-not-ours)`,
  );
}

/** Returns why a name points to a former member, or may do so. */
export function listStaleNameProblems(reports: readonly MemberReport[]): readonly string[] {
  const agents = reports.flatMap(({ description }) => description ?? []);
  const ofOtherNames = agents
    .flatMap(({ problems }) => problems.filter(({ code }) => code === 'namesNotUpdated'))
    .map(({ text, heading }) => `${text} (docs/runbook.md#${heading})`);
  return [...listStrandedNames(reports), ...agents.flatMap(listLateNames), ...ofOtherNames];
}

/** The agent's last read of the zone can be older than its member list, so they are compared here. */
function listLateNames({ instanceId, dns, member }: Description): readonly string[] {
  const unknown = (why: string): string[] => [
    `the DNS records do not follow the members (docs/runbook.md#dns-unknown): ${why}`,
  ];
  if (dns === null) return member?.isLeader ? unknown(`the agent of ${instanceId} has not read them yet`) : [];
  if (dns.verdict === 'unknown') return unknown(dns.reason);
  if (dns.targets === null) return unknown(`the agent of ${instanceId} gets no answer from DynamoDB`);
  const late = (dns.targets ?? []).filter(
    ({ instance, isStranded }) => !isStranded && member?.members.every(({ name }) => name !== instance),
  );
  return describeStaleTargets(late).map((text) => `${text} (docs/runbook.md#dns-differs)`);
}
