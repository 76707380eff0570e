import { spawn } from 'node:child_process';
import fs, { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, jest, test } from '@jest/globals';
import { endProcess, readArguments, readPidFile, readStartTime } from '../../../agent/host/processes.ts';
import { eventually } from '../../cluster/support/cluster.ts';
import { replace } from '../../fakes/builtins.ts';
import { resultAfter, useTimersWithSleep } from '../../fakes/time.ts';
import { newFolder } from '../../folders.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';

test('the arguments of a process include empty ones', async () => {
  // The child process waits for its standard input.
  const child = spawn('sh', ['-c', 'read line', '']);
  // Between fork and exec, a process has no arguments or those of its parent.
  await eventually('its arguments', async () => readArguments(child.pid ?? 0)[1] === 'read line', 4000);
  expect(readArguments(child.pid ?? 0)).toEqual(['-c', 'read line', '']);
  child.kill();
  expect(readArguments(2 ** 30)).toEqual([]);
});

describe('pid files', () => {
  test('name a process only while the same process runs', () => {
    const folder = newFolder();
    const file = join(folder, 'etcd.pid');
    const startTime = readStartTime(process.pid);
    for (const [content, pid] of [
      [`${process.pid} ${startTime}\n`, process.pid],
      [`${process.pid} ${Number(startTime) + 1}\n`, undefined],
      [`${process.pid}`, undefined],
      [`1 ${readStartTime(1)}`, undefined],
      ['', undefined],
    ] as const) {
      writeFileSync(file, content);
      expect(readPidFile(file)?.pid).toBe(pid);
    }
    rmSync(folder, { recursive: true });
    expect(readPidFile(file)).toBeNull();
  });

  test('a process that ignores SIGTERM is killed after the grace period', async () => {
    const child = spawn(process.execPath, [
      '-e',
      "process.on('SIGTERM', () => {}); console.log('up'); setInterval(() => {}, 1000)",
    ]);
    await new Promise((resolve) => child.stdout.once('data', resolve));
    const pid = child.pid ?? 0;
    const ended = new Promise((resolve) => child.once('exit', (_code, signal) => resolve(signal)));
    await endProcess({ pid, startTime: readStartTime(pid) ?? '' }, 100);
    expect(await ended).toBe('SIGKILL');
  });
});

describe('a process in /proc', () => {
  const pid = 2 ** 30;
  function listed(state: string, threads: number) {
    const entry = { startTime: '777' };
    const real = fs.readFileSync;
    const stat = () => `${pid} (a) Z (b) ${state} ${'0 '.repeat(16)}${threads} 0 ${entry.startTime} 9`;
    replace(fs, 'readFileSync', (path: string, how: never) =>
      path === `/proc/${pid}/stat` ? stat() : real(path, how),
    );
    return entry;
  }

  test.each([
    ['S', 1, '777'],
    ['Z', 2, '777'],
    ['Z', 1, null],
  ])('in the state %s with %d threads has the start time %s', (state, threads, startTime) => {
    listed(state, threads);
    expect(readStartTime(pid)).toBe(startTime);
  });

  test.each([
    [undefined, 5_010],
    [200, 210],
  ])('with the grace period %s gets one SIGKILL after %d ms, and is awaited', async (graceMs, killedAtMs) => {
    useTimersWithSleep();
    const [entry, signals] = [listed('S', 1), [] as unknown[]];
    const kill = jest.spyOn(process, 'kill').mockImplementation((...sent) => {
      signals.push([...sent, Date.now()]);
      throw new Error('ESRCH');
    });
    onTestFinished(() => kill.mockRestore());
    setTimeout(() => (entry.startTime = 'of the next process'), 5_995);
    const endedAt = endProcess({ pid, startTime: '777' }, graceMs).then(() => Date.now());
    expect(await resultAfter(7_000, endedAt)).toBe(6_000);
    expect(signals).toEqual([
      [pid, 'SIGTERM', 0],
      [pid, 'SIGKILL', killedAtMs],
    ]);
  });
});
