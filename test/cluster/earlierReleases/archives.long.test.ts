/** Each release restores the archive of the earlier ones, and the last ones restore today's. 0.1 had no archive. */
import { expect, test } from '@jest/globals';
import { formatDoubtKey } from '#model/formats/doubts.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { archived, archiveKeys, etcd, putObject, restoredKeys, writeAll } from '../support/archive.ts';
import { createdCluster, prepareTestCluster, type TestCluster } from '../support/cluster.ts';
import {
  assemblyOf,
  lastOfFormatFive,
  lastOfFormatFour,
  lastOfFormatThree,
  lastOfFormatTwo,
  lastOfOneZero,
  lastWithStoredAdvice,
  lastWithTwoRegions,
} from '../support/olderSources.ts';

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

test.each([
  lastOfOneZero,
  lastOfFormatTwo,
  lastOfFormatThree,
  lastOfFormatFour,
  lastOfFormatFive,
  lastWithStoredAdvice,
  lastWithTwoRegions,
])('the archive of %s is restored', async (commit) => {
  const cluster = await createdCluster(optionsOf(commit));
  const to = await writeAfterBackup(cluster);
  await deployCluster(cluster.localAws, await prepareTestCluster(options));
  await expectRestored(cluster, to);
});

test.each([lastOfFormatFour, lastOfFormatFive, lastWithStoredAdvice, lastWithTwoRegions])(
  "%s restores today's archive",
  async (commit) => {
    const earlier = optionsOf(commit);
    const cluster = await createdCluster(options);
    const to = await writeAfterBackup(cluster);
    await deployCluster(cluster.localAws, await prepareTestCluster(earlier));
    await expectRestored(cluster, to);
  },
);

test(`${lastOfFormatThree} restores today's archive, and ignores a mark of doubt`, async () => {
  const earlier = optionsOf(lastOfFormatThree);
  const cluster = await createdCluster(options);
  const to = await writeAfterBackup(cluster);
  const [, token = ''] = archiveKeys(cluster)[0]?.split('/') ?? [];
  await putObject(cluster, formatDoubtKey(token, { member: 'i-1', sinceMs: 0, untilMs: Date.now() }), Buffer.alloc(0));
  await deployCluster(cluster.localAws, await prepareTestCluster(earlier));
  await expectRestored(cluster, to);
});
