/** The way of the STUPS appliance's users, while clients send every kind of request that the members accept. */
import { once } from 'node:events';
import { request } from 'node:http';
import { afterEach, expect, test } from '@jest/globals';
import { clientPort } from '#model/dns/addresses.ts';
import { gatewayPrefix, latestPatch } from '#model/versions/minors.ts';
import { minors, parseMinor } from '#model/versions/versions.ts';
import { readEtcdVersion } from '../../../agent/clients/etcd/etcdClient.ts';
import { exchangeWithEtcd } from '../../../agent/clients/etcd/etcdHttp.ts';
import { readFolder, write } from '../../../infra/local/rehearse/kv.ts';
import { newest, releaseOfTwoThree } from '../../etcdVersions.ts';
import { succeeds, type TestCluster } from '../support/cluster.ts';
import { upgrade } from '../support/executions.ts';
import { createdWith, expectUpgraded } from '../support/upgrade.ts';
import { checkHealthAtAll, repeatAtAll } from '../support/v2Clients.ts';

const timeoutMs = 3_000;
const encode = (text: string) => Buffer.from(text).toString('base64');

let cluster: TestCluster;
afterEach(() => cluster?.close());

/** Writes new keys into a folder, through the API of a release. */
function startWriter(folder: string, release: string) {
  const acknowledged: string[] = [];
  let sent = 0;
  const writer = repeatAtAll(cluster, 200, async (address) => {
    const key = `${folder}/${sent++}`;
    await write(address, release, key, 'written', timeoutMs);
    return acknowledged.push(key) > 0;
  });
  return { acknowledged, stop: writer.stop };
}

async function expectStored(folder: string, release: string, keys: readonly string[]): Promise<void> {
  expect(keys.length).toBeGreaterThan(100);
  for (const { address } of await cluster.members()) {
    const stored = await readFolder(address, release, folder);
    expect(keys.filter((key) => !stored.has(key))).toEqual([]);
  }
}

/** Returns whether a watch delivers a value. The request stays open, because the gateway of 3.0 ends the watch with it. */
async function watchFor(value: string, url: string, input: object): Promise<boolean> {
  const call = request(url, { method: 'POST', agent: false, signal: AbortSignal.timeout(timeoutMs) });
  call.on('error', () => undefined).write(JSON.stringify(input));
  const [answer] = await once(call, 'response');
  let events = '';
  for await (const chunk of answer) {
    events += chunk;
    if (events.includes(value)) return true;
  }
  return false;
}

/** Each round uses a lease, a transaction and a watch. Returns the minors that have answered a whole round. */
function startV3Client() {
  const acknowledged: string[] = [];
  const answered = new Set<string | null>();
  let sent = 0;
  async function sendRound(address: string): Promise<boolean> {
    const { server, cluster: clusterVersion } = await readEtcdVersion(address, timeoutMs);
    if (clusterVersion?.startsWith('3.') !== true) return false;
    async function post(path: string, body: object) {
      const call = { method: 'POST', path: `${gatewayPrefix(server)}${path}`, body: JSON.stringify(body) } as const;
      const answer = await exchangeWithEtcd({ ...call, address, timeoutMs });
      if (answer.status !== 200) throw new Error(answer.body);
      return JSON.parse(answer.body);
    }
    const name = `transactions/${sent++}`;
    const [key, value] = [encode(name), encode('written')];
    const { ID } = await post('/lease/grant', { TTL: 5 });
    const { succeeded, header } = await post('/kv/txn', {
      compare: [{ key, target: 'VERSION', version: 0 }],
      success: [{ request_put: { key, value } }, { request_put: { key: encode(`leased/${name}`), value, lease: ID } }],
    });
    if (!succeeded) return false;
    acknowledged.push(name);
    await post('/lease/keepalive', { ID });
    const watch = { create_request: { key, start_revision: header.revision } };
    const isSeen = await watchFor(value, `http://${address}:${clientPort}${gatewayPrefix(server)}/watch`, watch);
    // The other leases expire.
    if (sent % 2 === 0) await post('/kv/lease/revoke', { ID });
    if (isSeen) answered.add(parseMinor(server));
    return true;
  }
  return { acknowledged, answered, stop: repeatAtAll(cluster, 300, sendRound).stop };
}

test('three members go from 2.3 to the newest release, and halt until a client has left the v2 API', async () => {
  cluster = await createdWith(releaseOfTwoThree, 3);
  const [health, v3Client] = [checkHealthAtAll(cluster, 200), startV3Client()];
  const onV2 = startWriter('orders', releaseOfTwoThree);

  const halted = await upgrade(cluster, { to: newest, v2Keys: 'delete' });
  expect(halted).toMatchObject({ error: 'V2ApiInUse', cause: expect.stringContaining('/orders/') });
  for (const { status } of await cluster.members()) expect(status?.etcd).toMatchObject({ version: latestPatch('3.5') });
  await onV2.stop();
  await expectStored('orders', releaseOfTwoThree, onV2.acknowledged);

  const onV3 = startWriter('orders', newest);
  await succeeds(upgrade(cluster, { action: 'resume' }));
  await Promise.all([onV3.stop(), v3Client.stop()]);
  expect(await health.stop()).toBeGreaterThan(100);
  // It also expects that no member has exited by itself.
  await expectUpgraded(cluster, newest, 3);
  await expectStored('orders', newest, onV3.acknowledged);
  await expectStored('transactions', newest, v3Client.acknowledged);
  expect([...v3Client.answered].sort()).toEqual(minors.slice(minors.indexOf('3.0')));
});
