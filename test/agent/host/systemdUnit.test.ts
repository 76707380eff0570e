/** What only the supervisor with systemd does. supervisors.test.ts has what both do. */
import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { readStartTime } from '../../../agent/host/processes.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { waitUntil } from '../../jest/time.ts';
import { fakeSystemd } from './fakeSystemd.ts';

const patiently = { timeout: 60_000, interval: 20 };

async function running() {
  const { folder, supervisor, calls } = fakeSystemd();
  const etcd = supervisor();
  const exits: string[] = [];
  etcd.onExit(({ how }) => void exits.push(how));
  onTestFinished(() => etcd.stop(0));
  const command = { binary: '/bin/sleep', arguments: ['600'], dataDir: join(folder, 'volume/data'), keys: ['/a.key'] };
  await etcd.start(command);
  const systemctl = (verb: string) => String(execFileSync(join(folder, 'systemctl'), [verb]));
  const reported = () => waitUntil(() => exits.length > 0, patiently);
  return { folder, etcd, exits, command, calls, systemctl, reported };
}

test('a start gives etcd its data and keys', async () => {
  const { command, calls } = await running();
  expect(calls()).toContain(`chown -hR etcd:etcd ${command.dataDir} /a.key`);
  expect(statSync(command.dataDir).mode & 0o777).toBe(0o700);
});

test('a restart by an operator is reported as an exit, and starts no etcd past the agent', async () => {
  const { exits, systemctl, reported } = await running();
  systemctl('restart');
  expect(systemctl('show')).not.toContain('ActiveState=active');
  await reported();
  expect(exits).toEqual(['SIGTERM']);
});

test('with a unit of 1.0, the etcd of that restart is stopped before the exit is reported', async () => {
  const { folder, systemctl, reported } = await running();
  const loaded = join(folder, 'loaded');
  writeFileSync(loaded, readFileSync(loaded, 'utf8').replace(/^ConditionPathExists=.*/m, ''));
  systemctl('restart');
  const pid = Number(/ExecMainPID=(\d+)/.exec(systemctl('show'))?.[1]);
  expect(readStartTime(pid)).not.toBeNull();
  await reported();
  expect(readStartTime(pid)).toBeNull();
});

test('an exit is reported once systemd answers again', async () => {
  const { folder, etcd, exits, calls, reported } = await running();
  writeFileSync(join(folder, 'broken'), '');
  const before = calls().length;
  process.kill(etcd.pid() ?? Number.NaN, 'SIGKILL');
  await waitUntil(() => calls().length > before + 1, patiently);
  expect(exits).toEqual([]);
  rmSync(join(folder, 'broken'));
  await reported();
  expect(exits).toEqual(['SIGKILL']);
});

test("an exit has systemd's verdict that Linux killed etcd for memory", async () => {
  const { folder, etcd, calls, reported } = await running();
  const verdicts: unknown[] = [];
  etcd.onExit(({ isOomKill }) => void verdicts.push(isOomKill));
  writeFileSync(join(folder, 'broken'), '');
  process.kill(etcd.pid() ?? Number.NaN, 'SIGKILL');
  await waitUntil(() => readFileSync(join(folder, 'state'), 'utf8').includes('=failed'), patiently);
  appendFileSync(join(folder, 'state'), 'Result=oom-kill\n');
  rmSync(join(folder, 'broken'));
  await reported();
  expect([verdicts, calls().at(-1)]).toEqual([[true], expect.stringMatching(/--property=.*Result/)]);
});

test('a unit that a power cut has emptied is written again', async () => {
  const { folder, etcd, command, reported } = await running();
  await etcd.stop(0);
  await reported();
  writeFileSync(join(folder, 'etcd.service'), '');
  await etcd.start(command);
  expect(readStartTime(etcd.pid() ?? Number.NaN)).not.toBeNull();
});
