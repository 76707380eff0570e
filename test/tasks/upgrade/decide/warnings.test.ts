/** What a plan says about clients, and about the options of a halted upgrade. */

import { expect, test } from '@jest/globals';
import { formatWays } from '#model/reports/wayOut.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { warnOfWaitingPatch } from '../../../../tasks/maintenance/decide/facts.ts';
import type { Planned } from '../../../../tasks/upgrade/decide/upgradePlan.ts';
import { planUpgrade } from '../../../../tasks/upgrade/decide/upgradePlan.ts';
import { upgradeInput } from '../../../../tasks/upgrade/decide/upgradeRequest.ts';
import { factsOf, surveyOf } from '../../cluster/decide/surveys.ts';
import { groupOf, instance } from '../../rotation/decide/rotationFacts.ts';

function plan(version: string, input: object, survey: object = {}, more: object = {}) {
  const releases = ['3.5.36', '3.6.8', '3.6.9', '3.6.10', '3.6.17', latestPatch('3.7')].map(
    (one) => ({ version: one, from: 'bucket', arch: null }) as const,
  );
  const facts = factsOf([surveyOf('i-1', { version }, survey)], { releases, ...more });
  return planUpgrade(facts, upgradeInput.read(input), 'etcd');
}

function readWarnings(planned: Planned): string {
  if (planned.verdict === 'refused') throw new Error(planned.reasons.join());
  return [...(planned.plan.warnings ?? []), formatWays(planned.plan.ways ?? [])].join('\n').trim();
}

test.each<[string, string, boolean | null, string[]]>([
  ['3.6.8', '3.6.9', true, ['3573', '21516']],
  ['3.6.8', '3.6.10', null, ['3573']],
  ['3.6.8', '3.6.9', false, []],
  ['3.6.9', '3.6.17', true, []],
  ['3.5.21', '3.6.17', true, ['3573', '3525']],
  ['3.5.36', '3.6.8', true, ['21663', '3525']],
  ['3.6.17', '3.5.36', true, []],
  ['3.6.17', latestPatch('3.7'), false, ['22209']],
])('the plan from %s to %s with auth %s cites the issues %j', (from, to, authEnabled, issues) => {
  const warnings = readWarnings(plan(from, { to }, { authEnabled }));
  expect(warnings.match(/3573|21516|21663|3525|22209/g) ?? []).toEqual(issues);
});

test('only an upgrade by replacement warns of the time in which 2 + 1 depends on its second region', () => {
  const groups = [
    groupOf([instance('i-1', 'a'), instance('i-2', 'b')], { desiredCapacity: 2 }),
    groupOf([instance('i-3', 'x')], { region: 'away', desiredCapacity: 1 }),
  ];
  const warn = (strategy: string) => readWarnings(plan('3.6.9', { to: '3.6.17', strategy }, {}, { groups }));
  expect(warn('replace')).toMatch(/away.* 2 of 4 voters/);
  expect(warn('inPlace')).toBe('');
});

test('a window names a newer patch that still waits, and its day', () => {
  const releases = { '3.6.9': '2026-03-20T00:00:00Z', '3.6.10': '2026-04-01T00:00:00Z' };
  expect(warnOfWaitingPatch('3.6.9', releases)).toMatchObject([
    { text: expect.stringMatching(/3\.6\.10.*2026-04-15/), ways: [{ input: { to: '3.6.10' } }] },
  ]);
  expect(warnOfWaitingPatch('3.6.10', releases)).toEqual([]);
});

const halted = (upgrade: object) => ({
  lock: { holder: 'first', token: 7, pausesBetweenHops: true },
  upgrade: {
    token: 7,
    to: '3.6.17',
    current: { from: '3.5.31', to: '3.5.36' },
    strategy: 'replace',
    done: [],
    ...upgrade,
  },
});

test.each<[object, string[]]>([
  [{ pauseBetweenHops: true }, []],
  [{}, ['pauseBetweenHops']],
  [{ pauseBetweenHops: true, strategy: 'inPlace' }, ['strategy']],
  [{ pauseBetweenHops: true, strategy: 'replace' }, []],
  [{ action: 'rollBack' }, []],
  [{ action: 'rollBack', strategy: 'replace' }, ['strategy']],
])('after a halt, the plan for %j warns of %j', (input, options) => {
  const warnings = readWarnings(plan('3.5.31', { action: 'resume', ...input }, { releases: ['3.5.31'] }, halted({})));
  expect(warnings.match(/pauseBetweenHops|strategy/g) ?? []).toEqual(options);
});

test('a resumption that asks to keep the v2 keys deletes none', () => {
  const resume = (input: object) =>
    plan('3.5.31', { action: 'resume', ...input }, { v2Api: true, v2Keys: ['/a'] }, halted({ v2Keys: 'delete' }));
  expect([resume({}).verdict, resume({ v2Keys: 'keep' }).verdict]).toEqual(['planned', 'refused']);
});

test('members that are marked as removed prevent only the hop to 3.6, and unread marks are a warning', () => {
  const marked = { markedAsRemoved: ['i-2'] };
  expect(plan('3.5.31', { to: '3.6.17' }, marked)).toMatchObject({
    reasons: [{ text: expect.stringContaining('i-2'), ways: [{ machine: 'RotateInstances' }] }],
  });
  expect(plan('3.5.31', { to: '3.5.36' }, marked).verdict).toBe('planned');
  expect(readWarnings(plan('3.5.31', { to: '3.6.17' }, { marksProblem: 'EIO' }))).toContain('EIO');
});
