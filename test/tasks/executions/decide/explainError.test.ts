import { expect, test } from '@jest/globals';
import { addStoringFailure, explain } from '../../../../tasks/executions/decide/explainError.ts';

const general = '(runbook: docs/runbook.md#unexpected-errors)';
const none = `the state machine stopped and reported no cause ${general}`;

test.each([
  [{ Error: 'Throttled', Cause: `slow down ${general}` }, 'Throttled', `slow down ${general}`],
  [{ Error: 'Throttled' }, 'Throttled', none],
  [{ Status: 'ABORTED' }, 'States.TaskFailed', `the execution inner ended with status ABORTED ${general}`],
])('a nested execution is explained by its own error: %j', (nested, error, cause) => {
  const Cause = JSON.stringify({ ExecutionArn: 'inner', ...nested });
  expect(explain({ Error: 'States.TaskFailed', Cause })).toEqual({ error, cause });
});

// Both are optional in a Fail state and in SendTaskFailure.
test.each([
  [{ Error: 'States.Timeout', Cause: null }, 'States.Timeout'],
  [{ Error: 'States.Timeout' }, 'States.Timeout'],
  [{ Error: null, Cause: null }, 'States.TaskFailed'],
])('a failure without a cause is explained: %j', (caught, error) =>
  expect(explain(caught)).toEqual({ error, cause: none }),
);

test('a cause is truncated to 4,000 characters', () =>
  expect(explain({ Error: 'States.TaskFailed', Cause: 'x'.repeat(4_001) }).cause).toBe(
    `${'x'.repeat(4_000)} ${general}`,
  ));

test.each(['{"ExecutionArn":"inner","Error":"Other"}', 'null'])('the cause %s of another error is kept', (Cause) =>
  expect(explain({ Error: 'Throttled', Cause })).toEqual({ error: 'Throttled', cause: `${Cause} ${general}` }),
);

test.each([
  ['AwsUnavailable', 'AwsUnavailable'],
  ['ReleaseNotReachable', 'ReleaseUnavailable'],
])('a release that was not copied because of %s halts with %s', (ofCopy, error) => {
  const ofMember = { error: 'ReleaseUnavailable', cause: 'not there' };
  expect(addStoringFailure(ofMember, { Error: ofCopy, Cause: 'it failed' })).toMatchObject({ error });
});
