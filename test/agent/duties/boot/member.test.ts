import { fail } from 'node:assert';
import { afterEach, expect, jest, test } from '@jest/globals';
import { keepMember } from '../../../../agent/duties/boot/member.ts';
import { fakeOnly } from '../../../fakes/time.ts';
import { contextWith } from '../context.ts';
import { type Instance, instance } from './bootedInstance.ts';

afterEach(() => void jest.useRealTimers());

/** Runs the loop of a founder until its etcd is kept running. */
async function kept(one: Instance) {
  fakeOnly(['setTimeout']);
  one.clock.sleep.mockImplementation((ms) => new Promise((resolve) => setTimeout(resolve, ms)));
  const { promise: givenUp, resolve } = Promise.withResolvers<string>();
  const keepRunning = jest
    .fn()
    .mockResolvedValueOnce({ givenUp })
    .mockReturnValue(new Promise(() => {}));
  const refresh = jest.fn().mockRejectedValueOnce(new Error('throttled'));
  // Ends a watch that does not sleep, which no timeout would.
  const { hasMember } = one.disk;
  let calls = 0;
  one.disk.hasMember = () => ++calls > 100 || hasMember();
  void keepMember(contextWith({ ...one.context, tuning: { refresh }, supervisor: { keepRunning } }));
  await jest.advanceTimersByTimeAsync(1_999);
  expect(keepRunning).not.toHaveBeenCalled();
  await jest.advanceTimersByTimeAsync(1);
  // The phase stays through an upgrade, so it must not name the release.
  expect(one.phases).toEqual([expect.stringMatching(/^running: \D+$/)]);
  return async (why: string) => {
    resolve(why);
    await jest.advanceTimersByTimeAsync(0);
    expect(keepRunning).toHaveBeenCalledTimes(2);
  };
}

test('the first write of etcd is recorded, again after a failure, and data that is given up is set aside', async () => {
  const one = instance();
  const giveUp = await kept(one);
  expect(one.disk.hasRun()).toBe(false);
  const noteRun = jest.spyOn(one.disk, 'noteRun').mockImplementationOnce(() => fail('no space'));
  one.writeLog();
  await jest.advanceTimersByTimeAsync(1_049);
  expect([noteRun.mock.calls.length, one.disk.hasRun()]).toEqual([1, false]);
  await jest.advanceTimersByTimeAsync(1);
  expect([one.disk.hasRun(), jest.getTimerCount()]).toEqual([true, 0]);
  await giveUp('corrupt');
  expect(one.setAside()).toEqual(['corrupt']);
});

test.each([
  [
    { memberId: 'a', started: true },
    { memberId: 'a', started: false },
  ],
  [null, null],
])('a member that was rejected before it wrote anything keeps its registration: %o', async (before, after) => {
  const one = instance();
  one.disk.register(before);
  await (await kept(one))('notJoined');
  await jest.advanceTimersByTimeAsync(50);
  expect([one.disk.registration(), jest.getTimerCount()]).toEqual([after, 0]);
});

test('a note of the first write that keeps failing is logged once', async () => {
  const one = instance();
  await kept(one);
  jest.spyOn(one.disk, 'noteRun').mockImplementation(() => fail('no space'));
  one.log.mockClear();
  one.writeLog();
  await jest.advanceTimersByTimeAsync(3_000);
  expect(one.log).toHaveBeenCalledTimes(1);
});
