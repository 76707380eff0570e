/** A shell takes the place of etcd. */
import { existsSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import { endProcess, readArguments, readPidFile, readStartTime } from '../../../agent/host/processes.ts';
import { supervisedChild } from '../../../agent/host/supervisedChild.ts';
import { fakeOnly } from '../../fakes/time.ts';
import { newFolder } from '../../folders.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { waitUntil } from '../../jest/time.ts';
import { openFilesIn } from './openFiles.ts';

function setUp() {
  const dataDir = newFolder();
  const [pidFile, logFile] = [join(dataDir, 'etcd.pid'), join(dataDir, 'log/etcd.log')];
  const etcd = supervisedChild(pidFile, logFile);
  onTestFinished(() => etcd.stop(0));
  const exit = () => new Promise((resolve) => etcd.onExit(({ how }) => resolve(how)));
  const start = (script: string) =>
    etcd.start({ binary: '/bin/sh', arguments: ['-c', script, `--data-dir=${dataDir}`], dataDir });
  const run = async (script: string) => (await Promise.all([exit(), start(script)]))[0];
  return { dataDir, pidFile, logFile, etcd, exit, start, run };
}

test('the output is the last 2 MiB of the last run, also for the next agent', async () => {
  const { etcd, run, dataDir, pidFile, logFile } = setUp();
  expect(await etcd.lastOutput()).toBe('');
  expect([await run('printf %2100000s end; exit 3'), etcd.pid()]).toEqual(['exit 3', null]);
  expect((await etcd.lastOutput()) === 'end'.padStart(2_097_152)).toBe(true);
  await run('echo second >&2');
  expect(await etcd.lastOutput()).toBe('second\n');
  await run('');
  expect([await etcd.lastOutput(), openFilesIn(dataDir)]).toEqual(['', []]);
  await run('echo of an earlier agent');
  expect(await supervisedChild(pidFile, logFile).lastOutput()).toBe('of an earlier agent\n');
});

test('the exit of a killed process has its last size', async () => {
  const { etcd, run } = setUp();
  const sizes: (number | undefined)[] = [];
  etcd.onExit(({ residentBytes }) => void sizes.push(residentBytes));
  await run('held=$(printf %20000000s end); sleep 1; kill -9 $$');
  expect(sizes[0]).toBeGreaterThan(20_000_000);
});

test('a log above 50 MiB is renamed at the next start', async () => {
  const { logFile, run } = setUp();
  await run('');
  truncateSync(logFile, 52_428_800);
  await run('echo');
  expect(existsSync(`${logFile}.1`)).toBe(false);
  await run('echo new');
  expect(readFileSync(logFile, 'utf8')).toBe('new\n');
  rmSync(`${logFile}.1`);
});

test('etcd runs in the folder of its binary, without the environment of the agent', async () => {
  const { etcd, run } = setUp();
  await run('[ . -ef /bin ] && cat /proc/$$/environ; :');
  expect(await etcd.lastOutput()).toBe('PATH=/usr/bin:/bin\0');
});

test('etcd has its own process group, and a stop sends SIGTERM only to the process of the pid file', async () => {
  const { etcd, pidFile, start, exit } = setUp();
  await start('exec sleep 600');
  const pid = etcd.pid() ?? Number.NaN;
  expect([readPidFile(pidFile)?.pid, process.kill(-pid, 0)]).toEqual([pid, true]);
  const kill = jest.spyOn(process, 'kill');
  onTestFinished(() => kill.mockRestore());
  await endProcess({ pid, startTime: 'of an earlier process' });
  expect(kill).not.toHaveBeenCalled();
  const how = exit();
  await etcd.stop(600_000);
  expect([readStartTime(pid), await how]).toEqual([null, 'SIGTERM']);
});

test('the next agent adopts etcd by its pid file or its data directory, and reports its exit once', async () => {
  const { etcd, dataDir, pidFile, logFile, start, exit } = setUp();
  await start('kill -STOP $$');
  const pid = etcd.pid() ?? Number.NaN;
  await waitUntil(() => readArguments(pid)[0] === '-c', { interval: 1, timeout: 60_000 });
  fakeOnly(['setInterval', 'clearInterval']);
  onTestFinished(() => void jest.useRealTimers());
  expect(await supervisedChild(pidFile, logFile).adopt('/other')).toBe(true);
  writeFileSync(pidFile, '');
  const [next, exits] = [supervisedChild(pidFile, logFile), [] as string[]];
  next.onExit(({ how }) => void exits.push(how));
  expect([await next.adopt(dataDir.slice(0, -1)), await next.adopt(dataDir)]).toEqual([false, true]);
  jest.advanceTimersByTime(1_000);
  expect([next.pid(), readPidFile(pidFile)?.pid, exits]).toEqual([pid, pid, []]);
  process.kill(pid, 'SIGKILL');
  await exit();
  jest.advanceTimersByTime(1_000);
  expect([next.pid(), exits]).toEqual([null, ['exit status unknown: no agent was watching']]);
});
