import { expect, jest, test } from '@jest/globals';
import { Fault } from '#model/reports/faults.ts';
import { AwsCallError, NoAnswer } from '../../../agent/clients/aws/awsErrors.ts';
import type { CommandContext } from '../../../agent/commands/commandContext.ts';
import { outlastAws } from '../../../agent/commands/outlastAws.ts';
import { systemClock } from '../../../agent/host/clock.ts';

const timeout = new NoAnswer('dynamodb GetItem: no answer');

/** Runs work that fails once, in a time that passes only by pauses. */
function failOnce(error: Error, changes: Partial<CommandContext> = {}): Promise<string> {
  let nowMs = 0;
  async function sleep(ms: number): Promise<void> {
    nowMs += ms;
  }
  const clock = { ...systemClock, monotonicMs: () => nowMs, sleep };
  const work = jest.fn(async () => 'done').mockRejectedValueOnce(error);
  return outlastAws({ clock, log() {}, isSuperseded: () => false, isAbandoned: () => false, ...changes }, work);
}

test.each([
  timeout,
  new AwsCallError('ExpiredToken', 'the token has expired'),
  new Fault('BackupFailed', 'not backed up', { cause: new AwsCallError('SlowDown', 'too many requests') }),
])('work is repeated after %s', async (error) => {
  expect(await failOnce(error)).toBe('done');
});

test.each([
  new Fault('ReleaseUnavailable', 'its SHA-256 differs'),
  new AwsCallError('AccessDenied', 'no permission'),
  Object.assign(new Error('etcd does not listen'), { code: 'ECONNREFUSED' }),
])('work is not repeated after %s', async (error) => {
  await expect(failOnce(error)).rejects.toBe(error);
});

test.each(['isAbandoned', 'isSuperseded'])('no attempt follows while the command %s', async (state) => {
  await expect(failOnce(timeout, { [state]: () => true })).rejects.toMatchObject({ name: 'AwsUnavailable' });
});
