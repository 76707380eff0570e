/** The hash of a database file, against `HashKV` of the real etcd that writes the file. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { Compacted } from '#model/data/memberData.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { getDatabasePath, iterateBucketValues } from '#storage/bbolt/database.ts';
import { hashOfDatabase } from '#storage/mvcc/hash.ts';
import { requireSuccess } from '../../../../agent/clients/etcd/etcdAnswers.ts';
import { callEtcd } from '../../../../agent/clients/etcd/etcdCall.ts';
import { readHash } from '../../../../agent/clients/etcd/etcdHash.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { currentReleases, started } from '../../../etcdVersions.ts';
import { newFolder } from '../../../folders.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { ownAddress } from '../../../loopback.ts';
import { startEtcd } from '../../etcdServer.ts';

async function running(version: string) {
  const server = await startEtcd(version, ownAddress(1));
  onTestFinished(() => server.stop());
  const member = { address: server.address, version };
  /** Returns the revision. */
  async function call(path: string, body: object): Promise<number> {
    const { header } = requireSuccess(await callEtcd({ ...member, path, body, timeoutMs: 60_000 }), path);
    return Number((header as { revision?: string } | undefined)?.revision);
  }
  const put = (key: string, value: string) => call('/kv/put', { key: btoa(key), value: btoa(value) });
  await eventually('a first write', () => put('first', 'never changed'), 60_000);
  let round = 0;
  /** Writes 100 of 2,000 keys in a transaction, one of them larger than a page, and deletes ten. */
  async function change(): Promise<number> {
    round++;
    const puts = Array.from({ length: 100 }, (_, n) => ({
      key: btoa(`key-${(round * 170 + n) % 2_000}`),
      value: btoa(`${round}.`.repeat(n === 7 ? 9_000 : n)),
    }));
    await call('/kv/txn', { success: puts.map((request_put) => ({ request_put })) });
    const deleted = `key-${100 + ((round * 37) % 99)}`;
    return call('/kv/deleterange', { key: btoa(`${deleted}0`), range_end: btoa(`${deleted}:`) });
  }
  async function changes(count: number): Promise<number> {
    for (let n = 1; n < count; n++) await change();
    return change();
  }
  const compact = (revision: number, physical = true) => call('/kv/compaction', { revision, physical });
  return { member, database: getDatabasePath(server.dataDir), call, put, changes, compact };
}

test.each(started('3.3.27', '3.4.15', ...currentReleases))(
  'the file of a running etcd %s has the hash that etcd computes',
  async (version) => {
    const { member, database, call, put, changes, compact } = await running(version);
    const expectSame = async (revision: number) =>
      expect(await hashOfDatabase(database, revision)).toEqual(await readHash(member, revision, 60_000));
    const early = await changes(30);
    await expectSame(early);
    const deletion = await call('/kv/deleterange', { key: btoa('key-3'), range_end: btoa('key-4') });
    const late = await changes(10);
    await compact(deletion);
    for (const revision of [deletion + 1, late, await put('last', 'not in the file yet')]) await expectSame(revision);
    await expect(hashOfDatabase(database, early)).rejects.toThrow(Compacted);
    const newest = await changes(5);
    await compact(late, false);
    await Promise.all([expectSame(newest), changes(10)]);
  },
);

test('a reader gets each value once, although etcd reuses the pages of the commit at which it began', async () => {
  const { member, database, put, changes, compact } = await running(latestPatch('3.5'));
  const old = await changes(40);
  await hashOfDatabase(database, old);
  const reader = iterateBucketValues(database, 'key');
  const { value: first } = reader.next();
  await compact(old);
  const revision = await changes(40);
  await hashOfDatabase(database, await put('last', 'value'));
  const rest = [...reader].map(({ key, value }) => ({ key, value }));
  const now = [...iterateBucketValues(database, 'key')].map(({ key, value }) => ({ key, value }));
  // The rest of the first page was read before.
  const afterFirstPage = (values: typeof now) =>
    values.filter(({ key }) => key.readBigUInt64BE() > 3n).map(({ key, value }) => `${key.toString('hex')} ${value}`);
  expect(String(first?.value)).toContain('never changed');
  expect(afterFirstPage(rest).join('\n') === afterFirstPage(now).join('\n')).toBe(true);
  expect(await hashOfDatabase(database, revision)).toEqual(await readHash(member, revision, 60_000));
});

test('one changed byte changes the hash: in an old value, in a new one, and in the history', async () => {
  const { database, put, changes, compact } = await running(latestPatch('3.5'));
  await compact(await changes(5));
  await put('account', 'balance=100');
  const revision = await put('account', 'balance=200');
  const { hash } = await hashOfDatabase(database, revision);
  const copy = join(newFolder(), 'db');
  for (const text of ['never changed', 'balance=100', 'balance=200']) {
    writeFileSync(copy, readFileSync(database, 'latin1').replaceAll(text, `X${text.slice(1)}`), 'latin1');
    expect((await hashOfDatabase(copy, revision)).hash).not.toBe(hash);
  }
});
