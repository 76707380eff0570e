/** An operator pastes the undo of `history` into a script, and the leader crashes while it runs. */
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { requireSuccess } from '../../../agent/clients/etcd/etcdAnswers.ts';
import { callEtcd } from '../../../agent/clients/etcd/etcdCall.ts';
import { keysOf, readKey, type StoredKey } from '../../../agent/clients/etcd/etcdKeys.ts';
import { expectLabelled } from '../../jest/expectations.ts';
import { waitFor } from '../../jest/time.ts';
import { archived, etcd } from '../support/archive.ts';
import { createdCluster, type TestCluster } from '../support/cluster.ts';
import { keepEndpoints, startCli } from '../support/commands.ts';
import { leaderFirst, settled } from '../support/group.ts';

let cluster: TestCluster;
const place = { address: '', version: etcd };
beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd });
  keepEndpoints(cluster);
  place.address = leaderFirst(await settled(cluster, 3))[1].address;
  await archived(cluster);
});
afterAll(() => cluster?.close());

const call = async (path: string, body: object) =>
  requireSuccess(await callEtcd({ ...place, path, body, timeoutMs: 30_000 }), path);
const remove = (key: string, end = '') => call('/kv/deleterange', { key: btoa(key), range_end: btoa(end) });
const readAll = async (prefix: string): Promise<StoredKey[]> =>
  (await Readable.from(keysOf(place, { prefix })).toArray()).flat();
const value = btoa('secret'.repeat(20));

async function putAll(keys: readonly string[]): Promise<void> {
  for (let at = 0; at < keys.length; at += 100) {
    const success = keys.slice(at, at + 100).map((key) => ({ request_put: { key: btoa(key), value } }));
    await call('/kv/txn', { success });
  }
}

/** Returns the options of the first undo command. */
async function findUndo(prefix: string): Promise<readonly string[]> {
  await archived(cluster);
  const { stdout } = await startCli(cluster, 'history', '--prefix', prefix).ended;
  return /undo: npx etcd-appliance restore --data \S+ ([^#\n]*)/.exec(stdout)?.[1]?.trim().split(' ') ?? [];
}

test('the undo of a range returns its keys together, and none that was erased later', async () => {
  await putAll(['/users/a', '/users/b', '/users/c', '/users/z']);
  await remove('/users/a', '/users/c');
  await remove('/users/z');
  const { code, text } = await startCli(cluster, 'restore', ...(await findUndo('/users/'))).ended;
  expectLabelled(code, text).toBe(0);
  const keys = await readAll('/users/');
  expect(keys.map(({ key }) => atob(key))).toEqual(['/users/a', '/users/b', '/users/c']);
  expect(keys[0]?.mod_revision).toBe(keys[1]?.mod_revision);
  expect(text).toContain('The write was one transaction.');
  expect(text).not.toContain(value);
});

test('a restore that only reads does not end as if it had restored keys', async () => {
  const { stdout } = await startCli(cluster, 'restore', '--prefix', '/users/', '--json').ended;
  expect(JSON.parse(stdout).outcome).toBe('Keys read');
});

test('the undo of 30,000 keys outlasts a crash of the leader', async () => {
  const keys = Array.from({ length: 30_000 }, (_, at) => `/many/${String(at).padStart(5, '0')}`);
  await putAll(keys);
  await remove('/many/', '/many0');
  const [leader, follower] = leaderFirst(await settled(cluster, 3));
  place.address = follower.address;
  const { ended } = startCli(cluster, 'restore', '--json', ...(await findUndo('/many/')));
  const has = async (key = '') => (await readKey(place, btoa(key))) !== null;
  await waitFor(async () => expect(await has(keys[0])).toBe(true), { timeout: 300_000, interval: 20 });
  expect(await has(keys.at(-1))).toBe(false);
  process.kill(leader.status?.etcd.pid ?? Number.NaN, 'SIGKILL');
  const { code, stdout, stderr } = await ended;
  expectLabelled(code, stderr).toBe(0);
  const restored = await readAll('/many/');
  const transactions = new Set(restored.map(({ mod_revision }) => mod_revision)).size;
  expect([restored.length, JSON.parse(stdout).output.put]).toMatchObject([30_000, { written: 30_000, transactions }]);
});
