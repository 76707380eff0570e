/** `top` and `history` while Kubernetes writes, one client floods a prefix, and another deletes a range. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { clientUrl } from '#model/dns/addresses.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { grpcMessage } from '../../agent/clients/etcd/grpc.ts';
import { resolveEtcdctl } from '../../infra/local/etcd/resolve.ts';
import { clientIdentity } from '../cluster/support/clientIdentity.ts';
import { createdCluster, eventually, succeeds } from '../cluster/support/cluster.ts';
import { etcdctlAs } from '../cluster/support/etcdctl.ts';
import { whyNoDiscovery } from '../cluster/support/etcdDiscovery.ts';
import { recovered, testRestore } from '../cluster/support/executions.ts';
import { settled } from '../cluster/support/group.ts';
import { encoded } from '../infra/cli/archive/namedEtcd.ts';
import { onTestFinished } from '../jest/lifecycle.ts';
import { ownAddress } from '../loopback.ts';
import { installApiServer, prepareApiServers } from './apiServer.ts';
import { openClientHost } from './clientHost.ts';
import { recipeOf, usersOf } from './recipes.ts';

const [configMaps, stored] = ['/api/v1/namespaces/default/configmaps', '/registry/configmaps/default/'];
const output = join(import.meta.dirname, '../../test-output/audit');

/** Of `etcdctl watch --write-out=json`. A put has no type. */
interface WatchEvent {
  readonly type?: number;
  readonly kv: { readonly key: string; readonly value?: string };
}

function putsIn(log: string, keys: RegExp) {
  const events = log
    .split('\n')
    .slice(0, -1)
    .flatMap((line) => (JSON.parse(line).Events ?? []) as WatchEvent[]);
  const puts = events.filter(({ type, kv }) => !type && keys.test(atob(kv.key)));
  return {
    writes: puts.length,
    bytes: puts.reduce((sum, { kv }) => sum + atob(kv.key).length + atob(kv.value ?? '').length, 0),
  };
}

