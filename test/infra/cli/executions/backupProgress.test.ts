import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, jest, test } from '@jest/globals';
import type { BackupRecord } from '#model/data/backups.ts';
import { createBackupProgress } from '../../../../infra/cli/executions/backupProgress.ts';
import { partly } from '../../../partly.ts';

const mib = 1024 ** 2;
/** A backup that packs 5 MiB a second. */
const packing = (more: object) => async (nowMs: number) => {
  const running = { member: 'i-1', at: new Date(0).toISOString(), bytes: (nowMs / 1_000) * 5 * mib };
  return partly<BackupRecord>({ running, busyUntilMs: nowMs + 30_000, ...more });
};

async function watchForMinute(read: (nowMs: number) => Promise<BackupRecord>, isAwaited = true) {
  const lines: string[] = [];
  let nowMs = 0;
  let leftMs: number | null = null;
  const show = createBackupProgress(() => read(nowMs), { say: (line) => lines.push(line) }, 0);
  for (; nowMs <= 60_000; nowMs += 1_000, await nextTurn()) leftMs = show(isAwaited, nowMs);
  return { lines, leftMs };
}

test('a backup of ten minutes shows what it has packed, and the time that it still needs', async () => {
  const { lines, leftMs } = await watchForMinute(packing({ last: { bytes: 3_000 * mib } }));
  expect(lines.at(-1)).toMatch(/i-1: 275\S* MiB of about 2.9 GiB/);
  expect(Math.round(Number(leftMs) / 60_000)).toBe(9);
});

test.each([
  ['is the first', packing({}), /275\S* MiB packed/],
  ['has outgrown the last', packing({ last: { bytes: mib } }), /275\S* MiB packed/],
  ['has lost its claim', packing({ busyUntilMs: 1 }), /still waiting/],
  ['cannot be read', () => Promise.reject(new Error('denied')), /still waiting/],
])('a backup that %s promises no time', async (_what, read, line) => {
  const { lines, leftMs } = await watchForMinute(read);
  expect([lines.at(-1), leftMs]).toEqual([expect.stringMatching(line), null]);
});

test('other steps do not read the record', async () => {
  const read = jest.fn(packing({}));
  expect([(await watchForMinute(read, false)).lines, read.mock.calls]).toEqual([[], []]);
});
