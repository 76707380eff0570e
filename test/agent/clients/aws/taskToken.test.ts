import { expect, jest, test } from '@jest/globals';
import { AwsCallError } from '../../../../agent/clients/aws/awsErrors.ts';
import { createTaskTokens } from '../../../../agent/clients/aws/taskToken.ts';
import type { CommandOutcome } from '../../../../agent/protocol.ts';
import { inFakeTime, startMs } from '../../../fakes/time.ts';
import { partly } from '../../../partly.ts';
import { awsWith } from './awsWith.ts';

/** The first `times` calls fail with the error. */
function failing(error?: Error, times = 0) {
  const atMs: number[] = [];
  const call = jest.fn(async () => {
    if (atMs.push(performance.now() - startMs) <= times) throw error;
    return {};
  });
  return { call, atMs, ...createTaskTokens(awsWith(call), () => {}) };
}
const succeeded = partly<CommandOutcome>({ status: 'succeeded', result: { a: 1 } });
const throttled = new AwsCallError('ThrottlingException', 'slow');

test('heartbeats and outcomes carry the token, and a cause has at most 32,768 characters', async () => {
  const { call, heartbeat, finish } = failing();
  const cause = 'a'.padEnd(32_768, 'b');
  expect(await heartbeat('t')).toBe(true);
  await finish('t', succeeded);
  await finish('t', { status: 'failed', fault: 'CommandFailed', cause: `${cause}c`, facts: { member: 'i-1' } });
  expect(call.mock.calls).toEqual([
    ['states', 'SendTaskHeartbeat', { taskToken: 't' }],
    ['states', 'SendTaskSuccess', { taskToken: 't', output: '{"a":1}' }],
    [
      'states',
      'SendTaskFailure',
      { taskToken: 't', error: 'CommandFailed', cause: expect.stringMatching(/^.{1,32768}$/) },
    ],
  ]);
  const sent = (call.mock.lastCall as unknown[])[2] as { cause: string };
  expect(JSON.parse(sent.cause)).toEqual({ errorMessage: expect.stringMatching(/^ab+\.\.\.b+c$/), member: 'i-1' });
});

test.each(['TaskTimedOut', 'TaskDoesNotExist', 'InvalidToken'])('after %s the task no longer waits', async (code) => {
  const { heartbeat, finish } = failing(new AwsCallError(code, 'over'), 2);
  expect(await heartbeat('t')).toBe(false);
  expect(await inFakeTime(() => finish('t', succeeded))).toEqual({ ms: 0 });
});

test.each([throttled, new Error('no answer')])('a heartbeat that fails does not end the command: %s', async (error) => {
  const { heartbeat } = failing(error, 1);
  expect(await heartbeat('t')).toBe(true);
});

test.each([throttled, new Error('no answer')])('an outcome is retried with back-off: %s', async (error) => {
  const { atMs, finish } = failing(error, 9);
  await inFakeTime(() => finish('t', succeeded));
  const pauses = atMs.slice(1).map((ms, index) => ms - (atMs[index] ?? 0));
  expect(pauses).toHaveLength(9);
  expect(pauses).toEqual(pauses.toSorted((a, b) => a - b));
  expect(pauses[0]).toBeLessThan(1_000);
  expect(pauses.at(-1)).toBeGreaterThan(10_000);
  expect(pauses.at(-1)).toBe(pauses.at(-2));
});

test('an outcome is retried for 24 hours', async () => {
  const { finish } = createTaskTokens(
    awsWith(() => Promise.reject(throttled)),
    () => {},
  );
  expect(await inFakeTime(() => finish('t', succeeded))).toEqual({ ms: 86_401_750 });
});
