/** Formats the status as text. Pure. */

import { describeCopyCheck } from '#model/data/backups.ts';
import type { UpgradeRecord } from '#model/record/record.ts';
import { conditionText, isTelling } from '#model/reports/diagnosisText.ts';
import type { Finding } from '#model/reports/findings.ts';
import { phaseText, verdictText } from '#model/reports/phase.ts';
import type { Problem } from '#model/reports/problems.ts';
import { getAlarmName, listHealthReasons } from '#model/reports/reasons.ts';
import type { Description } from '../../../../agent/protocol.ts';
import { stopText } from '../../../../tasks/maintenance/decide/stops.ts';
import { nextWindow } from '../../../../tasks/maintenance/decide/window.ts';
import { fixesAfter } from '../../../cdk/members/revisions.ts';
import { dryRunPrefix } from '../../executions/names.ts';
import { listWayLines, type Typed } from '../../operations/advice.ts';
import { waysOutLines } from '../../operations/text.ts';
import { listHaltLines } from '../../operations/waysOut.ts';
import { paragraphs } from '../../shared/form.ts';
import { commandLine } from '../../shared/options.ts';
import { archiveState, bytesText, countText, durationText, shellWords, table } from '../../shared/text.ts';
import { type EndpointStatus, type ExecutionFacts, type InstanceFacts, isUnread, type StatusFacts } from '../facts.ts';
import { clientLines } from '../problems/clientCertificates.ts';
import { differences } from '../problems/dnsRecords.ts';
import { operating } from '../problems/findProblems.ts';
import { verdictOf } from '../verdict/summarizeStatus.ts';
import { warningsOf } from '../warnings/findWarnings.ts';
import { interventionLines } from '../warnings/interventions.ts';
import { describeSurvival } from '../warnings/survivedLosses.ts';
import { describeAlarmsOn, summarizeAlarms } from './alarms.ts';

const notKnown = 'not known';

const withoutLocation: Typed = (command, ...options) =>
  `${command === 'aws' ? command : commandLine(command)} ${shellWords(options)}`.trimEnd();

export function statusText(facts: StatusFacts, problems: readonly Problem[], typed = withoutLocation): string {
  const { group } = facts;
  const verdict = verdictOf(facts, problems);
  const rows = group.instances.map(cellsOf);
  const terminated = group.instances.flatMap(({ instanceId, isTerminated }) => (isTerminated ? instanceId : []));
  const alarms = describeAlarmsOn(facts);
  const wayLines = listHaltLines(facts, typed);
  return [
    // The most urgent problem is the first line of the output.
    ...problems.flatMap((one) => [one.text, `  docs/runbook.md#${one.heading}`, ...listWaysOf(one, facts, typed)]),
    ...(problems.length + alarms.length === 0 ? ['No problems found.'] : []),
    ...alarms.flatMap(({ text, heading }) => [`Alarm: ${text}`, `  docs/runbook.md#${heading}`]),
    ...warningsOf(facts).flatMap((one) => [`Warning: ${one.text}`, `  ${one.page}`, ...listWaysOf(one, facts, typed)]),
    '',
    titleLine(facts),
    '',
    // A header inside the table would change the widths of its columns, and scripts would take it for a member.
    ...rows.slice(0, 1).map((cells) => `Columns: ${Object.keys(cells).join(', ')}`),
    `Members of the Auto Scaling group ${group.name}, desired capacity ${group.desired}`,
    ...table(rows.map((cells) => Object.values(cells))),
    ...memberRemarks(group.instances),
    '',
    ...(terminated.length === 0 ? [] : [`Terminated ${terminated.join(', ')}`, '']),
    ...clusterLines(facts),
    '',
    ...(wayLines.length === 0 ? [] : [...waysOutLines(wayLines), '']),
    `${verdict.word}: ${verdict.text}`,
    describeResult(facts, problems),
    '',
  ].join('\n');
}

export function listWaysOf({ ways = [] }: Finding, { halted }: StatusFacts, typed: Typed): readonly string[] {
  return listWayLines(ways, typed, { input: halted?.haltedInput ?? {} });
}

