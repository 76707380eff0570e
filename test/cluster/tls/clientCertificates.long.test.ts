/** `client-certificate` for a running cluster: its files with real clients, and the warnings before their end. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CloudWatchLogsClient, paginateFilterLogEvents } from '@aws-sdk/client-cloudwatch-logs';
import { PutItemCommand } from '@aws-sdk/client-dynamodb';
import { marshall } from '@aws-sdk/util-dynamodb';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { clientUrl } from '#model/dns/addresses.ts';
import { authorityPartition } from '#model/record/authorityRecord.ts';
import { commonNames } from '#model/security/certificates.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { metricsLogName } from '../../../infra/cdk/names.ts';
import { resolveEtcdctl } from '../../../infra/local/etcd/resolve.ts';
import { listed } from '../../../tasks/aws/pages.ts';
import { newFolder } from '../../folders.ts';
import { expectLabelled } from '../../jest/expectations.ts';
import { clientIdentity } from '../support/clientIdentity.ts';
import { createdCluster, sdkOptions, type TestCluster, within } from '../support/cluster.ts';
import { keepEndpoints, problemsNow, startCli, startCommand } from '../support/commands.ts';
import { etcdctlAs } from '../support/etcdctl.ts';
import { ask } from '../support/tlsMembers.ts';

let cluster: TestCluster;
let address: string;
let out: string;
beforeAll(async () => {
  cluster = await createdCluster({ members: 1, etcd: latestPatch('3.5'), tls: true });
  address = (await cluster.localAws.instances())[0]?.address ?? '';
  keepEndpoints({ ...cluster, outputs: { ...cluster.outputs, ClientEndpoints: clientUrl(address, true) } });
  out = join(newFolder(), 'client files');
});
afterAll(() => cluster?.close());

async function command(...args: readonly string[]): Promise<string> {
  const words = ['infra/cli/main.ts', 'client-certificate', '--data', cluster.folder, ...args];
  const { code, text } = await startCommand(process.execPath, words).ended;
  expectLabelled(code, text).toBe(0);
  return text;
}

async function expectLineWorks(printed: string): Promise<void> {
  const script = `etcdctl() { "$0" "$@"; }; ${/^ {2}etcdctl .*/m.exec(printed)?.[0]}`;
  const { code, text } = await startCommand('sh', ['-c', script, await resolveEtcdctl()]).ended;
  expect([code, text]).toEqual([0, expect.stringContaining('is healthy')]);
}

test('status, the metric of the alarm and a plan name expired clients until they are renewed or dismissed', async () => {
  const notAfter = '2020-01-01T00:00:00.000Z';
  for (const name of ['kube', 'gone']) {
    const ended = { item: `named#${name}#newest`, name, serial: name, signedBy: '', trusts: [], notAfter };
    const Item = marshall({ cluster: authorityPartition('etcd'), ...ended });
    await cluster.localAws.services.dynamodbClient.send(
      new PutItemCommand({ TableName: cluster.outputs.TableName, Item }),
    );
  }
  const named = async () =>
    (await problemsNow(cluster)).flatMap(({ text }) => /of the client (\w+) expired/.exec(text)?.[1] ?? []);
  const plan = async () => (await startCli(cluster, 'upgrade', '--to', latestPatch('3.6'), '--dry-run').ended).text;
  expect(await named()).toEqual(['gone', 'kube']);
  expect(await plan()).toMatch(/Warning +[\s\S]* expired: kube .*, gone /);
  const logs = new CloudWatchLogsClient(sdkOptions(cluster.localAws));
  await within(150_000, 'the metric of kube', async () => {
    const pages = paginateFilterLogEvents({ client: logs }, { logGroupName: metricsLogName('etcd') });
    const events = await listed(pages, (page) => page.events);
    return events.some(({ message = '' }) => JSON.parse(message).Client === 'kube');
  }).finally(() => logs.destroy());

  await expectLineWorks(await command('--name', 'kube', '--out', out));
  expect(await named()).toEqual(['gone']);
  await command('--dismiss', 'gone');
  expect(await named()).toEqual([]);
});

test('with auth, a renewed certificate is its user, and the gateway accepts only one without a common name', async () => {
  const root = await etcdctlAs(address, await clientIdentity(cluster, 'root'));
  for (const name of ['root', commonNames.client, 'patroni']) {
    await root('user', 'add', `${name}:secret`);
    await root('user', 'grant-role', name, 'root');
  }
  await root('user', 'add', 'shop', '--no-password');
  await command('--name', 'shop', '--out', out);
  await root('auth', 'enable');
  await expectLineWorks(await command('--name', 'shop', '--out', out, '--renew'));

  const read = (name: string) => readFileSync(join(out, name), 'utf8');
  const logIn = () => {
    const tls = { shown: { certificate: read('patroni.crt'), key: read('patroni.key') }, ca: read('ca.crt') };
    const url = `${clientUrl(address, true)}/v3/auth/authenticate`;
    return ask(url, tls, 'POST', JSON.stringify({ name: 'patroni', password: 'secret' }));
  };
  await command('--name', 'patroni', '--out', out);
  expect(await logIn()).toMatchObject({ status: 400, body: expect.stringContaining('CommonName') });
  await command('--name', 'patroni', '--out', out, '--renew', '--gateway');
  expect(await logIn()).toMatchObject({ status: 200, body: expect.stringContaining('token') });
});
