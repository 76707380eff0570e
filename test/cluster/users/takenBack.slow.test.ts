/**
 * A client of a sole member has only what it was given, and loses it. Each test has its own cluster, because a second
 * restart would wait for minutes.
 */
import { X509Certificate } from 'node:crypto';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { etcd } from '../support/archive.ts';
import { clientIdentity } from '../support/clientIdentity.ts';
import { createdCluster, eventually, prepareTestCluster, type TestCluster } from '../support/cluster.ts';
import { keepEndpoints, startCli } from '../support/commands.ts';
import { clearLock } from '../support/record.ts';
import { startedSince, startsOf } from '../support/upgrade.ts';
import { asAdmin, awaitCleanStatus, expectWatchesEnded, holdLock, isServed, watchEverywhere } from './access.ts';

const options = { members: 1, etcd, tls: true } as const;
const staying = { app1: { root: true }, team: { read: ['/public/'] } };
const key = '/public/a';

let cluster: TestCluster;
beforeEach(async () => {
  cluster = await createdCluster({ ...options, settings: { users: { ...staying, reader: { read: ['/public/'] } } } });
  keepEndpoints(cluster);
  await awaitCleanStatus(cluster);
});
afterEach(() => cluster?.close());

test('declared users are enforced without the setting auth, and the watch of a removed one ends with one restart', async () => {
  const reader = await clientIdentity(cluster, 'reader');
  const requests = [
    ['get', key],
    ['get', '/private/a'],
    ['del', key],
  ];
  const served = await Promise.all(requests.map((request) => isServed(cluster, reader, ...request)));
  expect([served.flat(), await startedSince(cluster, new Map())]).toEqual([[true, false, false], [1]]);

  const ended = await watchEverywhere(cluster, reader, key);
  const kept = await watchEverywhere(cluster, await clientIdentity(cluster, 'team'), key);
  const starts = await startsOf(cluster);
  await deployCluster(cluster.localAws, await prepareTestCluster({ ...options, settings: { users: staying } }));
  await expectWatchesEnded(cluster, key, { ended, kept });
  expect(await startedSince(cluster, starts)).toEqual([1]);
});

test('the open watch of a user that etcdctl deletes ends, with one restart', async () => {
  const starts = await startsOf(cluster);
  await asAdmin(cluster, 'user', 'add', 'tenant', '--no-password');
  await asAdmin(cluster, 'user', 'grant-role', 'tenant', 'root');
  const ended = await watchEverywhere(cluster, await clientIdentity(cluster, 'tenant'), key);
  const kept = await watchEverywhere(cluster, await clientIdentity(cluster, 'team'), key);
  await asAdmin(cluster, 'user', 'delete', 'tenant');
  await eventually('the restart', async () => (await startedSince(cluster, starts)).includes(1));
  await expectWatchesEnded(cluster, key, { ended, kept });
  expect(await startedSince(cluster, starts)).toEqual([1]);
});

test('a revoked key loses its open watch and gets no connection, while its team keeps working', async () => {
  const [lost, other] = [await clientIdentity(cluster, 'team'), await clientIdentity(cluster, 'team')];
  const ended = await watchEverywhere(cluster, lost, '/public/b');
  const kept = await watchEverywhere(cluster, other, '/public/b');
  const { serialNumber } = new X509Certificate(lost.certificate);
  const starts = await startsOf(cluster);
  await holdLock(cluster);
  const { code, text } = await startCli(cluster, 'client-certificate', '--revoke', serialNumber, '--yes').ended;
  expect([code, text]).toEqual([0, expect.stringContaining(serialNumber.toLowerCase())]);
  expect(await isServed(cluster, lost, 'get', '/public/b')).toEqual([false]);
  expect(await startedSince(cluster, starts)).toEqual([0]);
  await clearLock(cluster);
  await expectWatchesEnded(cluster, '/public/b', { ended, kept });
  const served = await Promise.all([lost, other].map((one) => isServed(cluster, one, 'lease', 'grant', '5')));
  expect(served.flat()).toEqual([false, true]);
});
