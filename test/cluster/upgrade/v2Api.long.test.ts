/** The conditions of a hop hold while clients of real etcd work against them. */
import { afterEach, expect, test } from '@jest/globals';
import { commonNames } from '#model/security/certificates.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { callEtcd } from '../../../agent/clients/etcd/etcdCall.ts';
import { etcdUrl } from '../../../agent/clients/etcd/etcdHttp.ts';
import { open } from '../../../agent/clients/http.ts';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { stateNames } from '../../../workflows/states/stateNames.ts';
import { clientIdentity } from '../support/clientIdentity.ts';
import { succeeds, type TestCluster, within } from '../support/cluster.ts';
import { etcdctlAs } from '../support/etcdctl.ts';
import { entered, startUpgrade, upgrade } from '../support/executions.ts';
import { stayingMembers } from '../support/group.ts';
import { beforeState } from '../support/lambdas.ts';
import { lockOf } from '../support/record.ts';
import { createdWith, expectUpgraded, runs, startedSince, startsOf } from '../support/upgrade.ts';
import { checkHealthAtAll, repeatAtAll, sendV2, servesV2 } from '../support/v2Clients.ts';

const [threeFive, threeSix] = [latestPatch('3.5'), latestPatch('3.6')];

let cluster: TestCluster;
afterEach(() => cluster.close());

const readAddresses = async () => (await cluster.members()).map(({ address }) => address);

test("health checks crash no member in the hop to 3.6, and the agents' own requests are no client", async () => {
  cluster = await createdWith(threeFive, 3, 180, { tls: true });
  await succeeds(upgrade(cluster, { to: threeFive, v2Api: true }));
  const [address = ''] = await readAddresses();
  expect([await sendV2(address, 'PUT', '/old?value=1'), await sendV2(address, 'DELETE', '/old')]).toEqual([201, 200]);
  const checks = checkHealthAtAll(cluster, 100);

  const execution = await startUpgrade(cluster, { to: threeSix });
  await within(300_000, 'the plan has passed', async () => (await lockOf(cluster))?.holder);
  await entered(cluster, execution, stateNames.watchV2Clients);
  // Another plan is refused for the lock, after the agents have listed the v2 keys for it.
  expect(await upgrade(cluster, { to: threeFive, dryRun: true })).toMatchObject({ error: 'PreflightFailed' });
  await succeeds(cluster.ended(execution));
  expect(await checks.stop()).toBeGreaterThan(100);
  await expectUpgraded(cluster, threeSix, 3);
});

test('the hop to 3.4 counts a watch and a refresh, and names hidden and deleted keys', async () => {
  cluster = await createdWith('3.3.27', 3);
  const [watched = '', written = '', idle = ''] = await readAddresses();
  const ids = (await cluster.members()).map(({ instanceId }) => instanceId);
  const starts = await startsOf(cluster);
  void beforeState(cluster.localAws, 'Count the v2 requests', async () => {
    const watch = await open({ method: 'GET', url: etcdUrl(watched, '/v2/keys/never?wait=true'), timeoutMs: 300_000 });
    watch.on('error', () => undefined);
    await sendV2(written, 'PUT', '/lease?value=1&ttl=600');
  });

  const execution = await startUpgrade(cluster, { to: '3.4.15' });
  await within(300_000, 'the plan has passed', async () => (await lockOf(cluster))?.holder);
  await entered(cluster, execution, stateNames.watchV2Clients);
  await sendV2(written, 'PUT', '/_lock?value=1');
  await sendV2(written, 'DELETE', '/_lock');
  await sendV2(written, 'PUT', '/lease?refresh=true&prevExist=true&ttl=600');

  const { error, cause } = await cluster.ended(execution);
  expect(error).toBe('V2ApiInUse');
  expect(cause).toContain(`${ids[0]} (requests: 0, watchers: 1)`);
  expect(cause).toContain(`${ids[1]} (requests: 3, watchers: 0)`);
  expect(cause).not.toContain(ids[2]);
  expect(cause).toContain('/_lock, /lease');
  expect(await sendV2(idle, 'GET', '/lease')).toBe(200);
  expect(await startedSince(cluster, starts)).toEqual([0, 0, 0]);
});

test('the override reaches 3.6 although a client keeps writing v2 keys', async () => {
  cluster = await createdWith(threeFive, 3);
  await succeeds(upgrade(cluster, { to: threeFive, v2Api: true }));
  const writer = repeatAtAll(cluster, 10_000, async (address) => (await sendV2(address, 'PUT', '/a?value=1')) === 200);
  const input = { v2Keys: 'delete', ignoreV2Clients: true };
  const end = await upgrade(cluster, { to: threeSix, ...input });
  // A write can fall between the last deletion and the stop of the last member.
  await succeeds(end.error === 'V2StoreNotEmpty' ? upgrade(cluster, { action: 'resume', ...input }) : end);
  expect(await writer.stop()).toBeGreaterThan(0);
  await expectUpgraded(cluster, threeSix, 3);
  expect(await servesV2(cluster)).toEqual([false, false, false]);
});

test.each([
  ['inPlace', 'Wait until the cluster is healthy (after 1 of 3)'],
  ['replace', 'Record the replacement'],
])('auth that a client enables in the hop to 3.5 (%s) halts it before the next member', async (strategy, state) => {
  cluster = await createdWith('3.4.15', 3, 180, { tls: true });
  const post = async (path: string, body: object) => {
    const [{ address } = { address: '' }] = (await cluster.members()).filter(
      ({ status }) => status?.etcd.version === '3.4.15',
    );
    const answer = await callEtcd({ address, version: '3.4.15', path, body, timeoutMs: 10_000 });
    expect([path, answer.status]).toEqual([path, 200]);
  };
  await post('/auth/role/add', { name: 'root' });
  for (const user of ['root', commonNames.client]) {
    await post('/auth/user/add', { name: user, password: 'secret' });
    await post('/auth/user/grant', { user, role: 'root' });
  }
  await write((await readAddresses())[0] ?? '', '3.4.15', 'color', 'green');
  void beforeState(cluster.localAws, state, () => post('/auth/enable', {}));

  const halted = await upgrade(cluster, { to: threeFive, strategy });
  expect(halted).toMatchObject({ error: 'UpgradeNotPossible', cause: expect.stringContaining('etcdctl auth disable') });
  expect((await runs(cluster)).filter((one) => one.startsWith(threeFive))).toHaveLength(1);

  const etcdctl = await etcdctlAs((await stayingMembers(cluster))[0]?.address ?? '', await clientIdentity(cluster));
  await etcdctl('--user=root:secret', 'auth', 'disable');
  await succeeds(upgrade(cluster, { action: 'resume' }));
  await expectUpgraded(cluster, threeFive, 3);
  expect(await read((await stayingMembers(cluster))[0]?.address ?? '', threeFive, 'color')).toBe('green');
});
