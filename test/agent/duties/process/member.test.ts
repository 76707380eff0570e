import { afterEach, expect, test, vi } from 'vitest';
import { keepMember } from '../../../../agent/duties/process/member.ts';
import { contextWith } from '../context.ts';
import { type Instance, instance } from './bootedInstance.ts';

afterEach(() => void vi.useRealTimers());

/** Runs the loop of a founder until its etcd is kept running. */
async function kept(one: Instance) {
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  one.clock.sleep.mockImplementation((ms) => new Promise((resolve) => setTimeout(resolve, ms)));
  const { promise: givenUp, resolve } = Promise.withResolvers<string>();
  const keepRunning = vi
    .fn()
    .mockResolvedValueOnce({ givenUp })
    .mockReturnValue(new Promise(() => {}));
  const refresh = vi.fn().mockRejectedValueOnce(new Error('throttled'));
  // Ends a watch that does not sleep, which no timeout would.
  const { hasMember } = one.disk;
  let calls = 0;
  one.disk.hasMember = () => ++calls > 100 || hasMember();
  void keepMember(contextWith({ ...one.context, tuning: { refresh }, supervisor: { keepRunning } }));
  await vi.advanceTimersByTimeAsync(1_999);
  expect(keepRunning).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  // The phase stays through an upgrade, so it must not name the release.
  expect(one.phases).toEqual([expect.stringMatching(/^running: \D+$/)]);
  return async (why: string) => {
    resolve(why);
    await vi.advanceTimersByTimeAsync(0);
    expect(keepRunning).toHaveBeenCalledTimes(2);
  };
}

test('the first write of etcd is recorded, again after a failure, and data that is given up is set aside', async () => {
  const one = instance();
  const giveUp = await kept(one);
  expect(one.disk.hasRun()).toBe(false);
  const noteRun = vi.spyOn(one.disk, 'noteRun').mockImplementationOnce(() => expect.fail('no space'));
  one.writeLog();
  await vi.advanceTimersByTimeAsync(1_049);
  expect([noteRun.mock.calls.length, one.disk.hasRun()]).toEqual([1, false]);
  await vi.advanceTimersByTimeAsync(1);
  expect([one.disk.hasRun(), vi.getTimerCount()]).toEqual([true, 0]);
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
  await vi.advanceTimersByTimeAsync(50);
  expect([one.disk.registration(), vi.getTimerCount()]).toEqual([after, 0]);
});

test('a note of the first write that keeps failing is logged once', async () => {
  const one = instance();
  await kept(one);
  vi.spyOn(one.disk, 'noteRun').mockImplementation(() => expect.fail('no space'));
  one.log.mockClear();
  one.writeLog();
  await vi.advanceTimersByTimeAsync(3_000);
  expect(one.log).toHaveBeenCalledOnce();
});
