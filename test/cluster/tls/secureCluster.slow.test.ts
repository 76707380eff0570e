/** A cluster that is created with TLS: connections, users, operations, and the search for leaked secrets. */

import { X509Certificate } from 'node:crypto';
import { cpSync, readFileSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { clientPort, peerPort } from '#model/dns/addresses.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { tokenHeader } from '../../../infra/local/page/guard.ts';
import { startPage } from '../../../infra/local/page/server.ts';
import { sourceOfLocalAws } from '../../../infra/local/page/sourceOfLocalAws.ts';
import { openClientHost } from '../../applications/clientHost.ts';
import { etcdctl } from '../../applications/etcdctl.ts';
import { recipeOf } from '../../applications/recipes.ts';
import { newFolder } from '../../folders.ts';
import { testInAll } from '../../inAll.ts';
import { testIf } from '../../jest/lifecycle.ts';
import type { KeyAndCertificate } from '../../tasks/certificates/testAuthority.ts';
import { ownAuthority, versionAt } from '../support/authority.ts';
import { clientIdentity } from '../support/clientIdentity.ts';
import { createdCluster, succeeds, type TestCluster, within } from '../support/cluster.ts';
import { etcdctlAs } from '../support/etcdctl.ts';
import { whyNoDiscovery } from '../support/etcdDiscovery.ts';
import { runRotation, upgrade } from '../support/executions.ts';
import { settled } from '../support/group.ts';
import { agentIdentity } from '../support/instanceFiles.ts';
import { fromElsewhere, intruders } from '../support/intruders.ts';
import { homeSecrets, keyFiles, leaks } from '../support/leftBehind.ts';
import { keySecret, textSecret } from '../support/secrets.ts';
import { ask } from '../support/tlsMembers.ts';
import { expectUpgraded, startedSince, startsOf } from '../support/upgrade.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd: '3.5.31', settings: { tls: true } });
});
afterAll(() => cluster?.close());

const identityOf = (instanceId: string) => agentIdentity(cluster, instanceId);

/** Returns the answer of a port to plain HTTP; empty if it closes the connection. */
function plainAnswer(address: string, port: number): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect({ host: address, port }, () => socket.write('GET /version HTTP/1.0\r\n\r\n'));
    let answer = '';
    socket.on('data', (data) => (answer += data.toString('latin1')));
    socket.once('error', () => resolve(answer));
    socket.once('close', () => resolve(answer));
  });
}

test('every member accepts only certificates of the cluster, on both ports', async () => {
  const members = await cluster.members();
  const agent = identityOf(members[0]?.instanceId ?? '');
  const own = await ownAuthority(cluster);
  const [strangers, copied] = [await intruders(own), await fromElsewhere(own)];
  const answers = (address: string, port: number, shown: KeyAndCertificate | null) =>
    ask(`https://${address}:${port}/version`, { shown, ca: own.certificate }).then(
      () => true,
      () => false,
    );
  for (const { address, status } of members) {
    expect(status?.health).toEqual({ verdict: 'healthy' });
    expect(JSON.parse((await versionAt(address, agent)).body)).toMatchObject({ etcdserver: '3.5.31' });
    for (const port of [clientPort, peerPort]) {
      for (const { who, shown } of strangers)
        expect([who, port, await answers(address, port, shown)]).toEqual([who, port, false]);
      expect(await plainAnswer(address, port)).not.toContain('etcdserver');
    }
    // Certificates of the cluster that are not valid for this port.
    expect(await answers(address, peerPort, copied.shown)).toBe(false);
    expect(await answers(address, peerPort, agent)).toBe(false);
  }
});

/** Private keys of instances and clients, for the search at the end. */
const keys = new Map<string, string>();
/** Copy of the logs of the instance that is replaced. */
const replaced = newFolder();

function noteKeys(): void {
  for (const file of keyFiles(cluster.folder)) {
    keys.set(file, readFileSync(file, 'utf8'));
    expect([file, statSync(file).mode & 0o777]).toEqual([file, 0o600]);
  }
}

test('members accept a client certificate that an operator has requested', async () => {
  const app = await clientIdentity(cluster, 'app1', 2);
  keys.set('the client app1', app.key);
  const { subject, validTo } = new X509Certificate(app.certificate);
  expect(subject).toBe('CN=app1');
  expect(Math.round((Date.parse(validTo) - Date.now()) / 86_400_000)).toBe(2);
  const [member] = await cluster.members();
  expect((await versionAt(member?.address ?? '', app)).status).toBe(200);
  await expect(clientIdentity(cluster, 'etcd-appliance-peer')).rejects.toThrow('reserved for the certificates');
});

const testWithDiscovery = testIf((await whyNoDiscovery()) === null);

