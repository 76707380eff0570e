/** Operations in a cluster with a foreign member are refused before they start. */

import { expect, test } from '@jest/globals';
import type { Description } from '../../../../agent/protocol.ts';
import type { MemberSurvey } from '../../../../tasks/cluster/decide/clusterFacts.ts';
import { unmatchedMembers } from '../../../../tasks/cluster/decide/clusterProblems.ts';
import { listProblems, type MemberReport } from '../../../../tasks/cluster/decide/memberReports.ts';
import { chooseMove } from '../../../../tasks/regions/decide/regionMove.ts';
import { partly } from '../../../partly.ts';
import { changeRecord, groupIn } from '../../regions/decide/regionFacts.ts';
import { reportsOf } from '../../rotation/decide/rotationFacts.ts';

const names = ['i-1', 'i-2', 'i-3'];
const foreignMembers = [{ id: 'OLD-1', name: 'old-1', healthy: true }];
/** Only the leader's agent reports it as foreign; the others only list it. */
const reports = reportsOf(names, { lists: [...names, 'old-1'], learners: ['old-1'] }).map(
  (report, index): MemberReport => ({
    ...report,
    description: { ...(report.description as Description), foreignMembers: index === 0 ? foreignMembers : [] },
  }),
);
const sentence = expect.stringMatching(
  /^the member old-1 is not an instance of this cluster: remove it, or complete the adoption .*#foreign-member\)$/,
);

test('a preflight reports it once', () => expect(listProblems(reports, [])).toEqual([sentence]));

test('an upgrade does not start', () => {
  const surveys = reports.map(({ instanceId, description }) =>
    partly<MemberSurvey>({ instanceId, survey: description && { description } }),
  );
  expect(unmatchedMembers(surveys)).toEqual([sentence]);
});

test('a region change does not start', () => {
  const groups = [groupIn('home', names), groupIn('away', [])];
  expect(chooseMove({ record: changeRecord({}), groups, reports })).toEqual({
    verdict: 'halted',
    problems: [sentence],
  });
});
