import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { type OpenLoopOptions, startOpenLoop } from '../../../../infra/local/rehearse/openLoop.ts';
import { fakeOnly } from '../../../fakes/time.ts';

let nowMs = 0;
beforeEach(() => {
  nowMs = 0;
  fakeOnly(['setTimeout', 'clearTimeout']);
  jest.spyOn(performance, 'now').mockImplementation(() => nowMs);
});
afterEach(() => {
  jest.useRealTimers();
  jest.restoreAllMocks();
});

/** Starts a loop whose requests end only with `answer`. */
function unanswered(options: Partial<OpenLoopOptions> = {}) {
  const answers: (() => void)[] = [];
  const loop = startOpenLoop({ everyMs: 10, ...options }, () => new Promise<void>((end) => answers.push(end)));
  const answer = () => answers.map((end) => end());
  return { loop, answer, started: () => answers.length };
}

/** Timers fire only at the end of this time, as in a process that was paused. */
async function pause(ms: number) {
  nowMs += ms;
  await jest.advanceTimersByTimeAsync(ms);
}

test('neither missing answers nor a late timer lower the rate', async () => {
  const { started } = unanswered();
  await pause(995);
  expect(started()).toBe(100);
});

test('requests that are too late are left out', async () => {
  const { started } = unanswered({ longestDelayMs: 45 });
  await pause(995);
  expect(started()).toBe(5);
});

test('a client with a limit gets the next requests after its answers', async () => {
  const { started, answer } = unanswered({ mostOpen: 2 });
  await pause(100);
  expect(started()).toBe(2);
  answer();
  await pause(10);
  expect(started()).toBe(4);
});

test('a stop starts nothing more, and waits for the open requests', async () => {
  const { loop, started, answer } = unanswered();
  await pause(15);
  const hasStopped = jest.fn();
  void loop.stop().then(hasStopped);
  await pause(100);
  expect(started()).toBe(2);
  expect(hasStopped).not.toHaveBeenCalled();
  answer();
  await pause(0);
  expect(hasStopped).toHaveBeenCalled();
});
