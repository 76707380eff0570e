/** A replay applies a transaction that real etcd has refused (etcd issue 18667). No restore passes that on silently. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { gatewayPrefix } from '#model/versions/minors.ts';
import { exchangeWithEtcd } from '../../../agent/clients/etcd/etcdHttp.ts';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { archived, etcd, restoredKeys, terminateThroughEc2 } from '../support/archive.ts';
import { createdCluster, eventually, succeeds, type TestCluster } from '../support/cluster.ts';
import { recover, restoreKeys, testRestore } from '../support/executions.ts';
import { settled } from '../support/group.ts';
import { itemOf, lockOf } from '../support/record.ts';

let cluster: TestCluster;
let address: string;
beforeAll(async () => {
  cluster = await createdCluster({ members: 1, etcd });
  [{ address = '' } = {}] = await settled(cluster, 1);
});
afterAll(() => cluster?.close());

async function call(path: string, request: object) {
  const post = { address, method: 'POST', path: `${gatewayPrefix(etcd)}${path}`, timeoutMs: 10_000 };
  return JSON.parse((await exchangeWithEtcd({ ...post, body: JSON.stringify(request) })).body);
}

/** Sends a transaction that reads a compacted revision and empties both accounts. Waits until it is archived. */
async function refusedTransfer(): Promise<void> {
  const [a, b] = ['/bank/a', '/bank/b'].map(btoa);
  const { revision } = (await call('/kv/range', { key: a })).header;
  await write(address, etcd, 'later', 'write');
  await call('/kv/compaction', { revision: Number(revision) + 1 });
  const success = [
    { request_range: { key: a, revision } },
    { request_put: { key: a, value: btoa('0') } },
    { request_delete_range: { key: b } },
  ];
  expect((await call('/kv/txn', { success })).message).toContain('compacted');
  const { raftIndex } = await call('/maintenance/status', {});
  await eventually('the archive', async () => Number((await itemOf(cluster, 'archive'))?.last.index) >= raftIndex - 1);
}

const differs = expect.stringMatching(/the replayed WAL has the revision \d+ at .*, but the members had \d+/);
const refused = { error: 'PreflightFailed', cause: differs };
const bank = { prefix: '/bank/' };
const sound = new Map(Object.entries({ '/bank/a': '100', '/bank/b': '100' }));

test('restores refuse a replay that differs, and the failed restore test brings an exact backup', async () => {
  for (const [key, value] of sound) await write(address, etcd, key, value);
  const before = await archived(cluster);
  await succeeds(testRestore(cluster, {}));
  await refusedTransfer();

  expect(await restoreKeys(cluster, { ...bank, put: true })).toMatchObject(refused);
  const { cause = '' } = await restoreKeys(cluster, bank);
  const [, soundAt] = /"to": "([^"]+)"/.exec(cause) ?? [];
  expect(Date.parse(soundAt ?? '')).toBeGreaterThan(Date.parse((await itemOf(cluster, 'backup'))?.last?.at ?? ''));
  expect((await restoredKeys(cluster, { ...bank, to: soundAt })).get('/bank/a')).not.toBe('0');
  const { output = '' } = await succeeds(restoreKeys(cluster, { ...bank, ignore: ['replay'] }));
  expect(JSON.parse(output)).toMatchObject({ keys: 1, warnings: [differs] });
  const after = await archived(cluster);
  expect(await recover(cluster, { to: after, confirm: 'etcd' })).toMatchObject(refused);
  expect([await read(address, etcd, '/bank/a'), (await lockOf(cluster))?.holder]).toEqual(['100', undefined]);
  await succeeds(restoreKeys(cluster, { ...bank, put: true, to: before }));

  const tested = (await itemOf(cluster, 'backup'))?.last?.key;
  expect(await testRestore(cluster, {})).toMatchObject({ error: 'RestoreTestFailed', cause: differs });
  await eventually('a new backup', async () => (await itemOf(cluster, 'backup'))?.last?.key !== tested);
  await succeeds(testRestore(cluster, {}));
  expect(await restoredKeys(cluster, { ...bank, put: true })).toEqual(sound);
});

test('after the loss of the only member, the operator decides', async () => {
  await refusedTransfer();
  await archived(cluster);
  await eventually('a pause', async () => (await itemOf(cluster, 'archive'))?.quietRevision);
  await terminateThroughEc2(cluster, await cluster.members());
  await eventually('the refusal', async () => /the replayed WAL/.test((await recover(cluster, {})).cause ?? ''));
  const { output = '' } = await succeeds(recover(cluster, { ignore: ['replay'], dryRun: true }));
  expect(JSON.parse(output).warnings).toContainEqual(differs);
});
