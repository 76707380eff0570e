import { describe, expect, test } from '@jest/globals';
import type { HopProgress } from '../../../../infra/cli/upgrade/progress.ts';
import type { LoadRecord } from '../../../../infra/local/rehearse/load.ts';
import type { Upgraded } from '../../../../infra/local/rehearse/rehearsal.ts';
import { reportPage } from '../../../../infra/local/rehearse/report/page.ts';
import { type Rehearsal, summaryOf } from '../../../../infra/local/rehearse/summary.ts';
import { findingsText, upgradeFindings } from '../../../../infra/local/rehearse/summaryText.ts';

const beganAtMs = Date.UTC(2026, 10, 25);
const attempts: LoadRecord['attempts'] = Array.from({ length: 1_000 }, (_, index) => ({
  offeredAtMs: index * 10,
  endedAtMs: index * 10 + 2,
  acknowledged: index < 400 || index >= 440,
}));
const member = {
  newMember: null,
  leads: false,
  beganAtMs: beganAtMs + 3_000,
  endedAtMs: beganAtMs + 5_000,
  downMs: 380,
};
const hop: HopProgress = {
  number: 1,
  of: 1,
  kind: 'minor',
  from: '3.4.15',
  to: '3.5.36',
  size: 3,
  beganAtMs: beganAtMs + 2_500,
  endedAtMs: beganAtMs + 8_500,
  members: [{ ...member, member: 'i-1<b>' }],
};
const clients: Upgraded['clients'] = {
  offered: 1_000,
  failed: 40,
  longestGapMs: 410,
  acknowledged: ['load/1', 'load/2'],
  lost: [],
  cut: 0,
  record: { beganAtMs, lastedMs: 10_000, attempts },
};
const report: Upgraded['report'] = {
  execution: 'arn',
  status: 'SUCCEEDED',
  outcome: 'upgraded',
  plan: null,
  tookMs: 7_000,
  members: [],
  hops: [],
  failure: null,
};
const upgraded: Upgraded = {
  startedAtMs: beganAtMs + 2_000,
  report,
  hops: [hop],
  clients,
  history: { transitions: 40, events: 180 },
  loadAverage: [1, 2],
};
const rehearsal = (changes: Partial<Upgraded> = {}): Rehearsal => ({
  at: '2026-11-25T00:00:00.000Z',
  options: { from: '3.4.15', to: '3.5.36', members: 3, everyMs: 10, strategy: 'inPlace' },
  upgraded: { ...upgraded, ...changes },
});
const pageOf = (one: Rehearsal) => reportPage(one, summaryOf(one));

describe('a rehearsal', () => {
  test('has the figures of its hops with their limits', () => {
    const { hops, whole, succeeded, downMs } = summaryOf(rehearsal());
    expect(hops[0]).toMatchObject({ failed: 40, offered: 600, fromMs: 2_500, untilMs: 8_500, gapGoalMs: 250 });
    expect(hops[0]?.longestGapMs).toBe(410);
    expect(whole).toMatchObject({ failed: 40, offered: 1_000 });
    expect([succeeded, downMs]).toEqual([true, 380]);
  });

  test.each([
    ['writes are missing', { clients: { ...clients, lost: ['load/2'] } }, '1 acknowledged writes are missing'],
    ['nothing can be read', { clients: { ...clients, lost: null } }, 'could not be read at the end'],
    ['no write was acknowledged', { clients: { ...clients, acknowledged: [] } }, 'no write was acknowledged'],
  ])('has failed if %s', (_, changes, problem) => {
    const summary = summaryOf(rehearsal(changes));
    expect(summary.succeeded).toBe(false);
    expect(upgradeFindings(summary).headline).toContain(problem);
  });

  test.each([
    ['2.3.8', 3, 40, 'before 3.3'],
    ['3.2.32', 3, 40, 'before 3.3'],
    ['3.5.31', 1, 40, 'one member'],
    ['3.3.27', 3, 40, undefined],
    ['2.3.8', 3, 0, undefined],
  ])('from %s with %i members explains %i failed writes with: %s', (from, members, failed, reason) => {
    const record = { ...clients.record, attempts: attempts.filter(({ acknowledged }) => acknowledged || failed > 0) };
    const ofThree = rehearsal({ hops: [{ ...hop, from }], clients: { ...clients, record } });
    const tried = { ...ofThree, options: { ...ofThree.options, members } };
    for (const text of [upgradeFindings(summaryOf(tried)).figures.join('\n'), pageOf(tried)])
      expect(/are expected .*?(before 3\.3|one member)/.exec(text)?.[1]).toBe(reason);
  });

  test('counts the failed and the acknowledged writes of the same period', () => {
    const { whole } = summaryOf(rehearsal());
    const acknowledged = clients.record.attempts.filter((attempt) => attempt.acknowledged).length;
    expect(whole.failed + acknowledged).toBe(whole.offered);
  });

  test('has its result in the last line on a terminal, and in the first one in a pipe', () => {
    const findings = upgradeFindings(summaryOf(rehearsal()));
    const linesFor = (isForPerson: boolean) => findingsText(findings, 'report.html', isForPerson).trim().split('\n');
    expect(linesFor(true).at(-1)).toMatch(/^Upgraded 3 members/);
    expect(linesFor(true)).toContain('Report: report.html');
    expect(linesFor(false).at(0)).toMatch(/^Upgraded 3 members/);
    expect(linesFor(false).at(-1)).toBe('Report: report.html');
  });
});

describe('its report', () => {
  test('shows each part, and is one file without external resources', () => {
    const page = pageOf(rehearsal());
    expect(page).toContain('Upgraded 3 members from 3.4.15 to 3.5.36 in 7 s');
    expect(page).toContain('40 of 600 writes failed, longest gap 410 ms');
    expect(page).toContain('410 ms, above the goal');
    expect(page).not.toMatch(/<script|https?:\/\/|src=|undefined|NaN/);
  });

  test('escapes inserted texts', () => {
    const failure = { error: 'MemberNotUpgraded', cause: '<img src=x>', member: null, runbook: [], lockKept: true };
    const page = pageOf(rehearsal({ report: { ...report, outcome: 'halted', failure } }));
    expect(page).toContain('MemberNotUpgraded: &#60;img src=x&#62;');
    expect(page).toContain('i-1&#60;b&#62;');
    expect(page).not.toMatch(/<img|i-1<b>/);
  });

  test('exists for an upgrade that was rejected before its first hop', () => {
    expect(pageOf(rehearsal({ hops: [] }))).toContain('There is no plan.');
  });
});
