/** A cluster of 2.0 serves a client after its bootstrap has failed, and is then updated. */
import { afterEach, expect, test } from '@jest/globals';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { etcd } from '../support/archive.ts';
import { prepareTestCluster, type TestCluster, within } from '../support/cluster.ts';
import { failBootstrap } from '../support/failedBootstrap.ts';
import { settled, updateGroup } from '../support/group.ts';
import { backedUp } from '../support/maintenance.ts';
import { assemblyOf, lastOfTwoZero } from '../support/olderSources.ts';

let cluster: TestCluster;
afterEach(() => cluster?.close());

async function writeAfterFailedBootstrap(): Promise<void> {
  const assembly = assemblyOf(lastOfTwoZero, { members: 1, etcdVersion: etcd, tls: false });
  cluster = await failBootstrap({ members: 1, etcd, assembly }, 'Mark the cluster created');
  await write((await cluster.members())[0]?.address ?? '', etcd, 'early', 'write');
}

const update = async () => deployCluster(cluster.localAws, await prepareTestCluster({ members: 1, etcd }));

test('the update archives its writes, also while the bootstrap keeps failing', async () => {
  await writeAfterFailedBootstrap();
  const failure = { kind: 'error', code: 'ValidationException', statusCode: 400 } as const;
  cluster.localAws.services.disturbances.add({ ...failure, service: 'dynamodb', event: /markCreated/ });
  await update();
  await backedUp(cluster);
});

test('after it was switched off, no bootstrap starts an empty cluster over its stored data', async () => {
  await writeAfterFailedBootstrap();
  await updateGroup(cluster, { MinSize: 0, DesiredCapacity: 0 });
  await within(120_000, 'no instances', async () => (await cluster.members()).length === 0);
  await update();
  await updateGroup(cluster, { MinSize: 1, DesiredCapacity: 1 });
  const [member] = await settled(cluster, 1, 120_000);
  expect(await read(member?.address ?? '', etcd, 'early')).toBe('write');
});