testWithDiscovery('the commands of the manual connect a client to all members', async () => {
  const host = openClientHost(cluster);
  host.install(await etcdctl.install(), 'etcdctl');
  const recipe = recipeOf('Connect an application');
  const output = await host.run(recipe.blockWith('--name shop\n') + recipe.blockWith('etcdctl put'));
  expect(output.match(/endpoint-\d\S+ is healthy/g)).toHaveLength(3);
  expect(output).toMatch(/^OK$/m);
  // client-certificate also prints a command.
  const [printed = 'false'] = /^ *etcdctl .*$/m.exec(output) ?? [];
  expect(await host.run(printed)).toContain('is healthy');
});

test('RotateInstances replaces an instance over TLS', async () => {
  const [first] = await cluster.members();
  noteKeys();
  cpSync(join(cluster.folder, 'instances', first?.instanceId ?? '', 'var/log'), replaced, { recursive: true });
  await succeeds(runRotation(cluster, { reason: 'TLS', instances: [first?.instanceId] }));
});

test('etcd identifies users by their certificate and limits them to their role, and the agents keep working', async () => {
  const [{ address = '' } = {}] = await settled(cluster, 3);
  const [operator, app] = [await clientIdentity(cluster, 'root'), await clientIdentity(cluster, 'app1')];
  keys.set('the operator root', operator.key).set('app1 as a user', app.key);
  const root = await etcdctlAs(address, operator);
  for (const name of ['root', 'etcd-appliance-agent', 'app1']) await root('user', 'add', name, '--no-password');
  await root('role', 'add', 'app1');
  await root('role', 'grant-permission', 'app1', '--prefix=true', 'readwrite', '/app1/');
  for (const [user, role] of [
    ['root', 'root'],
    ['etcd-appliance-agent', 'root'],
    ['app1', 'app1'],
  ] as const)
    await root('user', 'grant-role', user, role);
  const starts = await startsOf(cluster);
  await root('auth', 'enable');
  await within(
    600_000,
    'the restarts that end old watches',
    async () => !(await startedSince(cluster, starts)).includes(0),
  );
  await settled(cluster, 3);

  const app1 = await etcdctlAs(address, app);
  expect(await app1('put', '/app1/color', 'green')).toBe('OK\n');
  expect(await app1('get', '/app1/color', '--print-value-only')).toBe('green\n');
  for (const refused of [
    ['put', '/app2/color', 'red'],
    ['get', '/app2/color'],
    ['get', '', '--prefix'],
    ['user', 'add', 'x', '--no-password'],
  ])
    await expect(app1(...refused)).rejects.toThrow('permission denied');
  await root('put', '/app2/color', 'blue');
  // A status is up to half a second old.
  for (let look = 0; look < 5; look++) {
    await setTimeout(500);
    for (const { status } of await cluster.members()) {
      expect(status?.health).toEqual({ verdict: 'healthy' });
      expect(status?.member?.members).toHaveLength(3);
    }
  }
});

testInAll('RollingUpgrade works over TLS with authentication enabled', async () => {
  await succeeds(upgrade(cluster, { to: latestPatch('3.5') }));
  await expectUpgraded(cluster, latestPatch('3.5'), 3);
  const [{ address = '' } = {}] = await settled(cluster, 3);
  for (const { instanceId } of await cluster.members())
    expect((await versionAt(address, identityOf(instanceId))).status).toBe(200);
  const root = await etcdctlAs(address, await clientIdentity(cluster, 'root'));
  expect(await root('auth', 'status')).toContain('Authentication Status: true');
  expect(await root('get', '/app1/color', '--print-value-only')).toBe('green\n');
});

testInAll('RotateInstances works with authentication enabled', async () => {
  const [first] = await cluster.members();
  await succeeds(runRotation(cluster, { reason: 'users', instances: [first?.instanceId] }));
  await expectUpgraded(cluster, latestPatch('3.5'), 3);
});

test('no private key, credential or token is in any file, log or record', async () => {
  const { localAws } = cluster;
  const source = sourceOfLocalAws(localAws);
  const page = await startPage({ host: '127.0.0.1', port: 0, source, log: localAws.context.log });
  const token = page.urlWithToken.split('#token=')[1] ?? '';
  const headers = { [tokenHeader]: token, 'content-type': 'application/json' };
  const started = await fetch(`${page.url}api/executions`, { method: 'POST', headers, body: '{"input":"x"}' });
  expect(started.status).toBe(400);
  await page.close();
  noteKeys();
  const made = [...keys].map(([what, pem]) => keySecret(what, pem));
  // Three of each of four instances, and those of clients.
  expect(made.length).toBeGreaterThanOrEqual(15);
  const secrets = [...made, ...homeSecrets(cluster), textSecret('the token of the page', token)];
  expect(secrets.length).toBeGreaterThan(30);
  expect(await leaks(cluster, secrets, [replaced])).toEqual([]);
  expect(statSync(cluster.folder).mode & 0o777).toBe(0o700);
});
