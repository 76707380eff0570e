/** Follows both ways of docs/deleting.md out of one cluster with TLS. In foreignMembers.long.test.ts, three members leave. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { resolveEtcd, resolveEtcdctl, resolveEtcdutl } from '../../infra/local/etcd/resolve.ts';
import { write } from '../../infra/local/rehearse/kv.ts';
import { createdCluster, eventually, type TestCluster, within } from '../cluster/support/cluster.ts';
import { whyNoDiscovery } from '../cluster/support/etcdDiscovery.ts';
import { settled } from '../cluster/support/group.ts';
import { onTestFinished, testIf } from '../jest/lifecycle.ts';
import { ownAddress } from '../loopback.ts';
import { requireProgram } from '../packages.ts';
import { openClientHost } from './clientHost.ts';
import { addLog, keepLogs } from './leadership.ts';
import { startLoad } from './load.ts';
import { announce, expectUndisturbed, saveLogs, setCluster } from './moving.ts';
import { createReader, recipeOf } from './recipes.ts';

const etcd = latestPatch('3.5');
const testWithDns = testIf((await whyNoDiscovery()) === null);
let cluster: TestCluster;

beforeAll(async () => {
  requireProgram('aws', 'the way out', 'awscli');
  cluster = await createdCluster({ members: 1, etcd, settings: { tls: true } });
  await settled(cluster, 1);
});
afterAll(() => cluster?.close());

/** Returns the operator's hosts. `run` and `start` have the variables that the page names. */
async function openOwnHosts() {
  const programs = {
    etcd: await resolveEtcd(etcd),
    etcdctl: await resolveEtcdctl(),
    etcdutl: await resolveEtcdutl(etcd),
  };
  const all = [1, 2, 3].map((number) => ({ name: `own-${number}`, address: ownAddress(number) }));
  const members = all.map(({ name, address }) => `${name}=http://${address}:2380`).join();
  const [first, ...others] = all.map(({ name, address }) => {
    const host = openClientHost(cluster);
    onTestFinished(host.close);
    for (const [program, path] of Object.entries(programs)) host.install(path, program);
    // `close` finds the process by the path of its program.
    const shell = `${setCluster}
      NAME=${name} ADDRESS=${address} PEER_URL=http://${address}:2380 MEMBERS=${members}
      etcd() { exec '${host.folder}/bin/etcd' "$@"; }\n`;
    const run = (script: string) => host.run(shell + script);
    return { name, address, host, run, start: (script: string) => host.start(name, shell + script) };
  });
  if (first === undefined) throw new Error('there is no host');
  return [first, ...others] as const;
}

const readKeys = 'etcdctl get /app/ --prefix --write-out json';
const parseKeys = (output: string) =>
  (JSON.parse(output.slice(output.indexOf('{"header"'))) as { kvs: readonly { key: string }[] }).kvs;

testWithDns('a snapshot file moves the keys with their revisions and leases', async () => {
  const hosts = await openOwnHosts();
  const [first] = hosts;
  const page = createReader(recipeOf('Leave by a snapshot file', 'docs/deleting.md'));
  const fill = `etcdctl put /app/a 1; etcdctl put /app/a 2
    etcdctl put /app/leased 3 --lease "$(etcdctl lease grant 3600 | cut -d' ' -f2)"`;
  const setUp = recipeOf('Set up etcdctl', 'docs/runbook.md').blockWith('client-certificate');
  const before = parseKeys(await first.run([setUp, fill, page.next('snapshot save'), readKeys].join('\n')));

  const restore = page.next('snapshot restore');
  for (const own of hosts) {
    if (own !== first) cpSync(join(first.host.folder, 'etcd.db'), join(own.host.folder, 'etcd.db'));
    await own.run(restore);
    own.start(
      'etcd --name $NAME --data-dir $NAME.etcd --listen-peer-urls $PEER_URL --listen-client-urls http://$ADDRESS:2379 --advertise-client-urls http://$ADDRESS:2379',
    );
  }
  expect(page.left).toEqual([]);
  expect(before).toMatchObject([{ version: 2 }, { lease: expect.any(Number) }]);
  for (const own of hosts) {
    const read = () => own.run(`${readKeys} --endpoints $ADDRESS:2379`);
    expect(parseKeys(await eventually(`${own.name} serves`, read))).toEqual(before);
  }
  expect(await first.run('etcdctl --endpoints $ADDRESS:2379 lease list')).toContain('found 1 leases');
});

testWithDns('own members take over without TLS, while a client writes', async () => {
  const hosts = await openOwnHosts();
  const [first] = hosts;
  const logs = keepLogs(cluster);
  onTestFinished(() => saveLogs('leaving', [logs]));
  const page = createReader(recipeOf('Leave live', 'docs/deleting.md'));
  // On a terminal, the operator would answer the question.
  for (const to of ['both', 'plain']) await first.run(`${page.next(`--to ${to}`).trim()} --yes`);

  announce('the own members join');
  let addresses = (await settled(cluster, 1)).map(({ address }) => address);
  let turn = 0;
  const stored = async () => {
    const keys = parseKeys(await first.run(`${readKeys} --endpoints $ADDRESS:2379`));
    return new Set(keys.map(({ key }) => Buffer.from(key, 'base64').toString().replace('/app/', '')));
  };
  const nothing = async () => undefined;
  const client = {
    write: (key: string) => write(addresses[turn++ % addresses.length] ?? '', etcd, `/app/${key}`, 'value'),
    stored,
    watched: null,
    incidents: () => [],
  };
  const load = startLoad(
    { ...client, name: 'client', host: first.host, loadAuthorities: nothing, renew: nothing },
    200,
  );
  const [add, start, promote] = [page.next('member add'), page.next('--data-dir'), page.next('member promote')];
  // Each script runs in a new shell, so those that follow need these variables again.
  const endpoints = `export ETCDCTL_ENDPOINTS=${addresses.map((address) => `http://${address}:2379`)}\n`;
  for (const own of hosts) {
    await eventually(`${own.name} is added`, () => own.run(add).then(() => true));
    own.start(start);
    addLog(logs, own.host, own.name);
    await eventually(`${own.name} is a voter`, () =>
      own.run(`${endpoints}${promote}echo "MEMBER=$MEMBER" > shell`).then(() => true),
    );
  }

  announce('the instances leave');
  addresses = hosts.map(({ address }) => address);
  await first.run(`${endpoints}. ./shell\n${page.next('move-leader')}`);
  await within(180_000, 'all instances are gone', async () => (await cluster.members()).length === 0);
  const listed = await first.run(page.next('member list'));
  expect(listed.match(/(?<=started, )[\w-]+/g)?.toSorted()).toEqual(hosts.map(({ name }) => name));
  expect(page.left).toEqual([]);
  await expectUndisturbed(load, logs);
});
