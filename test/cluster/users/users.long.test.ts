/** Users as code in a deployed cluster: auth is enabled under load, and a restore brings back older users. */
import { setTimeout as sleep } from 'node:timers/promises';
import { GetSecretValueCommand, PutSecretValueCommand, SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { clientUrl } from '#model/dns/addresses.ts';
import { createEtcdAuth } from '../../../agent/clients/etcd/etcdAuth.ts';
import { callEtcd } from '../../../agent/clients/etcd/etcdCall.ts';
import type { TlsIdentity } from '../../../agent/clients/http.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { archived, etcd as version } from '../support/archive.ts';
import { clientIdentity } from '../support/clientIdentity.ts';
import { createdCluster, prepareTestCluster, sdkOptions, type TestCluster, within } from '../support/cluster.ts';
import { keepEndpoints, problemsNow, startCommand } from '../support/commands.ts';
import { etcdctlAs } from '../support/etcdctl.ts';
import { recovered } from '../support/executions.ts';
import { settled } from '../support/group.ts';
import { leaks } from '../support/leftBehind.ts';
import { itemOf } from '../support/record.ts';
import { textSecret } from '../support/secrets.ts';
import { ask } from '../support/tlsMembers.ts';
import { awaitCleanStatus } from './access.ts';

const options = { members: 3, etcd: version, tls: true } as const;
/** `app1` is this process. */
const users = {
  app1: { root: true },
  shop: { readWrite: ['/shop/'] },
  patroni: { readWrite: ['/service/'], gateway: true },
};
const SecretId = 'etcd-etcd/users/patroni/password';
const key = (text: string) => Buffer.from(text).toString('base64');

let cluster: TestCluster;
let secrets: SecretsManagerClient;
let shop: TlsIdentity;
let patroni: TlsIdentity;
let addresses: readonly string[];
let firstPassword: string;
/** A time at which auth was off, and the user `former` existed. */
let beforeAuth: string;

beforeAll(async () => {
  cluster = await createdCluster({ ...options, settings: { auth: false, users: { ...users, former: {} } } });
  keepEndpoints(cluster);
  secrets = new SecretsManagerClient(sdkOptions(cluster.localAws));
  addresses = (await settled(cluster, 3, 300_000)).map(({ address }) => address);
});
afterAll(() => cluster?.close());

const auth = () => createEtcdAuth({ address: addresses[0] ?? '', version });
const userNames = async () => (await auth().readUsers({})).users.join();

async function deploy(settings: Readonly<Record<string, unknown>>): Promise<void> {
  await deployCluster(cluster.localAws, await prepareTestCluster({ ...options, settings }));
}

/** Returns `ok`, or etcd's error. */
async function putAsShop(address: string, name: string): Promise<string> {
  const call = { address, version, path: '/kv/put', body: { key: key(name) }, timeoutMs: 30_000 };
  return JSON.parse((await callEtcd({ ...call, credentials: { identity: shop } })).body).message ?? 'ok';
}

/** A client of the JSON gateway that logs in after one of these errors, as Patroni does (patroni/dcs/etcd3.py). */
function gatewayClient(password: string): (address: string, name: string) => Promise<string> {
  let headers = {};
  const post = async (address: string, path: string, body: object, sent = {}) => {
    const client = { shown: patroni, ca: patroni.authorities };
    return JSON.parse(
      (await ask(`${clientUrl(address, true)}/v3${path}`, client, 'POST', JSON.stringify(body), sent)).body,
    );
  };
  return async (address, name) => {
    const put = async () => (await post(address, '/kv/put', { key: key(name) }, headers)).message ?? 'ok';
    const answer = await put();
    if (!/user name is empty|permission denied|invalid auth token/.test(answer)) return answer;
    const { token, message } = await post(address, '/auth/authenticate', { name: 'patroni', password });
    headers = { authorization: token };
    return message ?? put();
  };
}

/** Writes without retries, to each member in turn. Returns a function that stops it, and returns all answers. */
function keepWriting(put: (address: string) => Promise<string>, pauseMs: number): () => Promise<readonly string[]> {
  let writing = true;
  const answers: string[] = [];
  const ended = (async () => {
    for (; writing && !cluster.closing.aborted; await sleep(pauseMs))
      answers.push(await put(addresses[answers.length % addresses.length] ?? '').catch(String));
    return answers;
  })();
  return () => {
    writing = false;
    return ended;
  };
}

test('the agents create the declared users, and leave auth off', async () => {
  const expected = 'app1,etcd-appliance-agent,former,patroni,shop';
  await within(60_000, 'the users', async () => (await userNames()) === expected);
  expect((await auth().status()).enabled).toBe(false);
  const secret = JSON.parse((await secrets.send(new GetSecretValueCommand({ SecretId }))).SecretString ?? '');
  expect(secret).toEqual({ username: 'patroni', password: expect.stringMatching(/^[A-Za-z0-9]{32}$/) });
  firstPassword = secret.password;
  [shop, patroni] = [await clientIdentity(cluster, 'shop'), await clientIdentity(cluster, 'patroni')];
  beforeAuth = await archived(cluster);
});

test('auth waits for a certificate without a user, and is then enabled without a failed write', async () => {
  await clientIdentity(cluster, 'billing');
  const putAsPatroni = gatewayClient(firstPassword);
  const writers = [
    keepWriting((address) => putAsShop(address, '/shop/a'), 50),
    keepWriting((address) => putAsPatroni(address, '/service/a'), 500),
  ];
  await deploy({ users, auth: true });
  await within(60_000, 'the report', async () =>
    (await cluster.members()).some(({ status }) => status?.problems.some(({ heading }) => heading === 'auth-waits')),
  );
  expect(await problemsNow(cluster)).toContainEqual({
    text: expect.stringContaining('have no user: billing.'),
    code: 'auth-waits',
    heading: 'auth-waits',
    ways: [expect.objectContaining({ command: expect.stringContaining('--dismiss') })],
  });
  expect((await auth().status()).enabled).toBe(false);

  const dismissal = ['infra/cli/main.ts', 'client-certificate', '--data', cluster.folder, '--dismiss', 'billing'];
  expect(await startCommand(process.execPath, dismissal).ended).toMatchObject({ code: 0 });
  await within(60_000, 'auth', async () => (await auth().status()).enabled);
  const enabledAt = new Date().toISOString();
  await within(60_000, 'the archive', async () => ((await itemOf(cluster, 'archive'))?.at ?? '') > enabledAt);
  for (const stop of writers) expect(new Set(await stop())).toEqual(new Set(['ok']));
  await awaitCleanStatus(cluster);
  const members = await settled(cluster, 3, 60_000);
  expect(members.map(({ status }) => [status?.etcd.starts, status?.problems])).toEqual(Array(3).fill([2, []]));

  const [address = ''] = addresses;
  await expect((await etcdctlAs(address, shop))('put', '/service/a', '1')).rejects.toThrow('permission denied');
  expect(await putAsPatroni(address, '/shop/a')).toContain('permission denied');
  expect(await userNames()).not.toContain('former');
});

test('after auth is disabled by hand, a removed client is locked out again, and no client stays root', async () => {
  const [address = ''] = addresses;
  const asFormer = await etcdctlAs(address, await clientIdentity(cluster, 'former'));
  const asShop = createEtcdAuth({ address, version, credentials: { identity: shop } });
  await auth().switchTo(false);
  const offAtMs = performance.now();
  await asShop.change({ verb: 'grantRole', user: 'shop', role: 'root' }, new Map());
  await asShop.change({ verb: 'setPassword', user: 'root' }, new Map([['root', 'of-shop']]));
  await within(60_000, 'auth', async () => (await auth().status()).enabled);
  console.log(`auth was on again after ${Math.round(performance.now() - offAtMs)} ms`);
  await awaitCleanStatus(cluster);
  await expect(asFormer('put', '/shop/a', '1')).rejects.toThrow('permission denied');
  expect(await putAsShop(address, '/service/a')).toContain('permission denied');
  expect(await auth().accepts('root', 'of-shop')).toBe(false);
});

test('after a restore to a time before that, auth, users and passwords are as declared again', async () => {
  const password = 'theSecondPasswordOfPatroni';
  await secrets.send(new PutSecretValueCommand({ SecretId, SecretString: JSON.stringify({ password }) }));
  await recovered(cluster, { to: beforeAuth, confirm: 'etcd' });
  addresses = (await settled(cluster, 3, 300_000)).map(({ address }) => address);
  await within(120_000, 'auth', async () => (await auth().status()).enabled);
  const [address = ''] = addresses;
  expect(await userNames()).toBe('app1,etcd-appliance-agent,patroni,root,shop');
  expect([await putAsShop(address, '/shop/a'), await gatewayClient(password)(address, '/service/a')]).toEqual([
    'ok',
    'ok',
  ]);
  expect(await gatewayClient(firstPassword)(address, '/service/a')).toContain('authentication failed');

  const passwords = [textSecret('the first password', firstPassword), textSecret('the second password', password)];
  expect(await leaks(cluster, passwords, [])).toEqual(['the second password in table secrets']);
});
