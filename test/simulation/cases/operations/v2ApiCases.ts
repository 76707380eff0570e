/** The tests of v2Api.slow.test.ts. No upgrade takes the v2 API from a client that uses it, or leaves it on for 3.6. */
import { expect, test } from '@jest/globals';
import { readVersions } from '../../../cluster/maintenance/maintainedCluster.ts';
import { succeeds } from '../../../cluster/support/cluster.ts';
import { upgrade } from '../../../cluster/support/executions.ts';
import { lockOf } from '../../../cluster/support/record.ts';
import { expectUpgraded, startedSince, startsOf } from '../../../cluster/support/upgrade.ts';
import { checkHealthAtAll, renewV2Key, sendV2, servesV2 } from '../../../cluster/support/v2Clients.ts';
import { allOn, createWithV2Api, haltInLastHop, readAddress, threeFive, threeSix } from './v2Clusters.ts';

test('health checks crash no member in the hop to 3.6, or in its rollback, which turns the v2 API on last', async () => {
  const cluster = await createWithV2Api();
  const checks = checkHealthAtAll(cluster);
  await haltInLastHop(cluster, 'Upgrade member 3 of 3');
  expect(await readVersions(cluster)).toEqual([threeFive, threeSix, threeSix]);

  await succeeds(upgrade(cluster, { action: 'rollBack' }));
  await expectUpgraded(cluster, threeFive, 3);
  expect(await servesV2(cluster)).toEqual(allOn);

  const plan = JSON.parse((await succeeds(upgrade(cluster, { to: threeSix, dryRun: true }))).output ?? '');
  expect(plan.hops).toMatchObject([{ to: threeFive, turnsV2Api: 'off' }, { to: threeSix }]);
  await succeeds(upgrade(cluster, { to: threeSix }));
  expect(await checks.stop()).toBeGreaterThan(100);
  await expectUpgraded(cluster, threeSix, 3);
});

test('a client keeps its key and its API, unless the operator overrides the check', async () => {
  const cluster = await createWithV2Api();
  const client = renewV2Key(cluster, '/service/leader');
  const starts = await startsOf(cluster);
  const input = { to: threeSix, v2Keys: 'delete' };
  const refused = await upgrade(cluster, input);
  expect(refused).toMatchObject({
    error: 'V2ApiInUse',
    cause: expect.stringMatching(/requests: 6.*\/service\/leader/),
  });
  expect((await lockOf(cluster))?.holder).toBeUndefined();
  expect(await startedSince(cluster, starts)).toEqual([0, 0, 0]);
  expect(await sendV2(await readAddress(cluster), 'GET', '/service/leader')).toBe(200);

  await succeeds(upgrade(cluster, { ...input, ignoreV2Clients: true }));
  await client.stop();
  await expectUpgraded(cluster, threeSix, 3);
});
