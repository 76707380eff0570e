/** What `status` reports if agents get no answer from an etcd that runs. */
import { expect, test } from '@jest/globals';
import type { Description } from '../../../../../agent/protocol.ts';
import { statusText } from '../../../../../infra/cli/status/print/plainText.ts';
import { problemsOf } from '../../../../../infra/cli/status/problems/findProblems.ts';
import { agent, healthy, instance } from '../healthy.ts';

const reasons = ['i-1 does not report its leader: no answer within 1500 ms', 'i-1 does not list the members'];
const health = { verdict: 'converging', reasons, codes: ['noLeader', 'noMemberList'] } as const;
const running = { ...agent(1).etcd, pid: 7 };
const blind = { etcd: running, member: null, seesNoLeader: false, archiveBehindMs: null, health };
const leaderless = { ...blind, seesNoLeader: true };
const stopped = { ...blind, etcd: { ...running, pid: null } };

function statusWith(...agents: (Partial<Description> | null)[]) {
  const instances = agents.map((more, at) =>
    instance(at + 1, { agent: more && agent(at + 1, more), unreachable: 'no' }),
  );
  const facts = { ...healthy, group: { ...healthy.group, instances } };
  const problems = problemsOf(facts);
  return { headings: problems.map(({ heading }) => heading), text: statusText(facts, problems) };
}

test('a survivor that has restarted shows the lost quorum, although its etcd does not answer', () => {
  const { headings } = statusWith({ ...blind, diagnosis: { condition: 'unknown', awaitsLeader: true } }, null, null);
  expect(headings[0]).toBe('no-leader');
});

test.each([
  ['all agents', [blind, blind, blind]],
  ['two agents, and the third member is down', [blind, blind, stopped]],
  ['one agent, and the others are not reached', [blind, null, null]],
])('the cluster is not reported as down if etcd does not answer %s', (_, agents) => {
  const { headings, text } = statusWith(...agents);
  expect(headings[0]).toBe('etcd-not-observed');
  expect(headings).toContain('archive-late');
  expect(text).toContain('no answer within 1500 ms');
  expect(text).toMatch(/Archive +not written/);
  expect(text).not.toMatch(/reads and writes fail|quorum is lost/);
});

test.each([
  ['etcd reports it', [leaderless, blind, blind]],
  ['most members do not run', [stopped, stopped, blind]],
])('there is no leader if %s', (_, agents) => {
  const { headings, text } = statusWith(...agents);
  expect(headings).toEqual(['no-leader']);
  expect(text).toMatch(/Archive +not written/);
});

test('a leader that its agent cannot see is not archived, and the quorum is not lost', () => {
  const { headings, text } = statusWith(blind, blind, {});
  expect(headings).toContain('archive-late');
  expect(text).not.toContain('quorum is lost');
});

test('a follower that its agent cannot see does not affect the archive', () =>
  expect(statusWith({}, blind, {}).headings).not.toContain('archive-late'));

test.each([
  ['no agent knows its lag', [null, null, null], /Archive +lag not known/],
  ['only a former leader sees no lag', [0, 43_000, null], /Archive +43 s behind/],
])('the archive is not up to date if %s', (_, lagsMs, line) => {
  expect(statusWith(...lagsMs.map((archiveBehindMs) => ({ archiveBehindMs }))).text).toMatch(line);
});
