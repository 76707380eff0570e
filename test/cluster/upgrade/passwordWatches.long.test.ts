/** A restart makes a member forget the tokens of clients with a password, and their watches reconnect after each one. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { GetSecretValueCommand, SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { afterEach, expect, test } from '@jest/globals';
import { clientUrl } from '#model/dns/addresses.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { callEtcd } from '../../../agent/clients/etcd/etcdCall.ts';
import { authenticate } from '../../../agent/clients/etcd/etcdUsers.ts';
import { newest } from '../../etcdVersions.ts';
import { goProgram } from '../../goProgram.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { clientIdentity } from '../support/clientIdentity.ts';
import { createdCluster, eventually, sdkOptions, succeeds, type TestCluster } from '../support/cluster.ts';
import { kill, startCommand } from '../support/commands.ts';
import { etcdctlFlags } from '../support/etcdctl.ts';
import { upgrade } from '../support/executions.ts';
import { settled } from '../support/group.ts';
import { addressesOf, startTraffic } from '../support/traffic.ts';
import { createdWith, expectUpgraded } from '../support/upgrade.ts';

let cluster: TestCluster;
afterEach(() => cluster?.close());

const prefix = '/shop/';

/** Writes by gRPC. */
async function put(address: string, version: string, key: string, value: string, timeoutMs = 30_000): Promise<void> {
  const body = { key: btoa(key), value: btoa(value) };
  const answer = await callEtcd({ address, version, path: '/kv/put', body, timeoutMs });
  if (answer.status !== 200) throw new Error(answer.body);
}

/** Returns a function that returns what the watch has delivered so far. */
async function startWatcher(addresses: readonly string[], flags: readonly string[]) {
  const program = await goProgram({ 'main.go': readFileSync(join(import.meta.dirname, 'passwordWatcher.go'), 'utf8') });
  const urls = addresses.map((address) => clientUrl(address, cluster.identity !== null));
  const { child } = startCommand(program, [...flags, `--endpoints=${urls}`, `--prefix=${prefix}`]);
  onTestFinished(() => kill(child));
  let output = '';
  child.stdout?.on('data', (chunk) => {
    output += chunk;
  });
  function read() {
    const lines = output.split('\n').slice(0, -1);
    const all = lines.map((line): { key?: string; revision?: number; ended?: string } => JSON.parse(line));
    return {
      keys: new Set(all.map(({ key }) => key)),
      revisions: all.flatMap(({ revision }) => revision ?? []),
      ends: all.flatMap(({ ended }) => ended ?? []),
    };
  }
  await eventually('the first event', async () => read().revisions.length > 0);
  return read;
}

type Watchers = readonly Awaited<ReturnType<typeof startWatcher>>[];

/**
 * Starts etcd's Go client twice at each member, so that some have to move to a member with the old release. The older
 * ones behave as its releases before the fixes of both issues.
 */
async function startWatchers(flags: readonly string[]) {
  const addresses = await addressesOf(cluster);
  const orders = addresses.map((first) => [...new Set([first, ...addresses])]);
  const start = (...more: readonly string[]) =>
    Promise.all(orders.map((order) => startWatcher(order, [...flags, ...more])));
  return { current: await start(), older: await start('--keeps-token') };
}

const listEnds = (watchers: Watchers) => watchers.flatMap((read) => read().ends);

/** Upgrades under writes. Expects that all get each write once and in order, and that no current watch ends. */
async function expectWatchedUpgrade(
  from: string,
  to: string,
  { current, older }: Record<'current' | 'older', Watchers>,
) {
  const traffic = startTraffic({ cluster, etcd: from, prefix, put, everyMs: 100 });
  await succeeds(upgrade(cluster, { to }));
  await expectUpgraded(cluster, to, 3);
  const { acknowledged, failed } = await traffic.stop();
  expect(failed).toEqual([]);
  expect(acknowledged.length).toBeGreaterThan(0);
  for (const read of [...current, ...older]) {
    await eventually('each write at the client', async () => {
      const { keys } = read();
      return acknowledged.every((key) => keys.has(key));
    });
    const { revisions } = read();
    expect(revisions).toEqual([...new Set(revisions)].sort((a, b) => a - b));
  }
  expect(listEnds(current)).toEqual([]);
}

// etcd issue 11954.
test('a watch whose token has expired continues through an upgrade with auth on', async () => {
  const from = latestPatch('3.5');
  const users = { app1: { root: true }, shop: { gateway: true, read: [prefix] } };
  const settings = { auth: true, users, etcdFlags: { 'auth-token-ttl': 2 } };
  cluster = await createdCluster({ members: 3, etcd: from, tls: true, settings });
  const secrets = new SecretsManagerClient(sdkOptions(cluster.localAws));
  const secret = await secrets.send(new GetSecretValueCommand({ SecretId: 'etcd-etcd/users/shop/password' }));
  const { password } = JSON.parse(secret.SecretString ?? '{}');
  const [{ address = '' } = {}] = await settled(cluster, 3);
  await eventually('a login', () => authenticate({ address, version: from }, 'shop', password));
  await put(address, from, `${prefix}first`, 'x');
  const tls = etcdctlFlags(address, await clientIdentity(cluster, 'shop'));
  const watchers = await startWatchers([...tls, '--user=shop', `--password=${password}`]);

  await expectWatchedUpgrade(from, newest, watchers);
  // So the tokens were really invalid, and etcd has reported that instead of leaving a watch silent.
  expect(listEnds(watchers.older)).toContainEqual(expect.stringContaining('invalid auth token'));
});

// etcd pull request 13577.
test('a watch continues when auth is disabled for the hop to 3.5', async () => {
  const from = '3.4.15';
  cluster = await createdWith(from, 3);
  const [{ address = '' } = {}] = await settled(cluster, 3);
  const member = { address, version: from, timeoutMs: 30_000 };
  async function call(path: string, body: object, token?: string) {
    const answer = await callEtcd({ ...member, path, body, ...(token && { credentials: { token } }) });
    expect([path, answer.status]).toEqual([path, 200]);
  }
  await put(address, from, `${prefix}first`, 'x');
  await call('/auth/user/add', { name: 'root', password: 'secret' });
  await call('/auth/role/add', { name: 'root' });
  await call('/auth/user/grant', { user: 'root', role: 'root' });
  await call('/auth/enable', {});
  const watchers = await startWatchers(['--user=root', '--password=secret']);
  await call('/auth/disable', {}, await authenticate(member, 'root', 'secret'));
  await settled(cluster, 3);

  await expectWatchedUpgrade(from, latestPatch('3.5'), watchers);
  // Before 3.4.28, a member rejects a former token although auth is off.
  expect(listEnds(watchers.older)).toContainEqual(expect.stringContaining('permission denied'));
});