test('top names who floods, history names who deleted, and its command brings the keys back', async () => {
  const why = await whyNoDiscovery();
  if (why !== null) throw new Error(`Kubernetes cannot use the local DNS: ${why}`);
  await installApiServer();
  const users = { ...usersOf('Kubernetes'), importer: { readWrite: ['/jobs/'] }, cleaner: { root: true } };
  const cluster = await createdCluster({
    members: 3,
    etcd: latestPatch('3.5'),
    settings: { tls: true, auth: true, users },
  });
  onTestFinished(() => cluster.close());
  const address = (await cluster.members())[0]?.address ?? '';
  const [url, importer] = [clientUrl(address, true), await clientIdentity(cluster, 'importer')];
  const cleaner = await etcdctlAs(address, await clientIdentity(cluster, 'cleaner'));
  await eventually('auth is on', async () => (await cleaner('auth', 'status')).includes('Status: true'));
  await eventually('the archive has a backup', () => succeeds(testRestore(cluster, {})));

  const [host, recipe] = [openClientHost(cluster), recipeOf('Kubernetes')];
  onTestFinished(() => host.close());
  const from = new Date().toISOString();
  const command = (line: string) =>
    host.run(`npx etcd-appliance ${line} --stack etcd-etcd 2>errors || { cat errors; false; }`);
  const jsonOf = async (line: string) => JSON.parse(await command(`${line} --json`));
  await host.run(recipe.blockWith('client-certificate'));
  const etcdctl = host.install(await resolveEtcdctl());
  host.start(
    'recorder',
    `exec '${etcdctl}' --endpoints=${url} --cacert=ca.crt --cert=kube.crt --key=kube.key watch --prefix '' --rev=1 -w json`,
  );
  const server = await (await prepareApiServers(host, recipe.blockWith('kube-apiserver')))(ownAddress(1));
  await eventually('the namespace exists', async () => text(await server.call('/api/v1/namespaces/default')));

  const create = (name: string) => server.call(configMaps, { metadata: { name }, data: { name } }).then(text);
  const send = (method: string, message: Buffer) =>
    grpcMessage({
      url,
      tls: importer,
      method: `/etcdserverpb.KV/${method}`,
      message,
      timeoutMs: 30_000,
      newConnection: false,
    });
  for (let round = 0; round < 30; round++) {
    const flood = Array.from({ length: 50 }, (_, at) =>
      send('Put', encoded(`/jobs/queue/${round}-${at}`, 'x'.repeat(2_000))),
    );
    await Promise.all([...flood, create(`map-${round}`), sleep(200)]);
  }
  // Both are in the log, and change nothing.
  await expect(create('map-0')).rejects.toThrow('409');
  await expect(send('DeleteRange', encoded('/registry/', '/registry0'))).rejects.toThrow('permission denied');
  // A restore to a time would lack this one.
  await create('last');
  const before = await cleaner('get', '--prefix', stored);
  expect(await cleaner('del', '--prefix', stored)).toBe('31\n');

  const history = await eventually('the deletion is archived', async () => {
    const shown = await command(`history ${stored}map-0 --failed --from ${from}`);
    return shown.includes('cleaner') && shown;
  });
  expect(history).toMatch(
    /kube +create .*\n.* kube +failed put .*\n.* importer +failed delete .*\n.* cleaner +delete /,
  );
  // Ends the writes of Kubernetes, so that the recorder and the archive have the same ones.
  await server.stop();
  await send('Put', encoded('/jobs/queue/end'));
  await eventually('the recorder has all', async () => putsIn(host.log('recorder'), /queue\/end$/).writes > 0);
  const [flooded, ofKubernetes] = [/^\/jobs\//, /^\/registry\/|^compact_rev_key$/].map((keys) =>
    putsIn(host.log('recorder'), keys),
  );
  const top = await eventually('all is archived', async () => {
    const report = await jsonOf('top');
    return report.clients[0].writes >= 1_501 && report;
  });
  expect(top.prefixes[0]).toMatchObject({ prefix: '/jobs/queue/', ...flooded, clients: [{ client: 'importer' }] });
  expect(top.clients.slice(0, 3)).toMatchObject([
    { client: 'importer', ...flooded, failed: 1 },
    { client: 'kube', ...ofKubernetes },
    { client: 'cleaner', deletions: 31 },
  ]);
  expect(top.total.attempted).toBe(0);

  await host.run(/undo the whole deletion: (.*)/.exec(history)?.[1] ?? 'false');
  expect(await cleaner('get', '--prefix', stored)).toBe(before);

  await command('backup');
  expect((await jsonOf('top --size')).prefixes[0]).toMatchObject({
    prefix: '/jobs/queue/',
    keys: 1_501,
    bytes: flooded?.bytes,
  });
  mkdirSync(output, { recursive: true });
  writeFileSync(
    join(output, 'terminal.txt'),
    history + (await command(`top --size --from ${from} --html '${output}/top.html'`)),
  );

  // The replay continues with the raised revisions of the new cluster.
  await recovered(cluster, { to: from, confirm: 'etcd' });
  await settled(cluster, 3);
  await eventually('the new archive has a backup', () => succeeds(testRestore(cluster, {})));
  const root = await etcdctlAs((await cluster.members())[0]?.address ?? '', await clientIdentity(cluster, 'root'));
  const { revision } = JSON.parse(await root('put', '/jobs/queue/end', 'again', '--write-out=json')).header;
  const { changes, notes } = await eventually('the write is archived', async () => {
    const found = await jsonOf(`history /jobs/queue/end --from ${from}`);
    return found.changes.length > 1 && found;
  });
  expect(changes).toMatchObject([
    { kind: 'create', client: 'importer' },
    { kind: 'create', client: 'root', revision },
  ]);
  expect(notes).toContainEqual(expect.objectContaining({ kind: 'restored' }));
});
