/** The supervisor with a fake process and fake timers. supervise.slow.test.ts runs real etcd. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import type { EtcdCommand } from '../../../../agent/host/etcdProcess.ts';
import { resultAfter } from '../../../fakes/time.ts';
import { newFolder } from '../../../folders.ts';
import { old, pass, running, supervised } from './supervised.ts';

const fresh = { ...old, binary: 'new' };
const slowly = <T>(value: T) => new Promise<T>((resolve) => setTimeout(resolve, 100, value));
const fiveTimes = [0, 5_000, 5_000, 5_000, 5_000];

describe('after an exit', () => {
  test.each([
    ['exit 1', 1, ': panic: bad page'],
    ['exit 0', 0, ': panic: bad page'],
    ['SIGKILL', 0, ''],
  ])('with %s, etcd starts again, and the guard gets its log and %i failures', async (how, failures, why) => {
    const { supervisor, decide, done, crash } = await running();
    await crash([0], how);
    expect(done).toEqual(['start old']);
    expect(decide.mock.calls.map(([, cause]) => cause)).toEqual([
      { meant: false, lastOutput: '', failures: 0 },
      { meant: false, lastOutput: 'panic: bad page', failures },
    ]);
    const lastExit = `${how} at 1970-01-01T00:00:00.000Z${why}`;
    expect(supervisor.supervision).toEqual({ starts: 2, crashes: 1, lastExit });
  });

  test('five short runs are a crash loop with back-off, which ends once etcd has run for a minute', async () => {
    const { supervisor, crash } = await running();
    expect([supervisor.crashLooping, supervisor.keepsFailing]).toEqual([false, false]);
    await crash(fiveTimes);
    await pass(1_998);
    expect([supervisor.pid, supervisor.crashLooping, supervisor.keepsFailing]).toEqual([null, true, true]);
    await pass(58_001);
    expect([supervisor.pid, supervisor.crashLooping]).toEqual([7, true]);
    await pass(1);
    expect(supervisor.crashLooping).toBe(false);
  });

  test('a crash loop lasts while etcd cannot be started, also without a log or a writable disk', async () => {
    const state = newFolder();
    mkdirSync(join(state, 'supervision.json.new'));
    const { supervisor, etcd, decide, crash } = await running(state);
    etcd.start.mockRejectedValue(new Error('no binary'));
    etcd.lastOutput.mockRejectedValue(new Error('no journal'));
    await crash();
    await pass(10_000);
    expect(supervisor.supervision).toMatchObject({ starts: 1, lastExit: expect.stringMatching(/^not started: no b/) });
    decide.mockResolvedValue({ hold: 'its disk is full' });
    await pass(120_000);
    expect(supervisor.crashLooping).toBe(true);
  });

  test('data that is given up is not started again, and the next member begins without its exits', async () => {
    const { supervisor, decide, done, crash, givenUp } = await running();
    await crash(fiveTimes);
    decide.mockResolvedValueOnce({ giveUp: 'corrupt' });
    expect(await resultAfter(2_000, givenUp)).toBe('corrupt');
    expect([supervisor.pid, supervisor.crashLooping, supervisor.keepsFailing]).toEqual([null, false, false]);
    await expect(resultAfter(10_000, supervisor.restart('settings'))).rejects.toThrow('has not started etcd yet');
    const waiting = supervisor.restart('settings');
    await pass(9_000);
    done.length = 0;
    decide.mockResolvedValueOnce({ giveUp: 'corrupt' });
    await supervisor.keepRunning(old);
    await pass(900);
    await supervisor.keepRunning(fresh);
    await resultAfter(10, waiting);
    expect(done).toEqual(['start new', 'stop', 'start new']);
  });
});

test('a swap waits for a start in progress, and stops that etcd first', async () => {
  const { supervisor, etcd, done, crash } = await running();
  const start = etcd.start.getMockImplementation();
  etcd.start.mockImplementationOnce((command) => slowly(command).then(start));
  await crash();
  await resultAfter(
    200,
    supervisor.restart('settings', () => fresh),
  );
  expect(done).toEqual(['start old', 'stop', 'start new']);
});

test('the next agent adopts a running etcd, and continues the counts', async () => {
  const state = newFolder();
  await (await running(state)).crash();
  const { supervisor, done } = supervised(state, 9);
  await supervisor.keepRunning(old);
  expect(done).toEqual([]);
  expect(supervisor).toMatchObject({ pid: 9, version: 'old', supervision: { starts: 2, crashes: 1 } });
});

test('a start that is held is logged once, and checked every 2 s', async () => {
  const { supervisor, decide, log, done } = supervised();
  for (const _ of [1, 2]) decide.mockResolvedValueOnce({ hold: 'its disk is full' });
  await supervisor.keepRunning(old);
  await pass(3_999);
  expect([supervisor.whyNotStarted, done, log.mock.calls.length]).toEqual(['its disk is full', [], 1]);
  await pass(1);
  expect([supervisor.whyNotStarted, done]).toEqual([null, ['start old']]);
});

describe('a swap', () => {
  test('calls `next` while etcd is stopped, waits for earlier swaps, and is no crash', async () => {
    const { supervisor, decide, done, crash } = await running();
    const next = () => slowly(done.push('next')).then(() => fresh);
    await resultAfter(200, Promise.all([supervisor.swap('settings', next), supervisor.restart('settings')]));
    expect(done).toEqual(['stop', 'next', 'start new', 'stop', 'start new']);
    expect(decide).toHaveBeenLastCalledWith(fresh, { meant: true, lastOutput: '', failures: 0 });
    expect(supervisor).toMatchObject({ version: 'new', supervision: { crashes: 0 } });
    await crash();
    expect([done.slice(5), supervisor.supervision.crashes]).toEqual([['start new'], 1]);
  });

  test('that fails leaves exactly one etcd with the previous command', async () => {
    const { supervisor, etcd, done } = await running();
    etcd.stop.mockRejectedValueOnce(new Error('not stopped'));
    await expect(supervisor.swap('settings', async () => fresh)).rejects.toThrow('not stopped');
    const failing = supervisor.swap('settings', () => Promise.reject(new Error('not saved')));
    await expect(resultAfter(100, failing)).rejects.toThrow('not saved');
    expect([done, supervisor.version]).toEqual([['stop', 'start old'], 'old']);
  });

  test.each([
    ['another command ends', fresh, false],
    ['the same command keeps', old, true],
  ])('to %s a crash loop, and cancels the delayed restart', async (_, command, loops) => {
    const { supervisor, done, crash } = await running();
    await crash(fiveTimes);
    done.length = 0;
    const swap = supervisor.swap('settings', () => new Promise((resolve) => setTimeout(resolve, 3_000, command)));
    await resultAfter(3_000, swap);
    expect([done, supervisor.crashLooping, supervisor.keepsFailing]).toEqual([
      [`start ${command.binary}`],
      loops,
      loops,
    ]);
  });

  test.each(['held', 'allowed', 'failing'])('replaces a start that was %s, but has not happened', async (how) => {
    const { supervisor, decide, done, crash } = await running();
    if (how === 'held') decide.mockResolvedValueOnce({ hold: 'its disk is full' });
    else decide.mockReturnValueOnce(slowly(old).then((same) => (how === 'allowed' ? same : Promise.reject(Error()))));
    await crash();
    await supervisor.swap('settings', async () => fresh);
    await pass(60_000);
    expect(done).toEqual(['start new']);
  });
});

type World = Awaited<ReturnType<typeof running>>;
const leaving = ({ supervisor }: World, next: () => Promise<EtcdCommand>) =>
  supervisor.swap('settings', () => Promise.resolve(supervisor.leave()).then(next)).catch(() => {});
test.each<[string, (world: World) => Promise<unknown>, string[]]>([
  ['it was stopped', ({ supervisor }) => supervisor.stop('termination', 3_000), ['stop']],
  ['a swap without a command', ({ supervisor }) => supervisor.swap('settings', async () => null), ['stop']],
  ['the agent left', async ({ supervisor }) => supervisor.leave(), []],
  ['the agent left during a swap', (world) => leaving(world, async () => fresh), ['stop']],
  ['the agent left during a swap that fails', (world) => leaving(world, () => Promise.reject()), ['stop']],
])('etcd is not started again after %s', async (_, end, expected) => {
  const world = await running();
  await resultAfter(60_000, end(world));
  const refusal = world.supervisor.restart('settings').catch((error: Error) => error.message);
  expect(await resultAfter(60_000, refusal)).toContain('not restarted');
  await world.crash();
  expect([world.done, world.decide.mock.calls.length, world.supervisor.supervision.crashes]).toEqual([expected, 1, 0]);
});

test('etcd is not started if the agent leaves while the guard decides', async () => {
  const { supervisor, decide, done } = supervised();
  decide.mockImplementation((command) => Promise.resolve(supervisor.leave()).then(() => command));
  await supervisor.keepRunning(old);
  expect(done).toEqual([]);
});

test('the guard is not called if the agent leaves during the back-off', async () => {
  const { supervisor, decide, crash } = await running();
  await crash([0, 0]);
  supervisor.leave();
  await pass(60_000);
  expect(decide).toHaveBeenCalledTimes(2);
});

test('an exit of an etcd that is not supervised is no crash', async () => {
  const { supervisor, done, crash } = supervised();
  await crash();
  expect([done, supervisor.supervision]).toEqual([[], { starts: 0, crashes: 0, lastExit: null }]);
});

test('an exit is logged as an error only in a crash loop', async () => {
  const { log, crash } = await running();
  await crash(fiveTimes);
  const levels = log.mock.calls.flatMap(([event, , level]) => (event === 'etcd ended' ? level : []));
  expect(levels).toEqual(['warn', 'warn', 'warn', 'warn', 'error']);
});

test('a hung etcd logs its stacks before it is stopped, and its end is no crash', async () => {
  const { supervisor, done } = await running();
  await resultAfter(5_000, supervisor.restart('hung'));
  expect(done).toEqual(['stacks', 'stop', 'start old']);
  expect(supervisor.supervision.crashes).toBe(0);
});

test('no etcd starts beside one that outlives its kill, and the start guard decides afterwards', async () => {
  const { supervisor, etcd, done, decide, crash } = await running();
  etcd.stop.mockImplementation(async () => void done.push('stop'));
  const restarted = supervisor.restart('stalledDisk');
  await pass(600_000);
  decide.mockResolvedValue({ hold: 'its log lacks entries' });
  await crash([0], 'SIGKILL');
  await restarted;
  expect(done).toEqual(['stop', 'stacks']);
  expect(supervisor.whyNotStarted).toBe('its log lacks entries');
  supervisor.leave();
});
