/** What a window, a return and a clean-up decide while members crash on a patch. */

import { expect, test } from '@jest/globals';
import type { UpgradeRecord } from '#model/record/record.ts';
import { type MemberSurvey, toReports } from '../../../../tasks/cluster/decide/clusterFacts.ts';
import { mayQuorumNeed } from '../../../../tasks/cluster/decide/neededVoters.ts';
import { judgeHaltedPatch } from '../../../../tasks/maintenance/decide/haltedPatch.ts';
import { upgradeProblems } from '../../../../tasks/upgrade/decide/upgradeFacts.ts';
import { planUpgrade } from '../../../../tasks/upgrade/decide/upgradePlan.ts';
import { buildBegunUpgrade } from '../../../../tasks/upgrade/decide/upgradeRecord.ts';
import { upgradeInput } from '../../../../tasks/upgrade/decide/upgradeRequest.ts';
import { partly } from '../../../partly.ts';
import { factsOf, silentSurvey, surveyOf } from '../../cluster/decide/surveys.ts';

const [from, to] = ['3.5.31', '3.5.36'];

/** @param members a letter for each: o(ld), n(ew), c(rashes on the new patch) or s(ilent) */
function survey(members: string, lists = [...members].map((_, index) => `i-${index + 1}`)): readonly MemberSurvey[] {
  const hasQuorum = members.replace(/[^on]/g, '').length > lists.length / 2;
  return [...members].map((state, index) => {
    if (state === 's') return silentSurvey(`i-${index + 1}`);
    const one = surveyOf(`i-${index + 1}`, { version: state === 'o' ? from : to, lists });
    const crash = { phase: 'crashLooping', member: null, answersReads: false };
    Object.assign(one.survey?.description ?? {}, state === 'c' ? crash : { answersReads: hasQuorum });
    return one;
  });
}

const halted = { patch: { from, to }, beganAt: new Date(1_000).toISOString(), alarmProblems: [], error: '' };
const unfinished = { done: [], current: { from, to } };
const nextHop = { from: to, to: '3.6.17' };

/** Returns the record of an upgrade that has begun after the patch. */
function beginAfterPatch(target: string, hops: readonly object[]): UpgradeRecord {
  return buildBegunUpgrade(
    partly<UpgradeRecord>({ from, to, done: [{ to }], endedAt: 'then' }),
    partly({
      request: upgradeInput.read({ to: target }),
      plan: { from: to, to: target, hops, order: [{ version: to }] },
    }),
  );
}

test.each<[string, string, string, object, number]>([
  ['after the end', 'ccc', from, {}, 3],
  ['after a further upgrade that had nothing to do', 'ccc', from, beginAfterPatch(to, []), 3],
  ['after a further upgrade that only confirmed it', 'ccc', from, { ...beginAfterPatch(to, [{}]), done: [{ to }] }, 3],
  ['in a further upgrade', 'ccc', from, { ...beginAfterPatch(nextHop.to, [nextHop]), current: nextHop }, 3],
  ['in the next hop', 'ccc', from, { to: nextHop.to, current: nextHop, endedAt: undefined }, 3],
  ['after a hop that only restarted the members', 'ccc', from, { done: [{ to }, { to }] }, 3],
  ['past the preceding patch', 'ccc', '3.5.30', { earlierPatch: { from: '3.5.30', to: from } }, 0],
  ['with a quorum', 'cnn', from, {}, 1],
  ['beside a dead host', 'ccs', from, {}, 2],
  ['after an abandonment', 'cco', from, unfinished, 2],
  ['after the lock was freed by hand', 'ccn', from, { ...unfinished, endedAt: undefined }, 2],
  ['after an interrupted return', 'cco', from, { done: [], current: { from: to, to: from } }, 2],
  ['without a quorum of the disks', 'css', from, {}, 0],
  ['to another patch', 'ccc', '3.5.30', {}, 0],
  ['to a known bad patch', 'ccc', '3.5.2', { from: '3.5.2' }, 0],
  ['to another minor', 'ccc', '3.4.45', { from: '3.4.45' }, 0],
])('a return %s (%s) revives members, or is refused', (_, members, target, changes, revived) => {
  const upgrade = partly<UpgradeRecord>({ from, to, done: [{ to }], endedAt: 'then', ...changes });
  const facts = factsOf(survey(members), { upgrade, releases: [{ version: target, from: 'bucket', arch: null }] });
  const request = upgradeInput.read({ to: target });
  const { lasting, passing } = upgradeProblems(facts, request);
  const planned = planUpgrade(facts, request, 'etcd');
  expect([...lasting, ...passing].length > 0).toBe(revived === 0);
  expect((planned.verdict === 'planned' && planned.plan.hops[0]?.revives) || []).toHaveLength(revived);
});

test('a flag that the old patch lacks does not keep crashing members from it', () => {
  const older = '3.5.15';
  const upgrade = partly<UpgradeRecord>({ from: older, to, done: [{ to }], endedAt: 'then' });
  const releases = [{ version: older, from: 'bucket', arch: null }] as const;
  const flags = ['compaction-sleep-interval=20ms'];
  const plan = (members: string) =>
    planUpgrade(factsOf(survey(members), { upgrade, releases, flags }), upgradeInput.read({ to: older }), 'etcd');
  expect([plan('nnn').verdict, plan('ccc').verdict]).toEqual(['refused', 'planned']);
});

test.each<[string, string, string[], string]>([
  ['ooo', 'AlarmNotReadable', ['unread'], 'harmless'],
  ['ooo', 'MemberNotUpgraded', [], 'crashes'],
  ['nno', 'TimeIsUp', [], 'harmless'],
  ['nno', 'TimeIsUp', ['unread'], 'unproven'],
  ['nnn', 'AlarmNotReadable', [], 'unproven'],
  ['soo', 'InstanceNotReachable', [], 'unproven'],
  ['noo', 'MemberNotUpgraded', [], 'crashes'],
  ['cco', '', ['unread'], 'crashes'],
])('a window judges the members %s after "%s", with the alarms %j: %s', (members, error, alarmProblems, verdict) => {
  const reports = toReports(survey(members));
  expect(judgeHaltedPatch({ ...halted, reports, alarmProblems, error })).toMatchObject({ verdict });
});

test.each([
  [2, 2_000, 'crashes'],
  [1, 2_000, 'harmless'],
  [2, 0, 'harmless'],
])('a window judges a member that is healthy after %i crashes, the last at %i ms: %s', (count, atMs, verdict) => {
  const reports = toReports(survey('noo'));
  Object.assign(reports[0]?.description ?? {}, { recentCrashes: { etcd: { count, last: { atMs } } } });
  expect(judgeHaltedPatch({ ...halted, reports })).toMatchObject({ verdict });
});

test.each<[string, string[] | undefined, boolean]>([
  ['cooo', undefined, false],
  ['ncoo', undefined, false],
  ['ccoo', undefined, true],
  ['ssss', undefined, true],
  ['co', undefined, true],
  ['so', ['', 'i-2'], true],
  ['scco', ['i-2', 'i-3', 'i-4'], false],
])('a clean-up keeps the first of the instances %s, with the voters %j: %s', (members, voters, isKept) => {
  expect(mayQuorumNeed('i-1', toReports(survey(members, voters)))).toBe(isKept);
});
