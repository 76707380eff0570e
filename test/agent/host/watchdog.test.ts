/** The watchdog kills an agent that hangs, and no other process. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { readStartTime } from '../../../agent/host/processes.ts';
import { newFolder } from '../../folders.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { waitUntil } from '../../jest/time.ts';

const patiently = { timeout: 60_000, interval: 20 };
const module = new URL('../../../agent/host/watchdog.ts', import.meta.url);

/** Starts a process with a watchdog, which runs each line of its input. */
async function watched(seconds: number) {
  const log = join(newFolder(), 'agent.log');
  const program = `import { startWatchdog } from '${module}';
    startWatchdog(${seconds}, '${log}', () => {});
    process.stdin.on('data', (line) => eval(String(line)));
    console.log('started');`;
  const agent = spawn(process.execPath, ['--input-type=module', '--eval', program]);
  onTestFinished(() => void agent.kill('SIGKILL'));
  const exit = once(agent, 'exit');
  await once(agent.stdout, 'data');
  const { pid } = agent;
  const children = () => readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);
  return { agent, exit, log, children };
}

test.each(['for (;;);', "process.kill(process.pid, 'SIGSTOP')"])('kills an agent after %s', async (hang) => {
  const { agent, exit, log } = await watched(1.2);
  agent.stdin.write(hang);
  expect(await exit).toEqual([null, 'SIGKILL']);
  const line = await waitUntil(() => existsSync(log) && readFileSync(log, 'utf8'), patiently);
  expect(JSON.parse(line)).toMatchObject({ level: 'error', event: expect.stringContaining('hung') });
});

test('one watchdog lasts as long as an agent works, is replaced if it dies, and ends with the agent', async () => {
  const { agent, exit, log, children } = await watched(3);
  const first = children();
  await sleep(4_000);
  expect([first.length, children()]).toEqual([1, first]);
  process.kill(Number(first[0]), 'SIGKILL');
  const second = await waitUntil(() => children().find((pid) => pid !== first[0]), patiently);
  agent.stdin.write('process.exit(0)');
  expect(await exit).toEqual([0, null]);
  await waitUntil(() => readStartTime(Number(second)) === null, patiently);
  expect(existsSync(log)).toBe(false);
});

test('an agent that works survives a watchdog that gets the CPU only after each of its timeouts', async () => {
  const { agent, children } = await watched(3);
  const watchdog = Number(children()[0]);
  onTestFinished(() => void (readStartTime(watchdog) !== null && process.kill(watchdog, 'SIGCONT')));
  for (let left = 10; left > 0 && agent.signalCode === null; left--) {
    process.kill(watchdog, 'SIGSTOP');
    await sleep(500);
    process.kill(watchdog, 'SIGCONT');
    await sleep(10);
  }
  expect(agent.signalCode).toBeNull();
});
