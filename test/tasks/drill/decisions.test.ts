/** The decisions of Drill. test/simulation/cases/health/drills.ts runs whole drills. */

import { describe, expect, test } from '@jest/globals';
import { formatFinding } from '#model/reports/findings.ts';
import type { Description, WatchedDrill } from '../../../agent/protocol.ts';
import { drillOutcome } from '../../../infra/cli/drill/text.ts';
import { outcomeText } from '../../../infra/cli/shared/form.ts';
import type { MemberSurvey } from '../../../tasks/cluster/decide/clusterFacts.ts';
import { drillPlan } from '../../../tasks/drill/decide/drillPlan.ts';
import { type DrillFacts, drillProblems } from '../../../tasks/drill/decide/drillPreflight.ts';
import { assessRepair, type RepairFacts } from '../../../tasks/drill/decide/drillReport.ts';
import { drillInput } from '../../../tasks/drill/decide/drillRequest.ts';
import { partly } from '../../partly.ts';
import { factsOf, names, surveyOf } from '../cluster/decide/surveys.ts';
import { groupOf, instance, reportOf, whole } from '../rotation/decide/rotationFacts.ts';

const nowMs = Date.parse('2026-03-02T00:00:00Z');
const launch = { region: 'home', missingImage: null, lastFailure: null };

/** @param ofLeader changes the description of i-3, which leads */
function drillFacts(changes: Partial<DrillFacts> = {}, ofLeader: object = {}): DrillFacts {
  const working = { archiveBehindMs: 0, dns: { verdict: 'inSync' } };
  const surveys = names.map((name): MemberSurvey => {
    const { description } = reportOf(name, names, { leader: 'i-3' });
    return surveyOf(
      name,
      {},
      { description: { ...description, ...working, ...(name === 'i-3' && ofLeader) } as Description },
    );
  });
  const backup = partly<DrillFacts['backup']>({ last: { at: '2026-03-01T00:00:00Z' } });
  return { ...factsOf(surveys), backup, timing: null, launches: [launch], nowMs, ...changes };
}

describe('the input', () => {
  test('has a duration only for a freeze', () => {
    expect(drillInput.read({ failure: ' Freeze ' })).toEqual({ failure: 'freeze', seconds: 60, dryRun: false });
    expect(drillInput.read({ failure: 'crash' })).toEqual({ failure: 'crash', dryRun: false });
  });

  test.each([
    [{}, /failure is missing; allowed: "crash"/],
    [{ failure: 'crsh' }, /Did you mean "crash"/],
    [{ failure: 'freeze', seconds: 91 }, /seconds is 91; allowed: .* 10 to 90/],
    [{ failure: 'terminate', seconds: 30 }, /seconds must be omitted with the failure "terminate"/],
  ])('%j is refused', (input, message) => expect(() => drillInput.read(input)).toThrow(message));
});

describe('the preflight', () => {
  const problemsOf = (facts: DrillFacts, failure: 'crash' | 'terminate' = 'crash') =>
    Object.values(drillProblems(facts, failure)).flat().map(formatFinding);

  test('accepts a healthy cluster', () => expect(problemsOf(drillFacts())).toEqual([]));

  test.each<[string, DrillFacts, RegExp]>([
    ['one member', drillFacts({ groups: [groupOf([instance('i-1')], { desiredCapacity: 1 })] }), /at least 3 members/],

    ['a foreign member', drillFacts({}, { foreignMembers: [{ id: 'f', name: 'old' }] }), /old is not an instance/],
    ['no backup', drillFacts({ backup: null }), /has no backup/],
    ['an archive that is late', drillFacts({}, { archiveBehindMs: 21_000 }), /archive lacks/],
    ['names that are stuck', drillFacts({}, { dns: { verdict: 'unknown', reason: 'denied' } }), /DNS.*denied/],
    [
      'a group without health checks',
      drillFacts({ groups: [{ ...whole, suspendedProcesses: ['AZRebalance', 'HealthCheck'] }] }),
      /resume its processes HealthCheck$/,
    ],
  ])('refuses %s', (_, facts, problem) => expect(problemsOf(facts)).toEqual([expect.stringMatching(problem)]));

  test('after a failed launch, refuses only the failure that needs a new instance', () => {
    const facts = drillFacts({ launches: [{ ...launch, lastFailure: 'no capacity' }] });
    expect([problemsOf(facts), problemsOf(facts, 'terminate')]).toEqual([[], [expect.stringContaining('no capacity')]]);
  });
});

test('the limits grow with the election timeout, the freeze and the data', () => {
  const timing = { heartbeatIntervalMs: 250, electionTimeoutMs: 2_500 };
  const facts = drillFacts({ timing }, { database: { bytes: 1_000_000_000 } });
  expect(drillPlan(facts, { failure: 'freeze', seconds: 30, dryRun: false }, 'etcd')).toMatchObject({
    member: 'i-3',
    witness: 'i-1',
    limits: { writeGap: 25, fullStrength: 290 },
  });
});

describe('the report', () => {
  const plan = drillPlan(drillFacts(), { failure: 'freeze', seconds: 60, dryRun: false }, 'etcd');
  const ended = (seconds: number) => ({ ms: seconds * 1_000, hasEnded: true });
  const open = (seconds: number) => ({ ms: seconds * 1_000, hasEnded: false });
  const repaired = { writeGap: ended(2), names: ended(9), archiveLag: ended(4), fullStrength: ended(61) };

  function assess(changes: Partial<WatchedDrill>, freeze?: RepairFacts['freeze']) {
    const watched = { ...repaired, servedBeforeNamesMoved: false, alsoFailed: [], unread: {}, ...changes };
    return assessRepair({ plan, causedAt: '2026-03-02T00:00:00Z', watched, freeze });
  }

  test.each<[string, Partial<WatchedDrill>, string | null]>([
    ['all limits are met exactly', { writeGap: ended(10), names: ended(30), archiveLag: ended(20) }, 'passed'],
    ['writes stop for a moment too long', { writeGap: ended(10.01) }, 'missed'],
    ['the member is not back yet', { fullStrength: open(119) }, null],
    ['the member is not back in time', { fullStrength: open(121) }, 'missed'],
    ['the names are late, and the member is not back yet', { names: open(40), fullStrength: open(40) }, null],
    ['the archive has no write from after the repair yet', { archiveLag: open(19) }, null],
    ['the archive stays behind', { archiveLag: open(21) }, 'missed'],
    ['another member fails', { alsoFailed: ['i-2'], writeGap: open(11), fullStrength: open(15) }, 'interrupted'],
  ])('%s', (_, changes, verdict) => {
    const { isOver, report } = assess(changes);
    expect(isOver ? report.verdict : null).toBe(verdict);
  });

  test('a freeze must have had its full length', () => {
    expect(assess({}, { hasEnded: false }).isOver).toBe(false);
    expect(assess({}, { hasEnded: true, cutShort: 'i-2 did not answer' }).report.verdict).toBe('interrupted');
  });

  test('its text marks the missed line, with the reason of a failed read, and names the alarm', () => {
    const text = outcomeText(
      drillOutcome(assess({ archiveLag: open(75), unread: { archiveLag: 'throttled' } }).report),
    );
    expect(text.match(/.*MISSED.*/g)).toEqual([expect.stringMatching(/archive +75 s +20 s .*throttled/)]);
    expect(text).toContain('ArchiveLate');
  });
});
