/** A job deletes keys one by one, and an operator undoes that with the commands. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { formatDoubtKey } from '#model/formats/doubts.ts';
import { exchange } from '../../../agent/clients/http.ts';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { expectLabelled } from '../../jest/expectations.ts';
import { acquire, canAcquire, locks } from '../../tasks/recovery/seeded/locks.ts';
import { archived, etcd, putObject } from '../support/archive.ts';
import { createdCluster, type TestCluster } from '../support/cluster.ts';
import { keepEndpoints, startCli, startOnTerminal } from '../support/commands.ts';
import { itemOf } from '../support/record.ts';

let cluster: TestCluster;
let address = '';
beforeAll(async () => {
  cluster = await createdCluster({ members: 1, etcd });
  keepEndpoints(cluster);
  address = (await cluster.members())[0]?.address ?? '';
  await archived(cluster);
});
afterAll(() => cluster?.close());

const keys = Array.from({ length: 31 }, (_, number) => `/app/${number}`);
const readAll = () => Promise.all(keys.map((key) => read(address, etcd, key)));
const onTerminal = (...words: readonly string[]) => startOnTerminal([...words, '--data', cluster.folder]);

async function deleteAll(): Promise<void> {
  const url = `http://${address}:2379/v3/kv/deleterange`;
  for (const key of keys)
    await exchange({ method: 'POST', url, body: JSON.stringify({ key: btoa(key) }), timeoutMs: 30_000 });
}

test('keys of the last minutes return right after their deletion, and one that exists again stays', async () => {
  for (const key of keys) await write(address, etcd, key, `old ${key}`);
  await deleteAll();
  await write(address, etcd, '/app/0', 'new');
  const { code, text } = await startCli(cluster, 'restore', '--prefix', '/app/', '--deleted-since', '10m ago', '--put')
    .ended;
  expectLabelled(code, text).toBe(0);
  expect(await readAll()).toEqual(['new', ...keys.slice(1).map((key) => `old ${key}`)]);
});

test('history ends with one command for the deletions', async () => {
  const { text } = await onTerminal('history', '--prefix', '/app/').ended;
  const own = Array(5).fill(expect.stringContaining('--deleted-in-revision'));
  expect(text.match(/ {2}undo.*/g)).toEqual([
    ...own,
    expect.stringMatching(/undo all 31 deletions: .* --deleted-since /),
  ]);
});

test('the printed undo names a released lock and a value at the limit, and restores the other keys', async () => {
  const [url, [lock]] = [`http://${address}:2379`, locks];
  await write(address, etcd, '/a/large', 'x'.repeat(1.5 * 1024 ** 2 - 40));
  await write(address, etcd, '/a/small', 'old');
  const release = await acquire(url, lock);
  await release();
  const body = JSON.stringify({ key: btoa('/a/'), range_end: btoa('/a0') });
  await exchange({ method: 'POST', url: `${url}/v3/kv/deleterange`, body, timeoutMs: 30_000 });
  await archived(cluster);
  const history = await onTerminal('history', '--prefix', '/a/').ended;
  const [, options = ''] = /undo all 2 deletions: .* restore --data \S+ (.*)/.exec(history.text) ?? [];
  const { code, text } = await onTerminal('restore', ...options.trim().split(' ')).ended;
  expectLabelled(code, text).toBe(1);
  for (const word of [`${lock.name}/`, '--with-leases', '/a/large', 'maxRequestBytes']) expect(text).toContain(word);
  expect([await read(address, etcd, '/a/small'), await canAcquire(url, lock)]).toEqual(['old', true]);
});

test('a restore names a doubtful backup, and writes nothing without --ignore, on a terminal and in a script', async () => {
  const to = await archived(cluster);
  await deleteAll();
  const [token = '', last] = [
    (await itemOf(cluster, 'bootstrap'))?.clusterToken,
    (await itemOf(cluster, 'backup'))?.last,
  ];
  const doubt = { member: last?.member ?? '', sinceMs: 0, untilMs: Date.now() };
  await putObject(cluster, formatDoubtKey(token, doubt), Buffer.from('{}'));
  const words = ['--prefix', '/app/', '--to', to, '--put', '--only-missing'];
  const { text } = await onTerminal('restore', ...words).ended;
  expect(text).toMatch(/wrong\s+values[\s\S]*base\/[\s\S]*--ignore\s+doubtful/);
  expect((await startCli(cluster, 'restore', ...words, '--yes').ended).code).toBe(1);
  expect(await read(address, etcd, '/app/0')).toBeNull();
  expect((await startCli(cluster, 'restore', ...words, '--ignore', 'doubtful').ended).code).toBe(0);
  expect(await read(address, etcd, '/app/0')).toBe('new');
});
