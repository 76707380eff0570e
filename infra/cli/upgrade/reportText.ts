/** Formats the report of an upgrade as text. Pure. */

import { describeLost } from '../../../tasks/cluster/decide/fullStrength.ts';
import { directionWords, findDirection, isIdle } from '../../../tasks/upgrade/decide/direction.ts';
import type { UpgradePlan } from '../../../tasks/upgrade/tasks.ts';
import { waysOutLines } from '../operations/text.ts';
import { durationText, table } from '../shared/text.ts';
import type { MemberReport } from './members.ts';
import type { Outcome } from './progress.ts';
import type { Failure, HopReport, Report } from './report.ts';
import { describeHop } from './way.ts';

/** @param ways as readWayLines */
export function reportText(report: Report, ways: readonly string[] = []): string {
  const { failure } = report;
  return [
    headline(report),
    ...(failure === null ? [] : failureLines(failure)),
    ...changeLines(report),
    ...waysOutLines(ways),
    '',
  ].join('\n');
}

export function changeLines({ outcome, members, hops, warnings = [] }: Report): readonly string[] {
  return [
    ...(members.length === 0 || outcome === 'unchanged' || outcome === 'refused'
      ? []
      : ['Members, before and after', ...table(members.map(memberRow))]),
    ...(hops.length === 0 ? [] : ['Hops', ...table(hops.flatMap(hopRows))]),
    ...warnings.map((warning) => `Warning: ${warning}`),
  ];
}

const headlines: Readonly<Record<Outcome, string>> = {
  upgraded: 'Upgraded',
  unchanged: 'Dry run: nothing was changed, and the upgrade is possible',
  paused: 'Paused with the lock held',
  abandoned: 'Abandoned: the members were left as they are, and the lock was released',
  halted: 'Halted with the lock held',
  refused: 'Refused: nothing was changed',
};

function headline({ outcome, plan, tookMs, failure }: Report): string {
  const what = outcome === 'upgraded' && plan !== null ? describeDone(plan) : headlines[outcome];
  return failure === null ? `${what}, in ${durationText(tookMs)}` : `${what}, after ${durationText(tookMs)}`;
}

function describeDone(plan: UpgradePlan): string {
  const done = isIdle(plan) ? 'Nothing to do' : directionWords[findDirection(plan)].done;
  return `${done}: cluster ${plan.cluster}, ${plan.from} to ${plan.to}`;
}

function failureLines({ error, cause, member, runbook }: Failure): readonly string[] {
  return table([
    ['Error', error],
    ['Cause', cause],
    ...(member === null ? [] : [['Member', member]]),
    ...runbook.map((heading, index) => [index === 0 ? 'Runbook' : '', `docs/runbook.md#${heading}`]),
  ]);
}

function memberRow({ member, before, after, newMember, lost }: MemberReport): readonly string[] {
  const remarks = [lost && describeLost(lost), newMember && `now ${newMember}`];
  return [member, before, '->', after, remarks.filter(Boolean).join(', ')];
}

function hopRows(hop: HopReport): readonly (readonly string[])[] {
  const { number, of, tookMs, members } = hop;
  return [
    [`${number} of ${of}`, describeHop(hop), tookMs === null ? 'not ended' : durationText(tookMs)],
    ...members.map((one) => [
      '',
      one.member,
      durationText(one.tookMs),
      one.downMs === null ? 'replaced' : `${one.downMs} ms without etcd`,
    ]),
  ];
}
