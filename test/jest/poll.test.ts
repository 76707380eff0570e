import { setTimeout as sleep } from 'node:timers/promises';
import { expect, jest, test } from '@jest/globals';
import { ownAddress } from '../loopback.ts';
import { poll } from './poll.ts';

const polling = { what: 'the member serves', limitMs: 60_000, intervalMs: 1 };

test('a wait goes on after a refused connection, cut JSON, a failed expectation and an empty answer', async () => {
  const steps: (() => unknown)[] = [
    () => fetch(`http://${ownAddress(1)}:2378/status`),
    () => JSON.parse('{"phase":'),
    () => expect(1).toBe(2),
    () => null,
    () => 'serving',
  ];
  expect(await poll(() => steps.shift()?.(), polling)).toBe('serving');
});

test.each([
  ['TypeError', () => JSON.parse('{}').member.id],
  ['RangeError', () => 'x'.repeat(-1)],
])('a wait ends at its first %s', async (name, mistake) => {
  const ask = jest.fn(mistake);
  await expect(poll(ask, { ...polling, limitMs: 100 })).rejects.toMatchObject({ name });
  expect(ask).toHaveBeenCalledTimes(1);
});

test('a wait that fails names the time that it took, and not its limit', async () => {
  const failSlowly = () => sleep(300).then(() => Promise.reject(new Error('no leader')));
  const message = await poll(failSlowly, { ...polling, limitMs: 1 }).catch(String);
  expect(message).toMatch(/the member serves.*no leader/);
  expect(Number(/([\d.]+) s/.exec(message)?.[1])).toBeGreaterThanOrEqual(0.3);
});
