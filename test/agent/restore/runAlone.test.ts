/** The run of etcd with restored data, with a fake process and fake time. */

import childProcess from 'node:child_process';
import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import { expect, jest, test } from '@jest/globals';
import { LoadUnfinished, NotLoaded } from '../../../agent/restore/loadFailures.ts';
import { runAlone } from '../../../agent/restore/runAlone.ts';
import { replace } from '../../fakes/builtins.ts';
import { type Answer, answerRequests } from '../../fakes/http.ts';
import { finished, useTimersWithSleep } from '../../fakes/time.ts';

/** @param answers to the first reads; later reads are refused */
function setUp(...answers: Answer[]) {
  useTimersWithSleep();
  const requests = answerRequests(() => answers.shift() ?? new Error('refused'));
  const etcd = Object.assign(new EventEmitter(), {
    stderr: new PassThrough(),
    exitCode: null as number | null,
    kill: () => setTimeout(() => exit(0), 500),
  });
  function exit(code: number): void {
    etcd.exitCode ??= code;
    etcd.emit('close');
  }
  const spawn = jest.fn((_program: string, _args: string[]) => etcd);
  replace(childProcess, 'spawn', spawn);
  const run = (version = '3.5.36', use = async (address: string) => address) =>
    finished(runAlone('/etcd', { name: 'i-1', version, dataDir: '/d' }, 3_000, use));
  return { requests, etcd, exit, run, command: () => spawn.mock.calls[0]?.slice(0, 2).flat().join(' ') };
}

test.each([
  ['3.5.36', 'POST http://ADDRESS:2379/v3/kv/range {"key":"YW55"}', true],
  ['2.3.8', 'GET http://ADDRESS:2379/v2/keys/_etcd-appliance/health/any?quorum=true', false],
])('etcd %s is used after a linearizable read, and has exited at the end', async (version, read, hasQuota) => {
  const { run, requests, etcd, command } = setUp(new Error('refused'), [503], [200]);
  const address = await run(version);
  expect(address).toMatch(/^127\.255\.\d+\.\d+$/);
  expect([requests, etcd.exitCode]).toEqual([Array(3).fill(read.replace('ADDRESS', address)), 0]);
  expect(command()).toMatch(/^timeout --kill-after=60 63 \/etcd .*--data-dir=\/d/);
  expect(command()?.endsWith(' --quota-backend-bytes=17179869184')).toBe(hasQuota);
});

test('a refusal by auth counts as a read, and etcd is stopped if its use fails', async () => {
  const { run, etcd } = setUp([400, 'etcdserver: user name is empty']);
  await expect(run('3.5.36', () => Promise.reject(new Error('use failed')))).rejects.toThrow('use failed');
  expect(etcd.exitCode).toBe(0);
});

test('an exit means that the data is not loaded, and the error has the reason from before the stacks', async () => {
  const { run, etcd, exit } = setUp();
  const failed = run().catch((error) => error);
  const stacks = 'goroutine 1 [running]:\n\t/src/main.go:1\n'.repeat(1_000);
  for (const text of ['panic: invalid page type\n', stacks]) etcd.stderr.emit('data', text);
  exit(2);
  const message = 'etcd 3.5.36 did not load the restored data: panic: invalid page type';
  expect(await failed).toStrictEqual(new NotLoaded(message));
});

test.each([
  [2, 'fatal error: runtime: out of memory'],
  [1, 'write db: no space left on device'],
  [1, 'bind: address already in use'],
  [126, 'Exec format error'],
  [137, 'applying entries'],
])('the exit code %i after "%s" does not mean that the data is damaged', async (code, text) => {
  const { run, etcd, exit } = setUp();
  const failed = run().catch((error) => error);
  etcd.stderr.emit('data', text);
  exit(code);
  expect(await failed).toMatchObject({ name: 'MachineUnfit', message: expect.stringContaining(text) });
});

test('a crash while the data is read means that it is not loaded', async () => {
  const { run, exit } = setUp([200]);
  const crash = () => {
    setTimeout(() => exit(2), 10);
    return Promise.reject(new Error('socket hang up'));
  };
  await expect(run('3.5.36', crash)).rejects.toBeInstanceOf(NotLoaded);
});

test.each([
  ['has applied its log, and has no leader', 9, 0, 'elects no leader'],
  ['still applies its log', 8, 0, 'did not apply the restored log'],
  ['has a leader', 9, 1, 'did not apply the restored log'],
])('an etcd that does not answer, and %s', async (_what, applied, hasLeader, text) => {
  const { etcd } = setUp();
  const metrics = `etcd_server_proposals_applied_total ${applied}\netcd_server_has_leader ${hasLeader}\n`;
  answerRequests((url) => (url.endsWith('/metrics') ? [200, metrics] : new Error('refused')));
  const running = finished(
    runAlone('/etcd', { name: 'i-1', version: '3.5.36', dataDir: '/d' }, 30_000, async () => {}),
  );
  etcd.stderr.emit('data', 'newRaft a1 [peers: [], term: 2, commit: 9, applied: 0, lastindex: 9, lastterm: 2]');
  await expect(running).rejects.toThrow(text);
});

test('a signal ends the wait, and does not mean that the data is damaged', async () => {
  const { run, etcd } = setUp();
  Object.assign(etcd, { signalCode: 'SIGKILL' });
  await expect(run()).rejects.toStrictEqual(
    new LoadUnfinished('etcd 3.5.36 was ended by SIGKILL: it has logged nothing'),
  );
});

test('a timeout does not mean that the data is damaged', async () => {
  const { run, etcd } = setUp();
  const error = await run().catch((thrown) => thrown);
  expect([error.name, error.message]).toEqual([
    'Error',
    expect.stringMatching(/^etcd 3.5.36 did not apply the restored log within 3 s: it has logged nothing .*refused/),
  ]);
  expect([Math.floor(Date.now() / 1_000), etcd.exitCode]).toEqual([3, 0]);
});

test.each([
  ['2.3.8', 400, 'no such parameter', 'rejects reads: 400 no such parameter'],
  ['3.5.36', 500, 'etcdserver: corrupt cluster', 'rejects reads: 500 etcdserver: corrupt cluster'],
  ['3.5.36', 500, 'etcdserver: request timed out', 'within 60 s'],
])('the wait for etcd %s, which answers %i %s, ends with "%s"', async (version, status, body, text) => {
  setUp();
  answerRequests(() => [status, body]);
  const running = runAlone('/etcd', { name: 'i-1', version, dataDir: '/d' }, 60_000, async () => {});
  await expect(finished(running)).rejects.toThrow(text);
});
