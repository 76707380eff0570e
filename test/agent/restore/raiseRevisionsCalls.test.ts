/** The calls that raise revisions. raiseRevisions.slow.test.ts makes them with real etcd and etcdutl. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import {
  chooseRaisingRelease,
  hasV2Keys,
  passRevisions,
  raiseRevisions,
} from '../../../agent/restore/raiseRevisions.ts';
import { answerRequests } from '../../fakes/http.ts';
import { newFolder } from '../../folders.ts';
import { databaseOf } from '../../simulation/etcd/etcdDatabase.ts';
import { writeIn, writeSnapshot } from '../storage/wal/logRecords.ts';

test('data from 3.2 on is raised by etcdutl 3.5.36, and later data by its own release', () => {
  const releases = ['3.1.20', '3.2.0', '3.5.35', '3.5.99', '3.6.0'].map(chooseRaisingRelease);
  expect(releases).toEqual([null, '3.5.36', '3.5.36', '3.5.99', '3.6.0']);
});

const content = databaseOf({ index: 1, revision: 40, compacted: 0, keys: [] }, 0);

function setUp() {
  const folder = newFolder();
  const [etcdutl, dataDir] = [join(folder, 'etcdutl'), join(folder, 'data')];
  const script = `[ "$2" = status ] || { cat "$3"; echo "$*"; } > ${folder}/restored`;
  writeFileSync(etcdutl, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const database = writeIn(dataDir, 'snap/db', content);
  const member = { name: 'i-1', dataDir, peerUrl: 'http://a', clusterToken: 'new' };
  const raise = (to: number, least: number | null) => raiseRevisions(etcdutl, member, { to, least });
  return { folder, dataDir, database, raise };
}

test.each([
  [100, 40, 60],
  [30, null, 1],
])('etcdutl gets the database and no data directory, for revision %i', async (to, least, bump) => {
  const { folder, dataDir, raise } = setUp();
  await raise(to, least);
  expect(readFileSync(join(folder, 'restored'), 'latin1')).toBe(
    `${content.toString('latin1')}snapshot restore ${dataDir}.snapshot --skip-hash-check ` +
      `--name=i-1 --data-dir=${dataDir} --initial-cluster=i-1=http://a --initial-advertise-peer-urls=http://a ` +
      `--initial-cluster-token=new --bump-revision=${bump} --mark-compacted\n`,
  );
  expect(readdirSync(folder).sort()).toEqual(['etcdutl', 'restored']);
});

test('a database that lacks a write is rejected and stays unchanged', async () => {
  const { database, raise } = setUp();
  await expect(raise(100, 41)).rejects.toThrow('the database ends at revision 40, and the WAL at 41');
  expect(readFileSync(database)).toEqual(content);
});

const v2 = 'PUT http://a:2379/v2/keys/_etcd-appliance/health/revisions value=';
const v3 = (prefix: string, count: number) => [
  ...Array(count).fill(`POST http://a:2379/${prefix}/kv/put {"key":"${btoa('etcd-appliance/health/revisions')}"}`),
  `POST http://a:2379/${prefix}/kv/compaction {"revision":77,"physical":true}`,
];

test.each([
  [{ version: '2.3.8' }, 65, Array(65).fill(v2)],
  [{ version: '3.1.20' }, 2, [v2, v2, ...v3('v3alpha', 3)]],
  [{ version: '3.5.36' }, 2, v3('v3', 3)],
  [{ version: '3.5.36', v2Api: true }, 1, [v2, ...v3('v3', 2)]],
  [{ version: '3.1.20' }, 0, []],
])('%j passes %i revisions in each of its APIs, and then compacts', async (member, count, expected) => {
  const requests = answerRequests(() => [201, '{"header":{"revision":"77"}}']);
  await passRevisions('a', member, count);
  expect(requests).toEqual(expected);
});

test.each([300, 401])('a write with the status %i is an error with the message of etcd', async (status) => {
  answerRequests(() => [status, 'rejected']);
  await expect(passRevisions('a', { version: '3.5.36' }, 1)).rejects.toThrow(`/v3/kv/put: ${status} rejected`);
});

test.each([
  [{}, {}, false],
  [{ nodes: [{ key: '/a' }] }, {}, true],
  [{}, { _hidden: { Path: '/1/_hidden' } }, true],
])('with the listing %j and the snapshot %j, there are v2 keys: %s', async (node, Children, expected) => {
  const dataDir = newFolder();
  writeSnapshot(dataDir, 1, 1, JSON.stringify({ Root: { Children: { 1: { Path: '/1', Children } } } }));
  answerRequests(() => [200, JSON.stringify({ node })]);
  expect(await hasV2Keys('a', dataDir)).toBe(expected);
});