function describeResult(facts: StatusFacts, problems: readonly Problem[]): string {
  const warnings = warningsOf(facts);
  const { length: firing } = describeAlarmsOn(facts);
  const withoutProblem = firing === 0 ? 'no problem' : countText(firing, 'alarm');
  const found = problems.length === 0 ? withoutProblem : countText(problems.length, 'problem');
  return `Found ${found}${warnings.length === 0 ? '' : ` and ${countText(warnings.length, 'warning')}`} in cluster ${facts.cluster}.`;
}

export function titleLine(facts: StatusFacts): string {
  const { cluster, bootstrap } = facts;
  const notCreated = isUnread(facts, 'DynamoDB') ? notKnown : 'not created';
  const created = bootstrap?.createdAt === undefined ? notCreated : `created ${bootstrap.createdAt}`;
  return `Cluster ${cluster}, ${created}. Status of ${facts.at}`;
}

export function memberRemarks(instances: readonly InstanceFacts[]): readonly string[] {
  return [
    ...instances.flatMap(reasonsOf),
    ...instances.flatMap(({ agent }) => (agent?.foreignMembers ?? []).map(foreignLine)),
  ];
}

/** Returns the lines below the members. */
export function clusterLines(facts: StatusFacts): readonly string[] {
  const summary = summaryRows(facts).map(([label, text]) => `${label.padEnd(labelWidth)}${text}`);
  return paragraphs(endpointLines(facts), summary, detailLines(facts));
}

export function endpointLines({ dns }: StatusFacts): readonly string[] {
  return dns.endpoints === undefined ? [] : ['Endpoints for clients', ...table(dns.endpoints.map(endpointRow))];
}

/** A row with an empty label continues the previous one. */
export type SummaryRow = readonly [label: string, text: string];

export const labelWidth = 11;

export function summaryRows(facts: StatusFacts): readonly SummaryRow[] {
  const { group, dns, upgrade, alarms, restoreTest } = facts;
  const suspended = group.suspended.map(({ process, reason }) => `${process}${reason === '' ? '' : ` (${reason})`}`);
  const isInSync = dns.verdict === 'inSync';
  return withTexts([
    ['Survives', describeSurvival(facts)],
    ['Lock', lockText(facts)],
    ...operationRows(facts),
    ['Upgrade', upgrade && upgradeText(upgrade, facts.holderEnded)],
    ['DNS', isInSync ? `in sync, ${dns.actual.length} records` : `${dns.verdict}: ${dns.reason}`],
    ...(isInSync ? [] : differences(dns)).map((line): SummaryRow => ['', line]),
    ['Archive', archiveText(group.instances)],
    ['', restoreTest?.copy && describeCopyCheck(restoreTest.copy)],
    ['Auth', describeAuth(facts)],
    ['Alarms', alarms && summarizeAlarms(alarms, facts.upgradeAlarms)],
    ['Suspended', suspended.length === 0 ? 'no process of the Auto Scaling group' : suspended.join(', ')],
  ]);
}

function withTexts(rows: readonly (readonly [string, string | null | undefined])[]): readonly SummaryRow[] {
  return rows.flatMap(([label, text]): SummaryRow[] => (text ? [[label, text]] : []));
}

/** Returns what a terminal shows only with `--verbose`. */
export function detailLines(facts: StatusFacts): readonly string[] {
  const { group, executions } = facts;
  return [
    ...interventionLines(facts),
    ...maintenanceLines(facts),
    ...rotationLines(group.instances),
    ...clientLines(facts),
    'Last executions',
    ...(executions.length === 0
      ? [`  ${isUnread(facts, 'Step Functions') ? notKnown : 'none'}`]
      : table(executions.map(formatExecutionRow))),
  ];
}

function formatExecutionRow({ startedAt, status, machine, name, isDryRun }: ExecutionFacts): readonly string[] {
  return [startedAt, status, machine, isDryRun && !name.startsWith(dryRunPrefix) ? `${name} (dry run)` : name];
}

