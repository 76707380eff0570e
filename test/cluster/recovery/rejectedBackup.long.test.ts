/** The newest backup has its checksum, but a wrong byte in its log. Only the new members can find that. */
import { readFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { findNewestBackup } from '../../../tasks/recovery/decide/archivedState.ts';
import { seeded } from '../../simulation/machinery/random.ts';
import { backupDamages, parseDescription } from '../../tasks/recovery/seeded/damage.ts';
import { archived, archiveKeys, countAt, etcd, putObject, writeAll } from '../support/archive.ts';
import { createdCluster, openTestCluster, succeeds, type TestCluster } from '../support/cluster.ts';
import { recovered, testRestore } from '../support/executions.ts';
import { gone } from '../support/group.ts';

const options = { members: 3, etcd, settings: { recoveryMemoryMiB: 512 } };
let cluster: TestCluster;
let objects: Map<string, Buffer>;
let rejected: string;

beforeAll(async () => {
  cluster = await createdCluster(options);
  await archived(cluster);
  await writeAll(cluster, 'kept', 40);
  await succeeds(testRestore(cluster, { backup: true }));
  const { ec2, s3 } = cluster.localAws.services;
  const lost = (await cluster.members()).map(({ instanceId }) => instanceId);
  await Promise.all(lost.map((instanceId) => ec2.lose(instanceId)));
  for (const instanceId of lost) await gone(cluster, instanceId, 300_000);

  const read = (key: string) => readFileSync(s3.store.get(cluster.outputs.BucketName ?? '', key)?.file ?? '');
  objects = new Map(archiveKeys(cluster).map((key) => [key, read(key)]));
  rejected = findNewestBackup([...objects.keys()], null)?.key ?? '';
  const damaged = backupDamages['a wrong byte in its log'](objects, rejected, seeded(1));
  for (const [key, content] of Object.entries(damaged)) objects.set(key, content as Buffer);
  // The function has too little memory to test a database of this size.
  objects.set(rejected, Buffer.from(JSON.stringify({ ...parseDescription(objects, rejected), databaseBytes: 1.4e9 })));
  for (const key of Object.keys(damaged)) await putObject(cluster, key, objects.get(key) as Buffer);
});
afterAll(() => cluster?.close());

const namingRejected = () => ({ warnings: [expect.stringContaining(`${rejected} (the new members`)] });

test('a recovery has all keys from the earlier backup, and says so', async () => {
  expect(await recovered(cluster)).toMatchObject(namingRejected());
  expect(await countAt(cluster, 'kept')).toEqual([40, 40, 40]);
});

test('a clone has all keys from the earlier backup, and says so', async () => {
  const bucket = cluster.outputs.BucketName?.replace('etcd-etcd', 'etcd-source') ?? '';
  await cluster.close();
  cluster = await openTestCluster({
    ...options,
    settings: { ...options.settings, restoreFrom: { cluster: 'source' } },
    async opened({ services: { s3 } }) {
      s3.store.createBucket(bucket);
      for (const [key, content] of objects) await s3.store.put(bucket, key, Readable.from([content]));
    },
  });
  const { output = '' } = await succeeds(cluster.ended(cluster.firstExecution));
  // This account has only the bucket of the source, and not its table.
  expect(JSON.parse(output).warnings).toEqual([
    expect.stringContaining('cannot be read'),
    ...namingRejected().warnings,
  ]);
  expect(await countAt(cluster, 'kept')).toEqual([40, 40, 40]);
});
