/** An earlier release upgraded 3.4 without a v3 write, after which etcd 3.5 marks running members as removed. */

import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { readAdvisedInput } from '../support/alarmGate.ts';
import { createdCluster, prepareTestCluster, succeeds } from '../support/cluster.ts';
import { runRotation, upgrade } from '../support/executions.ts';
import { assemblyOf, lastOfFormatFour } from '../support/olderSources.ts';
import { awaitUpdatedAgents, updateToTwoZero } from '../support/updates.ts';
import { expectUpgraded } from '../support/upgrade.ts';

test('the plan finds members that 3.6 would reject, and the rotation that it advises lets the upgrade succeed', async () => {
  const options = { members: 3, etcd: '3.4.15' };
  const assembly = assemblyOf(lastOfFormatFour, { etcdVersion: options.etcd, tls: false });
  const cluster = await createdCluster({ ...options, assembly });
  onTestFinished(cluster.close);
  await succeeds(upgrade(cluster, { to: '3.5.36' }));
  await updateToTwoZero(cluster, { etcdVersion: options.etcd, tls: false });
  await deployCluster(cluster.localAws, await prepareTestCluster(options));
  await awaitUpdatedAgents(cluster);

  const to = latestPatch('3.6');
  const refused = await upgrade(cluster, { to });
  expect(refused).toMatchObject({ error: 'UpgradeNotPossible', cause: expect.stringContaining('as removed') });
  await expectUpgraded(cluster, '3.5.36', 3);

  await succeeds(runRotation(cluster, readAdvisedInput(refused)));
  await succeeds(upgrade(cluster, { to }));
  await expectUpgraded(cluster, to, 3);
});
