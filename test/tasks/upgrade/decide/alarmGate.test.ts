/** The decisions of the gate. test/simulation/cases/operations/alarmGateCases.ts runs it, and follows its advice. */

import { expect, test } from '@jest/globals';
import { type AlarmGate, longestBakeSeconds } from '#model/record/alarmGate.ts';
import { parseSettings } from '../../../../infra/cdk/settings/settings.ts';
import { warningsOf } from '../../../../infra/cdk/settings/warnings.ts';
import { planText } from '../../../../infra/cli/shared/form.ts';
import { upgradePlan } from '../../../../infra/cli/upgrade/view.ts';
import { judgeAlarms, parseAlarmName, warnOfSlowAlarms } from '../../../../tasks/cluster/decide/alarmStates.ts';
import {
  chooseBakeSeconds,
  continueBake,
  withBakeTimes,
  withoutBakeTimes,
} from '../../../../tasks/upgrade/decide/alarmGate.ts';
import { summarizePlan } from '../../../../tasks/upgrade/decide/summaries.ts';
import { warnOfTimeLimit } from '../../../../tasks/upgrade/decide/upgradeDuration.ts';
import { planUpgrade } from '../../../../tasks/upgrade/decide/upgradePlan.ts';
import { upgradeInput } from '../../../../tasks/upgrade/decide/upgradeRequest.ts';
import { partly } from '../../../partly.ts';
import { factsOf, surveyOf } from '../../cluster/decide/surveys.ts';

const surveyAll = (versions: readonly string[]) =>
  versions.map((version, index) => surveyOf(`i-${index + 1}`, { version }));

const gate = { alarms: ['errors'], bakeSeconds: 300 };

function plan(versions: readonly string[], input: object) {
  const releases = ['3.0.17', '3.5.31', '3.5.36', '3.6.17'].map(
    (version) => ({ version, from: 'bucket', arch: null }) as const,
  );
  const request = upgradeInput.read(input);
  const planned = planUpgrade(factsOf(surveyAll(versions), { releases }), request, 'etcd');
  if (planned.verdict === 'refused') throw new Error(planned.reasons.join());
  return [planned.plan, request] as const;
}

test.each<[string[], object, number | null]>([
  [['3.5.31'], { to: '3.5.36' }, 300],
  [['3.5.31'], { to: '3.5.36', bakeTimeSeconds: '2m' }, 120],
  [['3.5.31'], { to: '3.5.36', ignoreAlarms: true }, null],
  [['3.5.31', '3.5.36'], { to: '3.5.31' }, null],
  [['3.6.17'], { to: '3.5.36' }, null],
  [['3.5.36'], { to: '3.5.36' }, null],
])('members at %j and the input %j have the bake time %s', (versions, input, seconds) => {
  expect(chooseBakeSeconds(...plan(versions, input), gate, null)).toBe(seconds);
});

test.each<[object, AlarmGate | undefined]>([
  [{ to: '3.6.17' }, undefined],
  [{ to: '3.5.31' }, gate],
  [{ to: '3.6.17', ignoreAlarms: true }, gate],
  [{ action: 'rollBack' }, gate],
])('a bake time that cannot apply to %j is refused', (input, given) => {
  expect(() => chooseBakeSeconds(...plan(['3.5.36'], { ...input, bakeTimeSeconds: 5 }), given, null)).toThrow(
    'bakeTimeSeconds',
  );
});

test('the plan counts the bake times, names the last rollback, and warns if they exceed its time', () => {
  const [plain, request] = plan(['3.5.36', '3.5.36', '3.5.36'], { to: '3.6.17' });
  const until = new Date(600_000).toISOString();
  const baked = withBakeTimes(plain, gate);
  expect(baked.estimatedSeconds - plain.estimatedSeconds).toBe(900 * plain.hops.length);
  expect(summarizePlan(baked, request)).toMatch(/"errors".*no rollback once it runs etcd 3.6.17/);
  expect(warnOfTimeLimit(baked, { ...request, until }, 0).join()).toContain(until);
});

test('of two hops, only the one that has begun repeats one bake time', () => {
  const [plain, request] = plan(['3.5.36', '3.5.2', '3.5.2'], { to: '3.6.17' });
  const baked = withBakeTimes(plain, gate);
  expect(baked.estimatedSeconds - plain.estimatedSeconds).toBe((1 + 2 + 3) * gate.bakeSeconds);
  expect(warnOfTimeLimit(baked, { ...request, until: new Date(86_400_000).toISOString() }, 0)).toEqual([]);
});

test('a new upgrade does not inherit the bake time of the last one', () => {
  expect(chooseBakeSeconds(...plan(['3.5.31'], { to: '3.5.36' }), gate, partly({ bakeSeconds: 1 }))).toBe(300);
});

