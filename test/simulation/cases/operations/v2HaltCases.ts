/** The tests of v2Halts.long.test.ts: the ways out of an upgrade that has halted while it turned the v2 API off. */
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { warningsOf } from '../../../../infra/cli/status/warnings/findWarnings.ts';
import { readVersions } from '../../../cluster/maintenance/maintainedCluster.ts';
import { succeeds } from '../../../cluster/support/cluster.ts';
import { readStatusHere } from '../../../cluster/support/console.ts';
import { upgrade } from '../../../cluster/support/executions.ts';
import { beforeState } from '../../../cluster/support/lambdas.ts';
import { itemOf, putItem } from '../../../cluster/support/record.ts';
import { expectUpgraded, startedSince, startsOf } from '../../../cluster/support/upgrade.ts';
import { checkHealthAtAll, repeatAtAll, sendV2, servesV2 } from '../../../cluster/support/v2Clients.ts';
import {
  allOff,
  allOn,
  create,
  createWithV2Api,
  haltInLastHop,
  readWays,
  threeFive,
  threeFour,
  threeSix,
} from './v2Clusters.ts';

test('a client that appears between two members halts the hop, and the rollback returns its API', async () => {
  const cluster = await createWithV2Api();
  void beforeState(cluster.localAws, 'Upgrade member 1 of 3', () => {
    repeatAtAll(cluster, 5_000, async (address) => (await sendV2(address, 'GET', '/config')) === 404);
  });
  expect(await upgrade(cluster, { to: threeSix })).toMatchObject({ error: 'V2ApiInUse' });
  expect((await servesV2(cluster)).toSorted()).toEqual([false, true, true]);
  const back = (await readWays(cluster)).find(({ kind }) => kind === 'back');
  await succeeds(upgrade(cluster, back?.input));
  expect(await servesV2(cluster)).toEqual(allOn);
});

test.each(['inPlace', 'replace'])(
  'a client that only reads halts the hop to 3.4 (%s), and can keep its API',
  async (strategy) => {
    const cluster = await create('3.2.32');
    repeatAtAll(cluster, 20_000, async (address) => (await sendV2(address, 'GET', '/config')) === 404);
    const { warnings } = JSON.parse((await succeeds(upgrade(cluster, { to: threeFour, dryRun: true }))).output ?? '');
    expect(warnings).toContainEqual(expect.stringMatching(/hop 2 .* v2 API/));
    expect(await upgrade(cluster, { to: threeFour, strategy })).toMatchObject({ error: 'V2ApiInUse' });
    expect(await readVersions(cluster)).toEqual(Array(3).fill(latestPatch('3.3')));
    expect(await upgrade(cluster, { action: 'resume' })).toMatchObject({ error: 'V2ApiInUse' });

    await succeeds(upgrade(cluster, { action: 'resume', v2Api: true }));
    await expectUpgraded(cluster, threeFour, 3);
    expect(await servesV2(cluster)).toEqual(allOn);
  },
);

test.each([
  ['this release', {}],
  ['release 2.0', { hadV2Api: undefined }],
])('after an abandonment by %s, status names the command that turns the v2 API on', async (_, recorded) => {
  const cluster = await createWithV2Api();
  await haltInLastHop(cluster, 'Check that the v2 store is empty', { v2Keys: 'delete' });
  const starts = await startsOf(cluster);
  await succeeds(upgrade(cluster, { action: 'abandon' }));
  await putItem(cluster, { ...(await itemOf(cluster, 'upgrade')), ...recorded });
  expect(await startedSince(cluster, starts)).toEqual([0, 0, 0]);

  const warnsOfV2 = async () => warningsOf(await readStatusHere(cluster)).some(({ text }) => text.includes('v2 API'));
  expect(await warnsOfV2()).toBe(true);
  const [way] = await readWays(cluster);
  await succeeds(upgrade(cluster, way?.input));
  expect(await servesV2(cluster)).toEqual(allOn);
  expect([await warnsOfV2(), await readWays(cluster)]).toEqual([false, []]);
});

test('with members of 3.6 left by an abandonment, the v2 API returns only after they have gone back', async () => {
  const cluster = await createWithV2Api();
  await haltInLastHop(cluster, 'Upgrade member 2 of 3');
  await succeeds(upgrade(cluster, { action: 'abandon' }));
  const checks = checkHealthAtAll(cluster);
  const way = (await readWays(cluster)).find(({ input }) => input.v2Api);
  await succeeds(upgrade(cluster, way?.input));
  await checks.stop();
  await expectUpgraded(cluster, threeFive, 3);
  expect(await servesV2(cluster)).toEqual(allOn);
});

test('a rollback leaves the v2 API off if the upgrade had turned it on only to delete its keys', async () => {
  const cluster = await create(threeFive);
  await haltInLastHop(cluster, 'Upgrade member 2 of 3', { v2Keys: 'delete' });
  await succeeds(upgrade(cluster, { action: 'rollBack' }));
  await expectUpgraded(cluster, threeFive, 3);
  expect([await servesV2(cluster), await readWays(cluster)]).toEqual([allOff, []]);
});

test('a key that is written during the last restart without the API is deleted by the advised resumption', async () => {
  const cluster = await createWithV2Api();
  void beforeState(cluster.localAws, 'Upgrade member 3 of 3', async () => {
    for (const { address } of await cluster.members()) await sendV2(address, 'PUT', '/late?value=1');
  });
  expect(await upgrade(cluster, { to: threeSix, v2Keys: 'delete' })).toMatchObject({ error: 'V2StoreNotEmpty' });
  await succeeds(upgrade(cluster, { action: 'resume', v2Keys: 'delete' }));
  await expectUpgraded(cluster, threeSix, 3);
});
