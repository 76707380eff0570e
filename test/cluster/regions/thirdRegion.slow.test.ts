/** With real etcd and TLS, 2 + 1 migrates to 1 + 1 + 1, and then loses its home region with the leader. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import {
  createdCluster,
  eventually,
  statusOf,
  succeeds,
  type TestCluster,
  threeTestRegions,
} from '../support/cluster.ts';
import { resolveEndpoints } from '../support/dns.ts';
import { expectPlaced } from '../support/multiregion.ts';
import { changeRegions, eventuallyLedFromHome, membersByRegion } from '../support/regionMembers.ts';
import { loseRegion } from '../support/regionOutages.ts';
import { expectNoLoss, startTraffic, type Traffic } from '../support/traffic.ts';
import { adding } from './threeRegionChanges.ts';

const etcd = latestPatch('3.6');
const [home, , third] = threeTestRegions;
let cluster: TestCluster;
/** It knows only the names of the three endpoints, and resolves them in the home region, where two lead to the leader. */
let client: Traffic;

beforeAll(async () => {
  cluster = await createdCluster({ members: [2, 1, 0], etcd, tls: true, roundTripMs: 25 });
  const addresses = () => resolveEndpoints(cluster, home);
  await eventually('the endpoints', addresses);
  client = startTraffic({ cluster, etcd, everyMs: 500, addresses });
});
afterAll(() => cluster?.close());

test('the migration moves a member to the third region', async () => {
  await succeeds(changeRegions(cluster, adding(third, 1, 1)));
  await expectPlaced(cluster, [1, 1, 1]);
});

test('the client keeps writing without the home region, and loses nothing', async () => {
  await eventuallyLedFromHome(cluster);
  const [[leader] = [], ...far] = await membersByRegion(cluster);
  const survivors = far.flat();
  // The former leader's agent may still be writing DNS.
  await eventually(
    'a round of the new leader',
    async () => (await statusOf(leader?.address ?? ''))?.dns?.verdict === 'inSync',
  );
  await eventually('an endpoint of the home region that leads elsewhere', async () => {
    const addresses = await resolveEndpoints(cluster, home);
    return survivors.some(({ address }) => addresses.includes(address));
  });

  const bringBack = await loseRegion(cluster, home);
  try {
    const before = client.acknowledged.length;
    await eventually('further writes', async () => client.acknowledged.length > before + 20);
    expect(await resolveEndpoints(cluster, home)).toContain(leader?.address);
    await expectNoLoss(client, etcd, survivors);
  } finally {
    await bringBack();
  }
});
