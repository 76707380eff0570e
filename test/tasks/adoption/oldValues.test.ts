import { expect, jest, test } from '@jest/globals';
import { readOldValues } from '../../../tasks/adoption/oldValues.ts';
import { answer, useScriptedAws } from '../scriptedAws.ts';

useScriptedAws();

const part = { result: { keys: 5, largest: { key: '/a', bytes: 7 }, next: 'YQ==' }, status: 'succeeded' };
const invocationWith = (outcome: object) => ({
  Status: 'Success',
  StandardOutputContent: JSON.stringify({ accepted: true, entry: { outcome } }),
});

test('the reading of a large cluster ends in time, and says that it is not complete', async () => {
  let nowMs = 0;
  jest.spyOn(Date, 'now').mockImplementation(() => nowMs);
  const GetCommandInvocation = () => {
    nowMs += 4_000;
    return invocationWith(part);
  };
  answer({ GetCommandInvocation });
  expect(await readOldValues('i-1', 'own')).toMatchObject({ problem: expect.stringContaining('at most') });
  expect(nowMs).toBeLessThan(40_000);
});

test('an agent that fails leaves the keys that were read, and its reason', async () => {
  answer({ GetCommandInvocation: [part, { status: 'failed', cause: 'unknown command' }].map(invocationWith) });
  expect(await readOldValues('i-1', 'own')).toEqual({
    keys: 5,
    largest: part.result.largest,
    problem: 'unknown command',
  });
});
