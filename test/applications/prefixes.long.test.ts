/** What a prefix gives a client and what it leaves open: the recipe for Traefik, and the limits in docs/users.md. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { clientIdentity } from '../cluster/support/clientIdentity.ts';
import { createdCluster, eventually, type TestCluster } from '../cluster/support/cluster.ts';
import { etcdctlAs } from '../cluster/support/etcdctl.ts';
import { whyNoDiscovery } from '../cluster/support/etcdDiscovery.ts';
import { installFromCondaForge } from '../condaForge.ts';
import { onTestFinished } from '../jest/lifecycle.ts';
import { ownAddress } from '../loopback.ts';
import { openClientHost } from './clientHost.ts';
import { recipeOf, usersOf } from './recipes.ts';

let cluster: TestCluster;
let traefik: string;

beforeAll(async () => {
  const why = await whyNoDiscovery();
  if (why !== null) throw new Error(`Traefik cannot use the local DNS: ${why}`);
  traefik = await installFromCondaForge('traefik', '3.7.1');
  const users = {
    ...usersOf('Traefik'),
    slash: { read: ['traefik/', '/traefik'] },
    shop: { readWrite: ['/shop/'] },
    blog: { readWrite: ['/blog/'] },
  };
  cluster = await createdCluster({ members: 1, etcd: latestPatch('3.6'), settings: { tls: true, auth: true, users } });
  const root = await etcdctlOf('root');
  await eventually('auth is on', async () => (await root('auth', 'status')).includes('Status: true'));
});
afterAll(() => cluster?.close());

async function etcdctlOf(name: string) {
  const [member] = await cluster.members();
  return etcdctlAs(member?.address ?? '', await clientIdentity(cluster, name));
}

/** Follows the recipe with the certificate of this user. */
async function startTraefik(user: string, address: string) {
  const [host, recipe] = [openClientHost(cluster), recipeOf('Traefik')];
  onTestFinished(host.close);
  await host.run(recipe.blockWith('client-certificate').replace('--name traefik', `--name ${user}`));
  const local = `entryPoints: { web: { address: '${address}' } }\nglobal: { checkNewVersion: false }\n`;
  writeFileSync(
    join(host.folder, 'traefik.yml'),
    recipe.blockWith('providers:').replaceAll(' traefik.', ` ${user}.`) + local,
  );
  host.start('traefik', `exec '${host.install(traefik, 'traefik')}' --configFile=traefik.yml`);
  return host;
}

test('Traefik reads its routes with the prefix of the recipe, and follows their changes', async () => {
  const backend = createServer((_, response) => response.end('routed')).listen(0, '127.0.0.1');
  await once(backend, 'listening');
  onTestFinished(() => void backend.close().closeAllConnections());
  const root = await etcdctlOf('root');
  const url = `http://127.0.0.1:${(backend.address() as AddressInfo).port}`;
  await root('put', 'traefik/http/services/shop/loadBalancer/servers/0/url', url);
  await root('put', 'traefik/http/routers/shop/service', 'shop');
  const address = `${ownAddress(5)}:8000`;
  await root('put', 'traefik/http/routers/shop/rule', 'Path(`/first`)');
  await startTraefik('traefik', address);
  const isRouted = async (path: string) => (await (await fetch(`http://${address}${path}`)).text()) === 'routed';
  await eventually('the first route', () => isRouted('/first'));
  await root('put', 'traefik/http/routers/shop/rule', 'Path(`/second`)');
  await eventually('the changed route', () => isRouted('/second'));
});

test('a slash at either end of the prefix locks Traefik out, as its own log shows', async () => {
  const host = await startTraefik('slash', `${ownAddress(6)}:8000`);
  await eventually('the refusal', async () => host.log('traefik').includes('permission denied'));
});

test('a user can grant leases, and revoke those of others unless they have a key outside its prefixes', async () => {
  const [shop, blog] = [await etcdctlOf('shop'), await etcdctlOf('blog')];
  const grant = async () => (await shop('lease', 'grant', '600')).split(' ')[1] ?? '';
  const [empty, used] = [await grant(), await grant()];
  expect(await blog('lease', 'list')).toContain(empty);
  await shop('put', '/shop/lock', 'held', `--lease=${used}`);
  expect(await blog('lease', 'revoke', empty)).toContain('revoked');
  await expect(blog('lease', 'revoke', used)).rejects.toThrow('permission denied');
});

test('a user can read the members, the status and the alarms, but cannot compact or take a snapshot', async () => {
  const blog = await etcdctlOf('blog');
  for (const line of ['member list', 'endpoint status', 'alarm list']) await blog(...line.split(' '));
  for (const line of ['compact 1', `snapshot save ${cluster.folder}/etcd.db`])
    await expect(blog(...line.split(' '))).rejects.toThrow('permission denied');
});