test.each([
  ['a hop rolls back', [{ kind: 'rollBack', from: '3.5.31' }], ['3.5.31'], null],
  ['one of its hops leaves a newer release', [{ from: '3.6.17' }, { from: '3.5.31' }], ['3.5.31'], null],
  ['one member has a newer release', [{ from: '3.5.30' }], ['3.5.30', '3.5.32'], null],
  ["a member's release is unknown", [{ from: '3.5.30' }], ['', '3.5.31'], 300],
] as const)('only a way back has no bake time: %s', (_, hops, versions, seconds) => {
  const order = versions.map((version) => ({ version }));
  expect(chooseBakeSeconds(partly({ to: '3.5.31', hops, order }), partly({}), gate, null)).toBe(seconds);
});

test.each([
  ['3.6.17', true],
  ['3.5.36', false],
  ['3.5.31', false],
])('a plan from 3.5.36 to %s warns that it ignores the alarms: %s', (to, warns) => {
  const [plain] = plan(['3.5.36'], { to, ignoreAlarms: true });
  const { warnings = [] } = withoutBakeTimes(plain, gate);
  expect(warnings.join().includes('"errors"')).toBe(warns);
});

test("the checks see an alarm of one minute, and those of the longest bake time fit into an execution's history", () => {
  const getWaitSeconds = (seconds: number) =>
    continueBake({ alarms: gate.alarms, endsAt: new Date(seconds * 1_000).toISOString() }, seconds, [], 0).waitSeconds;
  expect(getWaitSeconds(300)).toBeLessThan(60);
  const [bakeTimes, eventsOfCheck] = [17, 9];
  expect((bakeTimes * eventsOfCheck * longestBakeSeconds) / getWaitSeconds(longestBakeSeconds)).toBeLessThan(25_000);
});

test('the settings warn if the bake times exceed the window', () => {
  const warn = (members: 3 | 7) => {
    const given = { members, upgradeAlarms: ['errors'], patchEtcd: true, maintenanceWindow: 'sun 03:00-03:30' };
    return warningsOf(given, parseSettings(given));
  };
  expect([warn(3), warn(7)]).toEqual([[], [expect.stringContaining('bakeTimeSeconds')]]);
});

test('an ARN of another region does not match the alarm with its name', () => {
  const arn = (region: string) => `arn:aws:cloudwatch:${region}:123456789012:alarm:a:b`;
  const found = [{ AlarmName: parseAlarmName(arn('eu-west-1')), AlarmArn: arn('eu-west-1'), StateValue: 'ALARM' }];
  expect(judgeAlarms(['a:b', arn('eu-west-1'), arn('us-east-1')], found)).toMatchObject({
    firing: ['a:b', arn('eu-west-1')],
    unknown: expect.stringContaining('us-east-1'),
  });
});

test.each([
  ['2.3.7', { to: '3.0.17' }, /point of no return is the last member.*3\.0\.17.*replaces.*recovery/],
  ['3.5.36', { to: '3.6.17' }, /point of no return is the last member.*downgrade to 3\.5\.36/],
  ['3.5.36', { to: '3.6.17', v2Keys: 'delete' }, /point of no return is the deletion of the v2 keys/],
  ['3.5.31', { to: '3.5.36' }, /no point of no return/],
  ['3.5.2', { to: '3.5.36' }, /point of no return is the end/],
  ['3.6.17', { to: '3.5.36' }, /no point of no return/],
])('without alarms, the plan from %s with %j names its point of no return', (from, input, point) => {
  const [planned, request] = plan([from, from, from], input);
  expect(summarizePlan(planned, request)).toMatch(point);
  expect(planText(upgradePlan(planned, input, String))).toMatch(new RegExp(point, 'i'));
});

test.each([
  [{ Period: 300, EvaluationPeriods: 3 }, true],
  [{ Period: 300, EvaluationPeriods: 1 }, true],
  [{ Period: 60, EvaluationPeriods: 3 }, false],
  [{ Period: 60, EvaluationPeriods: 10, DatapointsToAlarm: 2 }, false],
  [{ Metrics: [{}, { MetricStat: { Period: 300 } }], EvaluationPeriods: 2 }, true],
  [{}, false],
])('an alarm with %j is too slow for a bake time of five minutes: %s', (fields, isSlow) => {
  const states = judgeAlarms(['errors'], [{ AlarmName: 'errors', StateValue: 'OK', ...fields }]);
  expect(warnOfSlowAlarms(states, 300)).toEqual(isSlow ? [expect.stringMatching(/"errors".*bakeTimeSeconds/)] : []);
});