/** In the order of the columns in a pipe. */
export function cellsOf({ instanceId, zone, lifecycleState, address, agent }: InstanceFacts) {
  const place = { instance: instanceId, zone, address: address ?? '-', state: lifecycleState };
  if (agent === null)
    return { ...place, etcd: '-', serves: '-', role: '-', health: 'not reached', database: '', disk: '', agent: '' };
  const verdict = describeHealth(agent);
  return {
    ...place,
    etcd: agent.etcd.version ?? '-',
    serves: servesWords[agent.transport],
    role: roleOf(agent),
    health: agent.phase === 'running' ? verdict : `${phaseText[agent.phase]}, ${verdict}`,
    database: sizeOf(agent),
    disk: fsyncOf(agent),
    agent: `agent ${agent.agentVersion}`,
  };
}

function endpointRow({ url, members, state }: EndpointStatus): readonly string[] {
  return [url, state === 'ours' ? members.join(', ') || 'no record yet' : 'managed by an operator'];
}

const servesWords = { plain: 'HTTP', both: 'HTTP+TLS', tls: 'TLS' } as const;

function roleOf({ member }: Description): string {
  const self = member?.members.find(({ id }) => id === member.id);
  if (member === null || self === undefined) return '-';
  if (self.isLearner) return 'learner';
  return member.isLeader ? 'leader' : 'follower';
}

function sizeOf({ database }: Description): string {
  return database === null ? '' : `${bytesText(database.bytes)} of ${bytesText(database.quotaBytes)}`;
}

function fsyncOf({ latency }: Description): string {
  return latency?.fsyncMs == null ? '' : `fsync ${latency.fsyncMs} ms`;
}

function reasonsOf({ instanceId, agent, unreachable }: InstanceFacts): readonly string[] {
  if (agent === null) return [`  ${instanceId}: ${unreachable}`];
  const phase = agent.phase === 'running' ? [] : [agent.reason];
  return [...phase, ...ownReasons(agent)].map((reason) => `  ${instanceId}: ${reason}`);
}

function describeHealth(agent: Description): string {
  const { health, diagnosis } = agent;
  if (health.verdict === 'healthy') return verdictText.healthy;
  if (ownReasons(agent).length === 0) return 'reads only';
  return `${verdictText[health.verdict]}${isTelling(diagnosis) ? ` (${conditionText[diagnosis.condition]})` : ''}`;
}

/** Returns the reasons without alarms of the whole cluster, which are listed as problems. */
function ownReasons({ health }: Description): readonly string[] {
  return listHealthReasons(health).flatMap((reason) => (getAlarmName(reason) === null ? reason.text : []));
}

function foreignLine({ id, name, healthy }: Description['foreignMembers'][number]): string {
  return `  ${name || id}: unmanaged member, ${healthy ? 'healthy' : 'not healthy'}`;
}

function archiveText(instances: readonly InstanceFacts[]): string {
  const agents = instances.flatMap(({ agent }) => agent ?? []);
  const backup = agents.flatMap(({ lastBackupAt }) => lastBackupAt ?? []).sort();
  const last = `last backup ${backup.at(-1) ?? 'not known'}`;
  // A member that was replaced as the leader may not know that yet, and sees no new writes.
  const [leader] = agents
    .filter(({ archiveBehindMs }) => archiveBehindMs != null)
    .sort((one, other) => (other.archiveBehindMs ?? 0) - (one.archiveBehindMs ?? 0));
  const seesLeader = agents.length === 0 || agents.some(({ member }) => member?.leaderId != null);
  if (leader === undefined) return `${seesLeader ? 'lag not known' : 'not written: no agent sees a leader'}, ${last}`;
  const tested = leader.restoreTestedAt == null ? '' : `, restore tested up to ${leader.restoreTestedAt}`;
  return `${archiveState(leader.archiveBehindMs ?? 0)}, ${last}${tested}`;
}

function describeAuth({ group, access }: StatusFacts): string {
  const reported = group.instances.flatMap(({ agent }) => agent?.auth?.enabled ?? []);
  if (reported.length === 0) return 'not known';
  if (reported.includes(false)) return 'off: every client can read and change all keys';
  return access?.users.length ? `on, users in the settings: ${access.users.join(', ')}` : 'on';
}

