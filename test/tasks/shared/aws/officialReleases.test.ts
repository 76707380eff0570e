/** How long the tasks wait for GitHub. */
import https from 'node:https';
import { syncBuiltinESMExports } from 'node:module';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { download, officialReleases } from '../../../../tasks/shared/aws/officialReleases.ts';
import { setGitHub } from '../../handlers/agents.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout'], now: 0 }));
afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
  syncBuiltinESMExports();
});

/** Returns the result or the error, after all timers have ended. */
const settled = async (work: Promise<unknown>) =>
  (await Promise.all([work.catch((error) => error), vi.runAllTimersAsync()]))[0];

/** Lets each download deliver one byte after each pause. Returns the list of the times of the requests. */
function deliver(...pausesMs: number[]): number[] {
  const times: number[] = [];
  vi.spyOn(globalThis, 'fetch').mockImplementation(async (_, { signal } = {}) => {
    times.push(Date.now());
    async function* body() {
      for (const ms of pausesMs) {
        signal?.throwIfAborted();
        await new Promise((resolve, reject) => {
          setTimeout(resolve, ms);
          signal?.addEventListener('abort', () => reject(signal.reason));
        });
        yield Buffer.from('x');
      }
    }
    return { ok: true, body: body() } as unknown as Response;
  });
  return times;
}
const downloaded = (deadline = new AbortController().signal) => settled(download('url', deadline));

test('a download continues while it makes progress, and leaves no timer', async () => {
  deliver(19_999, 19_999);
  expect([String(await downloaded()), Date.now()]).toEqual(['xx', 39_998]);
});

test('a download without data for 20 s is retried twice, with growing pauses', async () => {
  const times = deliver(20_001);
  expect(String(await downloaded())).toMatch(/^ReleaseNotReachable: url: no data for 20 s /);
  expect(times).toEqual([0, 20_500, 41_500]);
});

test('a download is not retried after its deadline', async () => {
  const times = deliver(1);
  expect([await downloaded(AbortSignal.abort()), times]).toMatchObject([{ name: 'ReleaseNotReachable' }, [0]]);
});

test('a check waits 3 s for each response, and is retried twice with growing pauses', async () => {
  const times: number[] = [];
  setGitHub(() => {
    times.push(Date.now());
    return 'timeout';
  });
  expect([await settled(officialReleases(['3.5.36'])), times]).toEqual([[], [0, 500, 1_500]]);
  expect(vi.mocked(https.request).mock.lastCall?.[1]).toEqual({ method: 'HEAD', timeout: 3_000 });
});
