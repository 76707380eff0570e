/** 1 + 1 + 1 with TLS, while links are closed in one direction, cut or slow. The cases share one cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from '@jest/globals';
import { clientPort, peerPort } from '#model/dns/addresses.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { createEtcdMembership } from '../../../agent/clients/etcd/etcdMembership.ts';
import { peers } from '../../../infra/local/links/places.ts';
import { listAlarms } from '../support/alarms.ts';
import { createdCluster, type TestCluster, threeTestRegions, within } from '../support/cluster.ts';
import { resolveEndpoints } from '../support/dns.ts';
import { cutPower } from '../support/instanceFaults.ts';
import { expectLeasesAtAll } from '../support/leases.ts';
import { awaitLinkStatus } from '../support/linkStatus.ts';
import { expectPlaced } from '../support/multiregion.ts';
import { eventuallyLedFromHome, leadingRegion, membersByRegion } from '../support/regionMembers.ts';
import { closePort, cutBetween, type EndOutage, slowDown } from '../support/regionOutages.ts';

const etcd = latestPatch('3.5');
const [home, second, third] = threeTestRegions;
const promisedMs = 90_000;
/** The agents move the leadership home after 30 s, and names within 15 s. */
const watchedMs = 60_000;
let isSimulated = false;

/** Simulated time is cheap enough to wait for alarms, and exact enough to assert seconds. */
// biome-ignore lint/suspicious/noExportsInTest: inSimulation.ts calls it
export function useSimulation(): void {
  isSimulated = true;
}

let cluster: TestCluster;
let ids: readonly [atHome: string, inSecond: string, inThird: string];
let endFault: EndOutage | undefined;

beforeAll(async () => {
  cluster = await createdCluster({ members: [1, 1, 1], etcd, tls: true, roundTripMs: 25 });
});
afterAll(() => cluster?.close());

beforeEach(async () => {
  await expectPlaced(cluster, [1, 1, 1]);
  await within(60_000, 'a leader at home', moveLeaderHome);
  const [a = '', b = '', c = ''] = (await membersByRegion(cluster)).flat().map(({ instanceId }) => instanceId);
  ids = [a, b, c];
  await awaitLinkStatus(cluster, []);
});
afterEach(() => endFault?.());

/** The agents' own move would use up its brake, which would then hide a wrong move in the next case. */
async function moveLeaderHome(): Promise<boolean> {
  const [atHome, ...others] = (await membersByRegion(cluster)).flat();
  const leader = others.find(({ member }) => member?.isLeader);
  if (leader !== undefined)
    await createEtcdMembership({ address: leader.address, version: etcd, timeoutMs: 7_000 }).moveLeader(
      atHome?.member?.id ?? '',
    );
  return (await leadingRegion(cluster)) === home;
}

/** Returns for each region's clients in how many regions their endpoints are, and how many lead to no member. */
async function countEndpointRegions(): Promise<readonly (readonly [regions: number, stale: number])[]> {
  const members = await cluster.members();
  const findRegion = (address: string) => members.find((one) => one.address === address)?.status?.zone.slice(0, -1);
  const resolved = await Promise.all(threeTestRegions.map((region) => resolveEndpoints(cluster, region)));
  return resolved
    .map((addresses) => addresses.map(findRegion))
    .map((regions) => [new Set(regions).size, regions.filter((region) => region === undefined).length]);
}

const spanningTwo = threeTestRegions.map(() => [2, 0]);

async function expectNamesKept(): Promise<void> {
  const resolveAll = () => Promise.all(threeTestRegions.map((region) => resolveEndpoints(cluster, region)));
  const before = await resolveAll();
  for (const untilMs = Date.now() + watchedMs; Date.now() < untilMs; await sleep(1_000))
    expect(await resolveAll()).toEqual(before);
}

const awaitSpanningNames = () =>
  within(60_000, 'endpoints in two regions', async () => {
    expect(await countEndpointRegions()).toEqual(spanningTwo);
    return true;
  });

async function expectLeasesSoonAndForGood(): Promise<void> {
  const beganAtMs = Date.now();
  // An open connection can carry renewals for a moment.
  await sleep(10_000);
  await within(promisedMs, 'writes and leases at all members', () => expectLeasesAtAll(cluster, etcd));
  if (isSimulated) expect(Date.now() - beganAtMs).toBeLessThan(promisedMs);
  await expectLeasesAtAll(cluster, etcd, watchedMs);
}

test('a slow home takes no names', async () => {
  await awaitSpanningNames();
  endFault = await slowDown(cluster, home, peers, 600);
  await expectNamesKept();
  expect(listAlarms(cluster)).not.toContain('BrokenLink');
});

test('leases last while no member can dial the home', async () => {
  const [atHome, inSecond, inThird] = ids;
  endFault = await closePort(cluster, peers, home, peerPort);
  await expectLeasesSoonAndForGood();
  await awaitLinkStatus(cluster, [
    [inSecond, atHome],
    [inThird, atHome],
  ]);
});

test('the leadership leaves a home that one member cannot dial', async () => {
  const [atHome, inSecond] = ids;
  endFault = await closePort(cluster, second, home, peerPort);
  await expectLeasesSoonAndForGood();
  await awaitLinkStatus(cluster, [[inSecond, atHome]]);
});

test('the leadership goes around a cut link, and no member is replaced', async () => {
  const [atHome, inSecond] = ids;
  endFault = await cutBetween(cluster, home, second);
  await expectLeasesSoonAndForGood();
  expect(await leadingRegion(cluster)).toBe(third);
  await awaitLinkStatus(cluster, [
    [atHome, inSecond],
    [inSecond, atHome],
  ]);
  if (!isSimulated) return;
  await within(120_000, 'the alarm', async () => listAlarms(cluster).includes('BrokenLink'));
  await endFault?.();
  await within(120_000, 'the end of the alarm', async () => !listAlarms(cluster).includes('BrokenLink'));
  await eventuallyLedFromHome(cluster);
});

test("while the leader's agent cannot query the others, the names stay, and still follow a replacement", async () => {
  await awaitSpanningNames();
  endFault = await closePort(cluster, home, peers, clientPort);
  await expectNamesKept();
  const [, inSecond] = ids;
  await cutPower(await cluster.localAws.region(second), inSecond);
  await within(600_000, 'names for the successor', async () => {
    const [, [successor] = []] = await membersByRegion(cluster);
    expect(await countEndpointRegions()).toEqual(spanningTwo);
    const endpoints = await resolveEndpoints(cluster, second);
    return successor !== undefined && successor.instanceId !== inSecond && endpoints.includes(successor.address);
  });
});
