/** The test of revocations.long.test.ts. It runs in a simulated process. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { clientIdentity } from '../../../cluster/support/clientIdentity.ts';
import { createdCluster } from '../../../cluster/support/cluster.ts';
import { startedSince, startsOf } from '../../../cluster/support/upgrade.ts';
import { newest } from '../../../etcdVersions.ts';

const count = 100;

test.each([1, 3])('a hundred revocations in two minutes restart each of %i members at most twice', async (members) => {
  await using cluster = await createdCluster({ members, etcd: newest, tls: true });
  const names = Array.from({ length: count }, (_, index) => `client-${index}`);
  for (const name of names) await clientIdentity(cluster, name);
  const starts = await startsOf(cluster);
  for (const target of names) {
    const request = { revokeClient: { target, askedBy: 'operator' } };
    const { lambda } = cluster.localAws.services;
    await Promise.all([lambda.invoke(cluster.outputs.CertificateSigner ?? '', request), sleep(120_000 / count)]);
  }
  const readTls = async () => (await cluster.members()).map(({ status }) => status?.tls);
  await sleep(60_000);
  expect((await readTls()).map((tls) => tls?.listedRevocations)).toEqual(Array(members).fill(count));
  await sleep(540_000);
  expect((await readTls()).map((tls) => tls?.takenBack.revocations)).toEqual(Array(members).fill(count));
  expect(Math.max(...(await startedSince(cluster, starts)))).toBeLessThanOrEqual(2);
});
