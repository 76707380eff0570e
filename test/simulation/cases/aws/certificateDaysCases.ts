/** The test of certificateDays.slow.test.ts. It runs in a simulated process. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { deployCluster } from '../../../../infra/local/start/deploy.ts';
import { countBreaches, readMinutes } from '../../../cluster/support/alarms.ts';
import { createdCluster, prepareTestCluster, type TestCluster } from '../../../cluster/support/cluster.ts';
import { newest } from '../../../etcdVersions.ts';

async function readEnds(cluster: TestCluster): Promise<readonly number[]> {
  return (await cluster.members()).map(({ status }) => Date.parse(status?.tls?.endsAt ?? ''));
}

test('the agents renew once and at once if certificateDays rises, and no period counts for the alarm', async () => {
  const options = { members: 3, etcd: newest, tls: true };
  await using cluster = await createdCluster(options);
  await sleep(120_000);
  await deployCluster(cluster.localAws, await prepareTestCluster({ ...options, settings: { certificateDays: 30 } }));
  await sleep(90_000);
  const ends = await readEnds(cluster);
  expect(ends.map((endMs) => Math.round((endMs - Date.now()) / 86_400_000))).toEqual([30, 30, 30]);
  await sleep(120_000);
  expect(await readEnds(cluster)).toEqual(ends);
  expect(readMinutes(cluster, 'CertificateLifeLeftPercent', 'Minimum')).not.toEqual([]);
  expect(countBreaches(cluster, 'CertificatesNotRenewed')).toBe(0);
});
