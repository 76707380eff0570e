/** Whether a cluster that has lost an instance has a quorum, and its full strength. */
import { expect, test } from '@jest/globals';
import {
  listSilent,
  strengthProblems,
  whyMembersAreMissing,
  whyReleaseHasFailed,
} from '../../../../tasks/cluster/decide/fullStrength.ts';
import { isMajorityLost, listLeaderless } from '../../../../tasks/cluster/decide/lostQuorum.ts';
import type { MemberReport } from '../../../../tasks/cluster/decide/memberReports.ts';
import { partly } from '../../../partly.ts';
import { groupOf, instance, reportOf, reportsOf, type Seen, whole } from '../../rotation/decide/rotationFacts.ts';
import { names } from './surveys.ts';

/** Returns the reports of three members, of which only the first ones answer. */
const answering = (...seen: readonly Seen[]): MemberReport[] =>
  names.map((instanceId, at) =>
    seen[at] ? reportOf(instanceId, names, seen[at]) : { instanceId, description: null, problem: 'no answer' },
  );
const alone = { lists: ['i-1'] };

test.each<[string, boolean, MemberReport[], string[], string[]]>([
  ['one of three is lost', false, answering({}), ['i-3'], names],
  ['two of three are lost', true, answering({}), ['i-2', 'i-3'], []],
  ['a member still serves', false, answering({ answersReads: true }), ['i-2', 'i-3'], names],
  ['the lost ones have left the cluster', false, answering(alone), ['i-2', 'i-3'], names],
  ['a voter and a learner are left', true, answering({ learners: ['i-2'] }), ['i-3'], names],
  ['the only member is lost', true, answering(), ['i-1'], ['i-1']],
  ['the members are unknown', false, answering(), [], []],
])('if %s, the majority is lost: %s', (_, isLost, ...facts) => {
  expect(isMajorityLost(...facts)).toBe(isLost);
});

const old = { version: '3.3.27' };

test.each<[string, string[], MemberReport[]]>([
  ['one reports that', ['i-1'], answering({ seesNoLeader: true })],
  ['another one serves', [], answering({ seesNoLeader: true }, { answersReads: true })],
  ['only the agents of the others are silent', [], answering({})],
  ['a minority of etcd 3.3 still names its leader', ['i-1'], answering(old)],
  ['a majority of etcd 3.3 names its leader', [], answering(old, old)],
  [
    'an instance beside that minority has no member',
    ['i-1'],
    [...answering(old), partly({ instanceId: 'i-4', description: { member: null, etcd: old } })],
  ],
])('if %s, the members without a leader are %j', (_, leaderless, reports) => {
  expect(listLeaderless(reports)).toEqual(leaderless);
});

/** Returns the reports of three members whose etcd does not answer. The agents of the last ones do not answer either. */
const restarted = (...diagnoses: readonly object[]): MemberReport[] =>
  answering().map((report, at) =>
    diagnoses[at]
      ? { ...report, description: partly({ member: null, etcd: { pid: 7 }, diagnosis: diagnoses[at] }) }
      : report,
  );
const [waiting, loading] = [{ condition: 'unknown', awaitsLeader: true }, { condition: 'catchingUp' }];

test.each<[string, readonly string[], MemberReport[]]>([
  ['the survivor waits for a leader', ['i-1'], restarted(waiting)],
  ['all wait for a leader', names, restarted(waiting, waiting, waiting)],
  ['the only one that answers loads its database', [], restarted(loading)],
  ['one waits for another that loads its database', [], restarted(waiting, loading)],
  ['the agent has found nothing', [], restarted({ condition: 'unknown' })],
])('if after a restart %s, the members without a leader are %j', (_, leaderless, reports) => {
  expect(listLeaderless(reports)).toEqual(leaderless);
});

test('only members are silent, and the expected ones stand for a missing list', () => {
  expect(listSilent(answering(alone), names)).toEqual([]);
  expect(listSilent(answering(), ['i-1'])).toEqual(['i-1']);
});

test('members are missing only according to a list', () => {
  expect(whyMembersAreMissing([whole], answering(alone), 3)).toContain('1 of 3');
  expect(whyMembersAreMissing([whole], answering(), 3)).toBeNull();
});

test.each([
  ['3.5.35', '3.5.36', true],
  ['3.5.36', '3.6.17', false],
  ['3.5.36', '3.5.36', false],
  ['3.6.17', '3.5.36', false],
])('a crash of etcd 3.5.36 halts a hop from %s to %s: %s', (from, to, halts) => {
  expect(whyReleaseHasFailed(answering({}, { phase: 'crashLooping' }), { from, to }) !== null).toBe(halts);
});

test.each<[string, boolean, MemberReport[]]>([
  ['one member crashes', true, answering({}, {}, { phase: 'crashLooping' })],
  ['two members lag', false, answering({}, { unwell: 'it lags' }, { unwell: 'it lags' })],
  ['one is silent', false, answering({}, {})],
  ['one is joining', false, answering({}, {}, { phase: 'joining' })],
  ['one is a learner', false, reportsOf(names, { learners: ['i-3'] })],
  ['the lost one is still listed', false, reportsOf(names, { lists: ['i-0', ...names] })],
])('if %s, an operation that repairs one member can continue: %s', (_, continues, reports) => {
  expect(strengthProblems([whole], reports, true).length === 0).toBe(continues);
});

test('a successor has to be in service', () => {
  const group = groupOf([instance('i-1'), instance('i-2'), instance('i-3', 'c', 'Pending')]);
  expect(strengthProblems([group], reportsOf(names), true)).toMatchObject([{ member: 'i-3' }]);
});
