import { expect, test, vi } from 'vitest';
import { AwsCallError } from '../../../../agent/clients/aws/awsErrors.ts';
import { createTaskTokens } from '../../../../agent/clients/aws/taskToken.ts';
import type { CommandOutcome } from '../../../../agent/protocol.ts';
import { inFakeTime, startMs } from '../../commands/fakeTime.ts';

/** The first `times` calls fail with the error. */
function failing(error?: Error, times = 0) {
  const [atMs, log] = [[] as number[], vi.fn()];
  const call = vi.fn(async () => {
    if (atMs.push(performance.now() - startMs) <= times) throw error;
    return {};
  });
  return { call, atMs, log, ...createTaskTokens({ call } as never, log) };
}
const succeeded = { status: 'succeeded', result: { a: 1 } } as CommandOutcome;
const throttled = new AwsCallError('ThrottlingException', 'slow');

test('heartbeats and outcomes carry the token, and a cause has at most 32,768 characters', async () => {
  const { call, log, heartbeat, finish } = failing();
  const cause = 'a'.padEnd(32_768, 'b');
  expect(await heartbeat('t')).toBe(true);
  await finish('t', succeeded);
  await finish('t', { status: 'failed', fault: 'Refused', cause: `${cause}c` } as never);
  expect(call.mock.calls).toEqual([
    ['states', 'SendTaskHeartbeat', { taskToken: 't' }],
    ['states', 'SendTaskSuccess', { taskToken: 't', output: '{"a":1}' }],
    ['states', 'SendTaskFailure', { taskToken: 't', error: 'Refused', cause }],
  ]);
  expect(log).not.toHaveBeenCalled();
});

test.each(['TaskTimedOut', 'TaskDoesNotExist', 'InvalidToken'])('after %s the task no longer waits', async (code) => {
  const { log, heartbeat, finish } = failing(new AwsCallError(code, 'over'), 2);
  expect(await heartbeat('t')).toBe(false);
  expect(await inFakeTime(() => finish('t', succeeded))).toEqual({ ms: 0 });
  const fields = { outcome: 'succeeded', error: `${code}: over` };
  expect(log.mock.calls).toEqual([['no task waits for this outcome', fields, 'warn']]);
});

test.each([throttled, new Error('no answer')])('a heartbeat that fails does not end the command: %s', async (error) => {
  const { log, heartbeat } = failing(error, 1);
  expect(await heartbeat('t')).toBe(true);
  expect(log.mock.calls).toEqual([['heartbeat failed', { error: error.message }, 'warn']]);
});

test.each([throttled, new Error('no answer')])('an outcome is retried with back-off up to 30 s: %s', async (error) => {
  const { atMs, log, finish } = failing(error, 9);
  await inFakeTime(() => finish('t', succeeded));
  expect(atMs).toEqual([0, 250, 750, 1_750, 3_750, 7_750, 15_750, 31_750, 61_750, 91_750]);
  expect(log.mock.calls).toEqual(Array(9).fill(['outcome not delivered yet', { error: error.message }, 'warn']));
});

test('an outcome is retried for 24 hours', async () => {
  const { finish } = createTaskTokens({ call: () => Promise.reject(throttled) } as never, () => {});
  expect(await inFakeTime(() => finish('t', succeeded))).toEqual({ ms: 86_401_750 });
});
