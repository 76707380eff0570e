/** The status on a terminal. */
import { expect, test } from '@jest/globals';
import { outcomeText } from '../../../../infra/cli/shared/form.ts';
import type { StatusFacts } from '../../../../infra/cli/status/facts.ts';
import { statusOutcome } from '../../../../infra/cli/status/view.ts';
import { agent, healthy, instance } from './healthy.ts';

test('the members have a header, and the problems stand above the result, with commands', () => {
  const problem = { text: 'the quorum is lost: start RecoverCluster', heading: 'no-leader' } as const;
  const text = outcomeText(statusOutcome(healthy, [problem], (command) => command));
  expect(text).toMatch(/\n {2}instance +role +health .*\n {2}i-\w+ +(leader|follower) +healthy /);
  expect(text).toMatch(/run 'recover'\.\n.* runbook no-leader\n\nFound 1 problem.*\n$/);
});

const shown = (facts: Partial<StatusFacts>) => outcomeText(statusOutcome({ ...healthy, ...facts }, [], String));

test.each([
  [[true, true, true], /^Auth +on, .*shop/m],
  [[true, false, true], /^Auth +off/m],
  [[], /^Auth +not known/m],
])('members that report auth as %j give the line %s', (reported, line) => {
  const instances = reported.map((enabled, at) =>
    instance(at + 1, { agent: agent(at + 1, { auth: { enabled, servesV2: false } }) }),
  );
  expect(shown({ group: { ...healthy.group, instances }, access: { auth: true, users: ['shop'] } })).toMatch(line);
});

test('the executions of all state machines have one order, without the dry runs that succeeded', () => {
  const executions = [
    ['old', '01', 'SUCCEEDED'],
    ['dry-run-fine', '02', 'SUCCEEDED'],
    ['dry-run-refused', '03', 'FAILED'],
    ['new', '04', 'RUNNING'],
  ].map(([name = '', day, status = '']) => ({
    machine: 'M',
    name,
    status,
    startedAt: `2026-01-${day}`,
    stoppedAt: null,
  }));
  expect(shown({ executions }).match(/(?<= M +)\S+/g)).toEqual(['new', 'dry-run-refused', 'old']);
});