function lockText(facts: StatusFacts): string {
  const { lock, at } = facts;
  if (lock?.holder === undefined) return isUnread(facts, 'DynamoDB') ? notKnown : 'free';
  const heldMs = Date.parse(at) - Date.parse(lock.takenAt ?? '');
  const duration = Number.isFinite(heldMs) ? ` for ${durationText(heldMs)}` : '';
  const ended = facts.holderEnded ? 'it has ended' : 'its lease has expired';
  const lease = operating(facts) ? 'its lease is renewed' : ended;
  return `held${duration} by ${lock.holder} (${lock.purpose}); ${lease}`;
}

function operationRows({ activity, wait, haltCause, at }: StatusFacts): readonly SummaryRow[] {
  const sinceMs = (time: string): number => Date.parse(at) - Date.parse(time);
  const timer = activity?.timer;
  return withTexts([
    ['Step', activity && `${activity.state}${timer ? '' : `, for ${durationText(sinceMs(activity.since))}`}`],
    ['Waits for', timer && `${timer.text}, ${durationText(-sinceMs(timer.endsAt))} left`],
    ['Waits for', wait?.text],
    ['Halted by', haltCause],
  ]);
}

/** A rollback sets the target of the record to the release that it returns to. */
function describeDirection({ from, to, current, done, v2Keys }: UpgradeRecord): string {
  if (current?.back) return `rollback from ${current.to} to ${current.from}`;
  if (from !== to) return `${from} to ${to}`;
  return done.length > 0 && v2Keys !== 'deleted' ? `rolled back to ${to}` : `to ${to}`;
}

function upgradeText(upgrade: UpgradeRecord, hasStopped: boolean): string {
  const { from, to, beganAt, endedAt, current, done } = upgrade;
  const hops = `${done.length} ${done.length === 1 ? 'hop' : 'hops'} done`;
  const state = hasStopped ? 'stopped' : 'under way';
  const now = current === undefined || current.back ? '' : `, ${current.from} to ${current.to} ${state}`;
  const begun = `${describeDirection(upgrade)}, started ${beganAt}`;
  if (endedAt === undefined) return `${begun}, ${hops}${now}`;
  // An abandoned upgrade has an end too. The record does not say which it was.
  const isAbandoned = current?.back === true || (done.at(-1)?.to ?? from) !== to;
  return `${begun}, ended ${endedAt}${isAbandoned ? `: abandoned with ${hops}` : ''}`;
}

/** This is no problem of the cluster, so the exit code stays. */
export function rotationLines(instances: readonly InstanceFacts[]): readonly string[] {
  const behind = instances
    .map(({ instanceId, agent }) => ({ instanceId, lacks: fixesAfter(agent?.userDataRevision ?? Infinity) }))
    .filter(({ lacks }) => lacks.length > 0);
  if (behind.length === 0) return [];
  return [
    `Launched by an earlier release: ${behind.map(({ instanceId }) => instanceId).join(', ')}`,
    'Only RotateInstances brings these fixes (docs/maintenance.md#replacing-instances):',
    ...new Set(behind.flatMap(({ lacks }) => lacks.map((fix) => `  ${fix}`))),
    '',
  ];
}

/** The cluster works in spite of these findings, so the exit code stays. */
export function maintenanceLines({
  maintenance,
  maintenanceStop: stop,
  at,
}: Pick<StatusFacts, 'maintenance' | 'maintenanceStop' | 'at'>): readonly string[] {
  if (maintenance === undefined) return [];
  if (maintenance === null) return ["Maintenance: not checked yet. The command 'maintain --dry-run' checks now", ''];
  const { checkedAt, window, pending } = maintenance;
  const next = window && new Date(nextWindow(window, Date.parse(at)).startMs).toISOString().slice(0, 10);
  const rows = [
    ...(stop ? [['stopped', stopText(stop)]] : []),
    ...pending.map(({ overdue, text }) => [overdue ? 'overdue' : 'pending', text]),
  ];
  return [
    `Maintenance: ${window ? `window ${window} UTC, next on ${next}` : 'no window'}. Checked ${checkedAt}`,
    ...table(rows),
    rows.length === 0 ? '  nothing is pending' : '  docs/runbook.md#maintenance-pending',
    '',
  ];
}
