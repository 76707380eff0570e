/** The table and the archive that a deleted stack of any release has retained open directly. 0.1 had no archive. */
import { expect, test } from '@jest/globals';
import { readFolder } from '../../../infra/local/rehearse/kv.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { archived, etcd, restoredKeys, writeAll } from '../support/archive.ts';
import { createdCluster, prepareTestCluster, succeeds, type TestCluster } from '../support/cluster.ts';
import { settled } from '../support/group.ts';
import { assemblyOf } from '../support/olderSources.ts';
import { formats } from './formats.ts';

const options = { members: 1, etcd, tls: true };
const optionsOf = (commit: string) => ({ ...options, assembly: assemblyOf(commit, { etcdVersion: etcd, members: 1 }) });
const keys = new Map([0, 1, 2].map((number) => [`kept/${number}`, `v${number}`]));

/** Returns a time whose keys only the log has. */
async function writeAfterBackup(cluster: TestCluster): Promise<string> {
  onTestFinished(cluster.close);
  await archived(cluster);
  await writeAll(cluster, 'kept', keys.size);
  return archived(cluster);
}

async function expectRestored(cluster: TestCluster, to: string): Promise<void> {
  for (const state of [{ to }, {}]) {
    const restored = await restoredKeys(cluster, { prefix: '', ...state });
    const kept = [...restored].filter(([key]) => key.includes('kept/'));
    expect(new Map(kept.map(([key, value]) => [key.slice(key.indexOf('kept/')), value]))).toEqual(keys);
  }
}

test.each(formats.slice(1))('the deleted cluster of %s returns with its keys and its archive', async (commit) => {
  const cluster = await createdCluster(optionsOf(commit));
  const to = await writeAfterBackup(cluster);
  await cluster.localAws.destroyStack('etcd-etcd');

  const returning = await prepareTestCluster({ ...options, settings: { restoreFrom: { cluster: 'etcd' } } });
  const { FirstExecutionArn = '' } = await deployCluster(cluster.localAws, returning, { importExisting: true });
  await succeeds(cluster.ended(FirstExecutionArn));
  // This process still presents the certificate that the earlier release has issued.
  const [{ address = '' } = {}] = await settled(cluster, 1, 300_000);
  expect((await readFolder(address, etcd, 'kept')).size).toBe(keys.size);
  // The newest state is refused until the returned cluster has a backup.
  await archived(cluster);
  await expectRestored(cluster, to);
});
