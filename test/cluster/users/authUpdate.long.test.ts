/** Deploys these sources over clusters whose agents keep no notes about auth. No client that worked is locked out. */
import { setTimeout as sleep } from 'node:timers/promises';
import { GetSecretValueCommand, SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { expect } from '@jest/globals';
import type { UserChange } from '#model/users/userChanges.ts';
import { createEtcdAuth } from '../../../agent/clients/etcd/etcdAuth.ts';
import { callEtcd, type EtcdCredentials } from '../../../agent/clients/etcd/etcdCall.ts';
import { authenticate } from '../../../agent/clients/etcd/etcdUsers.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { agentUser, onPrefix } from '../../agent/duties/users/authModel.ts';
import { onTestFinished, testIf } from '../../jest/lifecycle.ts';
import { etcd as version } from '../support/archive.ts';
import { clientIdentity } from '../support/clientIdentity.ts';
import { createdCluster, eventually, prepareTestCluster, sdkOptions } from '../support/cluster.ts';
import { keepEndpoints, problemsNow, startCli } from '../support/commands.ts';
import { assemblyOf, git, lastOfFormatTwo } from '../support/olderSources.ts';
import { itemOf } from '../support/record.ts';
import { awaitRestartsForList } from '../support/restartsForList.ts';
import { awaitUpdatedAgents, updateToTwoZero } from '../support/updates.ts';

const testInGit = testIf(git('rev-parse', '--verify', '--quiet', lastOfFormatTwo) !== '');
/** `app1` is this process. */
const users = {
  app1: { root: true },
  shop: { readWrite: ['/shop/'] },
  patroni: { readWrite: ['/service/'], gateway: true },
};
/** The user `legacy` with a password, and a role for it. */
const ofOperator: readonly UserChange[] = [
  { verb: 'addRole', role: 'extra' },
  { verb: 'grantPermission', role: 'extra', permission: onPrefix('READWRITE', '/extra/') },
  { verb: 'addUser', user: 'legacy' },
  { verb: 'setPassword', user: 'legacy' },
  { verb: 'grantRole', user: 'legacy', role: 'extra' },
];

/** Returns `ok`, or etcd's error. */
type Client = () => Promise<string>;

async function olderCluster(members: number, settings: object) {
  const options = { members, etcd: version, tls: true };
  const older = (given: object) => assemblyOf(lastOfFormatTwo, { etcdVersion: version, members, ...given });
  const cluster = await createdCluster({ ...options, assembly: older(settings) });
  onTestFinished(cluster.close);
  keepEndpoints(cluster);
  /** Null once the cluster has left the older release. */
  let olderSettings: object | null = settings;
  const [{ address = '' } = {}] = await cluster.members();
  const etcd = createEtcdAuth({ address, version });

  async function put(key: string, credentials: () => Promise<EtcdCredentials>): Promise<string> {
    const call = { address, version, path: '/kv/put', body: { key: btoa(key) }, timeoutMs: 30_000 };
    const { message = 'ok' } = JSON.parse((await callEtcd({ ...call, credentials: await credentials() })).body);
    // etcd's Go client and Patroni repeat this request too.
    return /revision of auth store is old/.test(message) ? put(key, credentials) : message;
  }

  return {
    cluster,
    etcd,
    isOn: async () => (await etcd.status()).enabled,
    async byHand(...changes: readonly UserChange[]): Promise<void> {
      for (const change of changes)
        await etcd.change(change, new Map([['user' in change ? change.user : '', 'by-hand']]));
    },
    async withCertificate(name: string, key: string): Promise<Client> {
      const identity = await clientIdentity(cluster, name);
      return () => put(key, async () => ({ identity }));
    },
    withPassword(user: string, password: string, key: string): Client {
      return () => put(key, async () => ({ token: await authenticate({ address, version }, user, password) }));
    },
    async secretOfPatroni(): Promise<string> {
      const secret = new GetSecretValueCommand({ SecretId: 'etcd-etcd/users/patroni/password' });
      const { SecretString = '' } = await new SecretsManagerClient(sdkOptions(cluster.localAws)).send(secret);
      return JSON.parse(SecretString).password;
    },
    async deployOlder(given: object): Promise<void> {
      olderSettings = given;
      await deployCluster(cluster.localAws, { ...(await prepareTestCluster(options)), assembly: older(given) });
    },
    /** Deploys these sources, and waits until all agents run them. */
    async deploy(given: Record<string, unknown>): Promise<void> {
      if (olderSettings !== null) await updateToTwoZero(cluster, { etcdVersion: version, members, ...olderSettings });
      olderSettings = null;
      const outputs = await deployCluster(cluster.localAws, await prepareTestCluster({ ...options, settings: given }));
      // The older stack has no document for the queries of `status`.
      keepEndpoints({ ...cluster, outputs });
      await awaitUpdatedAgents(cluster);
      await awaitRestartsForList(cluster);
    },
  };
}

/** The members restart to end earlier access, and these clients know only one of them. So they connect again. */
async function answerOf(client: Client): Promise<string> {
  let answer = '';
  await eventually('a connection', async () => {
    answer = await client().catch(String);
    return !/ECONNREFUSED|ECONNRESET|socket hang up/.test(answer);
  });
  return answer;
}

/** Runs `work` while the clients write, and expects that each of their writes succeeds. */
async function whileServed(clients: Readonly<Record<string, Client>>, work: () => Promise<unknown>): Promise<void> {
  const answers = new Set<string>();
  const writeAll = async () => {
    for (const [name, client] of Object.entries(clients)) answers.add(`${name}: ${await answerOf(client)}`);
  };
  let isWorking = true;
  const writing = (async () => {
    for (; isWorking; await sleep(1_000)) await writeAll();
  })();
  await work().finally(() => {
    isWorking = false;
    return writing;
  });
  await writeAll();
  expect([...answers]).toEqual(Object.keys(clients).map((name) => `${name}: ok`));
}

testInGit('auth is on: every right stays, and auth no longer waits for a certificate without a user', async () => {
  const settings = { users, auth: true };
  const old = await olderCluster(3, settings);
  const { cluster } = old;
  await eventually('auth', old.isOn);
  await old.byHand(...ofOperator, { verb: 'grantRole', user: 'shop', role: 'extra' });
  await old.byHand({ verb: 'setPassword', user: 'shop' }, { verb: 'setPassword', user: 'root' });
  const former = await old.withCertificate('former', '/shop/a');
  const lasting = {
    shop: await old.withCertificate('shop', '/shop/a'),
    'shop, by an added role': await old.withCertificate('shop', '/extra/a'),
    patroni: old.withPassword('patroni', await old.secretOfPatroni(), '/service/a'),
    legacy: old.withPassword('legacy', 'by-hand', '/extra/a'),
    root: old.withPassword('root', 'by-hand', '/a'),
  };
  await whileServed({ ...lasting, 'shop, by password': old.withPassword('shop', 'by-hand', '/shop/a') }, async () => {
    await old.deploy(settings);
    await eventually('the note', async () => (await itemOf(cluster, 'auth'))?.hasBeenOn);
    await eventually('a clean status', async () => (await problemsNow(cluster)).length === 0);
  });
  expect((await startCli(cluster, 'status').ended).stdout).toMatch(/Warning: .*the user shop has the role extra/);

  await old.etcd.switchTo(false);
  await eventually('auth', old.isOn);
  await whileServed(lasting, () => eventually('the check', async () => !(await itemOf(cluster, 'auth'))?.distrust));
  expect(await former()).toContain('permission denied');
});

testInGit('auth waits: it goes on waiting, also for a client that has come back after its dismissal', async () => {
  const old = await olderCluster(1, { users });
  const { cluster } = old;
  await old.withCertificate('billing', '/billing/a');
  expect(await startCli(cluster, 'client-certificate', '--dismiss', 'billing').ended).toMatchObject({ code: 0 });
  const clients = {
    billing: await old.withCertificate('billing', '/billing/a'),
    shop: await old.withCertificate('shop', '/shop/a'),
    'shop, by an added role': await old.withCertificate('shop', '/extra/a'),
  };
  const namesBilling = ({ text }: { readonly text: string }) => text.includes('have no user: billing');
  const waits = async () => (await problemsNow(cluster)).some(namesBilling);
  await old.deployOlder({ users, auth: true });
  // `status` reads no agent before 2.0.
  await eventually('the report of the older agent', async () =>
    (await cluster.members()).some(({ status }) => status?.problems.some(namesBilling)),
  );
  await old.byHand(...ofOperator, { verb: 'grantRole', user: 'shop', role: 'extra' });

  await whileServed(clients, async () => {
    await old.deploy({ users, auth: true });
    await eventually('the report', async () => (await itemOf(cluster, 'auth')) && waits());
    expect(await old.isOn()).toBe(false);
    await old.deploy({ users: { ...users, billing: { readWrite: ['/billing/'] } }, auth: true });
    await eventually('the list', async () =>
      (await problemsNow(cluster)).some(({ heading }) => heading === 'users-differ'),
    );
  });
  const logins = [
    old.withPassword('legacy', 'by-hand', '/extra/a'),
    old.withPassword('patroni', await old.secretOfPatroni(), '/service/a'),
  ];
  expect([await old.isOn(), ...(await Promise.all(logins.map((client) => client())))]).toEqual([true, 'ok', 'ok']);

  const list = await startCli(cluster, 'users').ended;
  expect(list).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('the password of the user root is unverified'),
  });
  const [, number = ''] = /--accept (\d+)/.exec(list.stdout) ?? [];
  expect(await startCli(cluster, 'users', '--accept', number).ended).toMatchObject({ code: 0 });
  await whileServed(clients, () => eventually('a clean status', async () => (await problemsNow(cluster)).length === 0));
});

testInGit('auth by hand: nothing changes without the setting, and no right is lost with it', async () => {
  const old = await olderCluster(1, {});
  const { cluster } = old;
  for (const user of ['root', agentUser, 'app1'])
    await old.byHand(
      { verb: 'addUser', user },
      { verb: 'setPassword', user },
      { verb: 'grantRole', user, role: 'root' },
    );
  await old.byHand(...ofOperator);
  await old.etcd.switchTo(true);
  const clients = {
    legacy: await old.withCertificate('legacy', '/extra/a'),
    'legacy, by password': old.withPassword('legacy', 'by-hand', '/extra/a'),
    root: old.withPassword('root', 'by-hand', '/a'),
  };
  const before = await old.etcd.status();
  const isClean = async () => (await problemsNow(cluster)).length === 0;
  await whileServed(clients, async () => {
    await old.deploy({});
    await eventually('a clean status', isClean);
    await eventually('the noted users', async () => (await itemOf(cluster, 'auth'))?.noted);
    expect(await old.etcd.status()).toEqual(before);
    await old.deploy({ auth: true });
    await eventually('the note', async () => (await itemOf(cluster, 'auth'))?.hasBeenOn);
    await eventually('a clean status', isClean);
  });
});
