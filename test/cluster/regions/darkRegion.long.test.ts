/** A cluster of 3 + 2 under load gives up its second region, which later returns. */

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { deployCluster, prepareCluster } from '../../../infra/local/start/deploy.ts';
import { createdCluster, eventually, type TestCluster, testRegions } from '../support/cluster.ts';
import { keepEndpoints, problemsNow, startCli } from '../support/commands.ts';
import { darkenRegion } from '../support/darkRegion.ts';
import { pause } from '../support/instanceFaults.ts';
import { expectPlaced } from '../support/multiregion.ts';
import { eventuallyLedFromHome, membersByRegion } from '../support/regionMembers.ts';
import { expectNoLoss, startTraffic, type Traffic } from '../support/traffic.ts';

const etcd = latestPatch('3.5');
const [, away] = testRegions;
let cluster: TestCluster;
let traffic: Traffic;
let bringBack: () => Promise<void>;
let result = '';

beforeAll(async () => {
  cluster = await createdCluster({ members: [3, 2], etcd, roundTripMs: 25 });
  keepEndpoints(cluster);
  await eventuallyLedFromHome(cluster);
  traffic = startTraffic({ cluster, etcd });
  bringBack = await darkenRegion(cluster, away, 'hang');
});
afterAll(() => cluster?.close());

async function deployOneRegion(): Promise<void> {
  await deployCluster(
    cluster.localAws,
    await prepareCluster({ etcd }, { members: 5, tls: false, recordTtlSeconds: 1 }),
  );
}

test('a deployment without the region is refused, and names it', async () => {
  await expect(deployOneRegion()).rejects.toThrow(new RegExp(`${away} does not answer.*#region-not-answering`));
});

test('the command that status prints gives up the region', async () => {
  const { stdout } = await startCli(cluster, 'status').ended;
  expect(stdout).toContain(`Without ${away}, the cluster serves and tolerates no further failure`);
  const [options = ''] = /--leave-region .*--home-members \d/.exec(stdout) ?? [];
  const { code, text } = await startCli(cluster, 'migrate regions', ...options.split(' '), '--yes').ended;
  expect({ code, text }).toMatchObject({ code: 0, text: expect.stringContaining('etcd-appliance.members to 5') });
  result = text;
  await expectPlaced(cluster, [5, 0]);
  await eventually('a status without problems', async () => (await problemsNow(cluster)).length === 0);
});

test('the cluster tolerates a failure again', async () => {
  const follower = (await membersByRegion(cluster)).flat().find(({ member }) => !member?.isLeader);
  const paused = await pause(cluster.localAws, follower?.instanceId ?? '');
  const before = traffic.acknowledged.length;
  await eventually('further writes', async () => traffic.acknowledged.length > before + 50).finally(paused.end);
});

test('the new settings deploy while the region is dark', async () => {
  await deployOneRegion();
  await expectPlaced(cluster, [5, 0]);
});

test('the members of the region stop when it returns, and the stacks that the result names can be deleted', async () => {
  await bringBack();
  await eventually('two agents without etcd', async () => {
    const statuses = (await cluster.members()).flatMap(({ status }) => (status?.zone.startsWith(away) ? status : []));
    return statuses.filter(({ etcd, reason }) => etcd.pid === null && reason.includes('given up')).length === 2;
  });
  for (const [, stack = ''] of result.matchAll(/delete-stack --region \S+ --stack-name (\S+)/g)) {
    cluster.localAws.protectStack(stack, false);
    await cluster.localAws.destroyStack(stack);
  }
  expect(await cluster.members()).toHaveLength(5);
  await expectPlaced(cluster, [5, 0]);
});

test('no write has failed or is lost', async () => {
  await expectNoLoss(traffic, etcd, await cluster.members());
});
