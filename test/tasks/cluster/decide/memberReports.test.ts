import { expect, test } from '@jest/globals';
import type { Description } from '../../../../agent/protocol.ts';
import { findLeader, healthProblems, listProblems } from '../../../../tasks/cluster/decide/memberReports.ts';
import { partly } from '../../../partly.ts';
import { reportOf } from '../../rotation/decide/rotationFacts.ts';
import { names } from './surveys.ts';

const reportWith = (changes: object) => {
  const report = reportOf('i-1', ['i-1']);
  return { ...report, description: partly<Description>({ ...report.description, ...changes }) };
};
const first = { id: 'I-1', name: 'i-1' };
const unnamed = { id: 'A1', name: '' };

test.each([
  ['is unhealthy', reportOf('i-1', names, { unwell: 'partitioned' })],
  ['has no member', reportWith({ member: null })],
  ['has no name for it', reportWith({ member: { leaderId: 'A1', members: [unnamed] } })],
])('the leader is not taken from an agent that %s', (_what, report) => {
  expect([findLeader([report]), findLeader([report, reportOf('i-2', names, { leader: 'i-3' })])]).toEqual([
    null,
    'i-3',
  ]);
});

test('a member whose agent is not in the phase running is not healthy', () =>
  expect(healthProblems([reportWith({ phase: 'joining', reason: 'it is a learner' })])).toEqual([
    { member: 'i-1', text: expect.stringMatching(/^i-1 is .+: it is a learner$/) },
  ]));

test('a foreign member without a name is reported once, by its id', () => {
  const report = reportWith({ foreignMembers: [unnamed], member: { members: [first, unnamed] } });
  expect(listProblems([report], [])).toEqual([expect.stringContaining('the member A1 is not an instance')]);
});

test('a member that has not started is a problem unless a member may join', () => {
  const reports = [reportWith({ member: { members: [first, unnamed] } })];
  expect(listProblems(reports, [])).toEqual(['the member list of i-1 contains the member A1, which has not started']);
  expect(listProblems(reports, ['i-2'])).toEqual([]);
});
