/** What `status` makes of the agents' diagnoses. */
import { expect, test } from '@jest/globals';
import type { Diagnosis } from '#model/rules/diagnosis.ts';
import type { Description } from '../../../../../agent/protocol.ts';
import { statusText } from '../../../../../infra/cli/status/print/plainText.ts';
import { problemsOf } from '../../../../../infra/cli/status/problems/findProblems.ts';
import { findWaysOut } from '../../../../../infra/cli/status/problems/haltedOperation.ts';
import { warningsOf } from '../../../../../infra/cli/status/warnings/findWarnings.ts';
import { agent, healthy, instance } from '../healthy.ts';

const slowDisk: Diagnosis = { condition: 'slow', cause: 'disk', measuredMs: 1_024, isProgressing: true };
const failing = (diagnosis: Diagnosis, more: Partial<Description> = {}): Partial<Description> => ({
  diagnosis,
  etcd: { ...agent(1).etcd, pid: 7 },
  answersReads: false,
  seesNoLeader: false,
  health: { verdict: 'converging', reasons: ['no answer within 1500 ms'], codes: ['requestFailed'] },
  ...more,
});

function statusWith(first: Partial<Description>, second = first, third = second) {
  const instances = [first, second, third].map((more, at) => instance(at + 1, { agent: agent(at + 1, more) }));
  const facts = { ...healthy, group: { ...healthy.group, instances } };
  const problems = problemsOf(facts);
  return { headings: problems.map(({ heading }) => heading), text: statusText(facts, problems), facts };
}

test.each([
  ['report their leader', {}],
  ['are too slow to list the members', { member: null }],
])('a cluster of slow members that %s is slow, and has not lost its quorum', (_, more) => {
  const { headings, text } = statusWith(failing(slowDisk, more));
  expect(headings).toContain('slow-disk');
  expect(text).toContain('1024 ms');
  expect(text).not.toMatch(/quorum is lost|reads and writes fail/);
});

test('timeouts alone name no disk, and prove no loss of the quorum', () => {
  const { headings, text } = statusWith(failing({ condition: 'unknown' }));
  expect(headings).not.toContain('slow-disk');
  expect(text).not.toContain('quorum is lost');
});

test('the quorum is lost if most members hang', () => {
  const { headings, text } = statusWith(
    failing({ condition: 'unknown' }),
    failing({ condition: 'hung', cause: 'stopped' }),
  );
  expect(headings).toContain('member-hung');
  expect(text).toContain('healthy: the quorum is lost');
});

test('a slow member that passes its health check is only a warning', () => {
  const { headings, facts } = statusWith({ diagnosis: slowDisk });
  expect(headings).toEqual([]);
  expect(warningsOf(facts)).toContainEqual(expect.objectContaining({ page: 'docs/runbook.md#slow-disk' }));
});

test('a recovery is advised only if the damaged members leave no quorum', () => {
  const damaged = failing({ condition: 'damaged' }, { member: null });
  const leaderless = failing({ condition: 'unknown' }, { member: null, seesNoLeader: true });
  expect(findWaysOut(statusWith(leaderless, damaged).facts)).toMatchObject([{ kind: 'recover' }]);
  expect(findWaysOut(statusWith(damaged, leaderless).facts)).toMatchObject([{ kind: 'wait' }]);
});
