/** The field `summary` of an upgrade's plan, hops, steps and result. It is for a person who reads the console. Pure. */

import { joinFindings, toFinding, type Wording } from '#model/reports/findings.ts';
import { formatWays, toStart } from '#model/reports/wayOut.ts';
import { buildResumeInput } from '../../advice/decide/wayOut.ts';
import { describePosition } from '../../cluster/decide/nextMember.ts';
import { referToAgentLog } from '../../executions/decide/agentLog.ts';
import { withSummary } from '../../executions/decide/withSummary.ts';
import type { NextMember } from '../../sharedTasks.ts';
import type { CheckedUpgrade, Hop, NextHop, UpgradePlan, UpgradeReport } from '../tasks.ts';
import { directionWords, findDirection } from './direction.ts';
import { selectChanged } from './hop.ts';
import { onlyTurnsV2ApiOn } from './v2Api.ts';

export function summarizePlan(plan: UpgradePlan, { action, dryRun }: CheckedUpgrade): string {
  const intention = action === 'abandon' ? 'release the lock, and leave the members as they are' : describeWork(plan);
  const begin = dryRun ? 'Dry run: nothing is changed. Without "dryRun", this execution would' : 'This execution will';
  const notes = [plan.alarmNotes ?? [], plan.pointOfNoReturn ?? []]
    .flat()
    .map((note) => `${note.charAt(0).toUpperCase()}${note.slice(1)}.`);
  return [`${begin} ${intention}.`, ...notes, ...describeWarnings(plan)].join(' ');
}

function describeWork({ cluster, from, to, hops, order, estimatedSeconds }: UpgradePlan): string {
  const [first] = hops;
  if (first === undefined) return `restart no member, because all run etcd ${to} already`;
  const direction = findDirection({ from, to, hops });
  const withinRelease = onlyTurnsV2ApiOn(hops)
    ? `turn the v2 API of etcd ${to} on`
    : `complete the ${direction} to etcd ${to}`;
  const way =
    from === to && direction !== 'rollback'
      ? withinRelease
      : `${directionWords[direction].verb} from etcd ${from} to ${to}`;
  // A hop that only prepares the data ends at the release with which it began.
  const releases = [...new Set(hops.map((hop) => hop.to))].join(', then ');
  const stops = hops.length === 1 ? 'one hop' : `${hops.length} hops (to ${releases})`;
  const minutes = Math.max(1, Math.round(estimatedSeconds / 60));
  const members = selectChanged({ hops, order })
    .map(({ member, leads }) => (leads ? `${member} (the leader)` : member))
    .join(', then ');
  const sequence = first.replaces ? `It replaces ${members}` : `The order of the members is ${members}`;
  return `${way} in cluster ${cluster}, with ${stops}, in about ${minutes} min. ${members === '' ? 'No member has to change' : sequence}`;
}

/** It is also the result of an upgrade that pauses after this hop. */
export function summarizeHop(next: Omit<NextHop, 'summary'>, request: CheckedUpgrade): NextHop {
  const { hop, done, remaining } = next;
  if (remaining === 0) return withSummary(next, 'No hop is left.');
  const v2Api = hop.turnsV2Api === undefined ? '' : `, and turns the v2 API ${hop.turnsV2Api}`;
  const summary = `Hop ${done + 1} of ${done + remaining} takes every member from etcd ${hop.from} to ${hop.to}${v2Api}.`;
  if (!request.pauseBetweenHops || remaining === 1) return withSummary(next, summary);
  const ways = [toStart('continue', 'RollingUpgrade', buildResumeInput({ pausesBetweenHops: true }))];
  return withSummary(
    { ...next, ways },
    `${summary} After it, the upgrade pauses with the lock held. ${formatWays(ways)}.`,
  );
}

export function summarizeStep(next: NextMember, { to, kind }: Hop, cluster: string): string {
  const { step, member, leads, members, later } = next;
  if (step === 'done') return `All members run etcd ${to}: ${members.join(', ')}.`;
  const done = members.filter((name) => name !== member && !later.includes(name));
  const isRollback = kind === 'rollBack';
  return [
    `This step restarts ${member}${leads ? ' (the leader)' : ''} with etcd ${to}, ${isRollback ? 'to roll it back' : `as ${describePosition(next)}`}.`,
    `${isRollback ? 'On that release' : 'Done'}: ${done.join(', ') || 'none'}.`,
    `Next: ${later.join(', then ') || 'none'}.`,
    referToAgentLog(cluster, member),
  ].join(' ');
}

export function summarizeResult(report: Omit<UpgradeReport, 'summary'>): string {
  const { cluster, from, to, abandoned, hops } = report;
  if (abandoned) return `The upgrade of cluster ${cluster} is abandoned. Each member keeps the release that it has.`;
  const before = from === to || hops.length === 0 ? '' : ` Before, it ran ${from}.`;
  return [`Every member of cluster ${cluster} runs etcd ${to}.${before}`, ...describeWarnings(report)].join(' ');
}

type Warned = Pick<UpgradePlan, 'warnings' | 'ways'>;

function describeWarnings({ warnings = [], ways = [] }: Warned): readonly string[] {
  return [...warnings.map((warning) => `Warning: ${warning}.`), ...ways.map((way) => `${formatWays([way])}.`)];
}

/** Adds the sentences to `warnings`, and their ways out to `ways`. */
export function withWarnings<Fields extends object>(fields: Fields & Warned, added: readonly Wording[]): Fields {
  if (added.length === 0) return fields;
  const warnings = [...(fields.warnings ?? []), ...added.map((warning) => toFinding(warning).text)];
  const ways = [...(fields.ways ?? []), ...(joinFindings(added).ways ?? [])];
  return { ...fields, warnings, ...(ways.length > 0 && { ways }) };
}
