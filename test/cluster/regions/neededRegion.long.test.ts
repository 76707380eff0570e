/**
 * With real etcd and TLS, 1 + 1 + 1 is led from a far region, and the two others do not reach each other. Then only the
 * APIs of the leader's region fail. Its member holds the cluster together, so it must not be given up.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { problemsOf } from '../../../infra/cli/status/problems/findProblems.ts';
import { findWaysOut } from '../../../infra/cli/status/problems/haltedOperation.ts';
import { describeService } from '../../../infra/cli/status/verdict/clientService.ts';
import { createdCluster, succeeds, type TestCluster, threeTestRegions, within } from '../support/cluster.ts';
import { readStatusHere } from '../support/console.ts';
import { regionalServices } from '../support/darkRegion.ts';
import { changeRegions, eventuallyLedFromHome, membersByRegion } from '../support/regionMembers.ts';
import { cutBetween, type EndOutage, failService } from '../support/regionOutages.ts';
import { expectNoLoss, type Traffic } from '../support/traffic.ts';
import { leaving, startWritingEverywhere } from './threeRegionChanges.ts';

const etcd = latestPatch('3.6');
const [home, second, third] = threeTestRegions;
const givingUp = { ...leaving(third, 2), giveUp: true };
let cluster: TestCluster;
let traffic: Traffic;
let repairLink: EndOutage;

const countServing = async (): Promise<number> =>
  (await cluster.members()).filter(({ status }) => status?.answersReads).length;

beforeAll(async () => {
  cluster = await createdCluster({ members: [1, 1, 1], etcd, tls: true, roundTripMs: 25 });
  await eventuallyLedFromHome(cluster);
  repairLink = await cutBetween(cluster, home, second);
  await within(180_000, 'a leader in the third region', async () => {
    const [, , [far] = []] = await membersByRegion(cluster);
    return far?.member?.isLeader === true && (await countServing()) === 3;
  });
  traffic = startWritingEverywhere(cluster, etcd);
  for (const service of regionalServices) failService(cluster, third, service, 'fail');
});
afterAll(() => cluster?.close());

test('status advises waiting, and says why the region is needed', async () => {
  const facts = await within(60_000, 'the broken link', async () => {
    const now = await readStatusHere(cluster);
    return problemsOf(now).some(({ text }) => /no quorum, because there is no connection/.test(text)) && now;
  });
  expect(findWaysOut(facts).map(({ kind }) => kind)).toEqual(['wait']);
  const { serves, voters } = describeService(facts);
  expect(serves).toBe(true);
  expect(voters).toContainEqual(expect.objectContaining({ region: third, state: 'up', isLeader: true }));
});

test('giving up the region is refused, and all members keep serving', async () => {
  await expect(succeeds(changeRegions(cluster, givingUp))).rejects.toThrow(/no quorum, because no connection/);
  expect(await countServing()).toBe(3);
  await expectNoLoss(traffic, etcd, await cluster.members());
});

test('once the link works, giving up is the second way, and its dry run passes', async () => {
  await repairLink();
  const { input } = await within(120_000, 'a second way', async () => findWaysOut(await readStatusHere(cluster))[1]);
  expect(input).toEqual({ leaveRegion: third, giveUp: true, homeMembers: 2, dryRun: true });
  await succeeds(changeRegions(cluster, input));
});
