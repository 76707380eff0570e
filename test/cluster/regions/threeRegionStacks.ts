/** Deployments and deletions of a cluster in three regions. The simulation runs them. */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { readAssembly } from '../../../infra/local/aws/cloudformation/assembly.ts';
import { inOrder } from '../../../infra/local/aws/cloudformation/order.ts';
import { createdResources } from '../../../infra/local/aws/cloudformation/resources.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { listStacksOfRegion, parseListedRegions } from '../../../tasks/cluster/decide/regionStacks.ts';
import {
  createdCluster,
  prepareTestCluster,
  type TestCluster,
  type TestClusterOptions,
  threeTestRegions,
} from '../support/cluster.ts';
import { expectPlaced } from '../support/multiregion.ts';
import { grantsOf, isNeeded, nameOf, type Recording, recordAccess } from '../support/permissions.ts';
import { itemOf } from '../support/record.ts';

const [home, second, third] = threeTestRegions;
const farPeering = `etcd-etcd-peering-${second}-${third}`;
const options: TestClusterOptions = { members: [2, 2, 1], etcd: latestPatch('3.6'), tls: true, roundTripMs: 25 };
const [atHome, inSecond, inThird] = [
  { region: home, members: 2 },
  { region: second, members: 2 },
  { region: third, members: 1 },
];
const retired = { region: second, retired: true };

let cluster: TestCluster;
let recording: Recording;

async function createCluster(more: Partial<TestClusterOptions> = {}): Promise<void> {
  const opened: TestClusterOptions['opened'] = (localAws) => {
    recording = recordAccess(localAws);
  };
  cluster = await createdCluster({ ...options, ...more, opened });
}

const prepare = (regions: readonly object[]) => prepareTestCluster({ ...options, settings: { regions } });
const deploy = async (...regions: readonly object[]) => deployCluster(cluster.localAws, await prepare(regions));
const listInstanceIds = async () => (await cluster.members()).map(({ instanceId }) => instanceId).sort();
// S3 denies the read of a missing object with this action.
const listRefused = () => recording.refused().filter((one) => !one.includes(' s3:ListBucket '));

async function deleteStack(name: string): Promise<void> {
  cluster.localAws.protectStack(name, false);
  await cluster.localAws.destroyStack(name);
}

/** Returns the connected pairs, the pairs between which each region has routes, and the regions of the hosted zone. */
function readNetwork(): Readonly<Record<'connected' | 'routed' | 'resolving', readonly string[]>> {
  const { peerings, route53 } = cluster.localAws.services;
  const all = peerings.table.all();
  const pairOf = (id: string) => {
    const { requester, accepter } = all.find(({ peeringId }) => peeringId === id) ?? {};
    return `${requester?.region} ${accepter?.region}`;
  };
  const routed = cluster.localAws.regions().flatMap(({ services }) => {
    const targets = services.vpcs.routeTables.all().flatMap(({ routes }) => routes.map(({ target }) => target.id));
    return [...new Set(targets.filter((id) => id.startsWith('pcx-')))].map(pairOf);
  });
  return {
    connected: all.flatMap(({ peeringId, state }) => (state === 'active' ? pairOf(peeringId) : [])).sort(),
    routed: routed.sort(),
    resolving: route53.zones
      .all()
      .flatMap(({ vpcs }) => vpcs.map(({ VPCRegion }) => String(VPCRegion)))
      .sort(),
  };
}

function expectNetwork(pairs: readonly (readonly [string, string])[], resolving: readonly string[]): void {
  const connected = pairs.map((pair) => pair.join(' ')).sort();
  const routed = connected.flatMap((pair) => [pair, pair]);
  expect(readNetwork()).toEqual({ connected, routed, resolving: resolving.toSorted() });
}

const allPairs = [
  [home, second],
  [home, third],
  [second, third],
] as const;

describe('a running cluster of 2 + 2 + 1', () => {
  beforeAll(() => createCluster());
  afterAll(() => cluster?.close());

  test('has a connection between every two regions, and its names in all', async () => {
    await expectPlaced(cluster, [2, 2, 1]);
    expectNetwork(allPairs, threeTestRegions);
  });

  test.each([
    ['swaps the far regions', [atHome, inThird, inSecond], `${third} from regions.2 to regions.1`],
    ['drops the middle entry', [atHome, inThird], '"retired": true'],
    ['retires a region with members', [atHome, retired, inThird], `still has 2 instances`],
    ['makes a far region the home', [inSecond, atHome, inThird], 'restore the order'],
    ['begins with a new region', [{ region: 'eu-west-3', members: 2 }, inSecond, inThird], 'restore the order'],
  ])('refuses a deployment that %s, and stays as it is', async (_what, regions, refusal) => {
    const before = [await listInstanceIds(), await itemOf(cluster, 'settings')];
    await expect(deploy(...regions)).rejects.toThrow(refusal);
    expect([await listInstanceIds(), await itemOf(cluster, 'settings')]).toEqual(before);
    expectNetwork(allPairs, threeTestRegions);
  });
});

describe('a cluster whose middle region has no members', () => {
  beforeAll(() => createCluster({ members: [2, 0, 1] }));
  afterAll(() => cluster?.close());

  test('keeps the last region when the stacks of the middle one are deleted, and its entry is retired', async () => {
    const instanceIds = await listInstanceIds();
    const stacks = listStacksOfRegion('etcd', parseListedRegions(threeTestRegions.join()), second);
    for (const { name } of stacks) await deleteStack(name);
    expectNetwork([[home, third]], [home, third]);
    await deploy(atHome, retired, inThird);
    expectNetwork([[home, third]], [home, third]);
    await expectPlaced(cluster, [2, 0, 1]);
    expect(await listInstanceIds()).toEqual(instanceIds);
    expect((await itemOf(cluster, 'settings'))?.regions).toEqual([atHome, { ...inThird, entry: 2 }]);
    expect(listRefused()).toEqual([]);
  });

  test('still refuses the list without the retired entry', () =>
    expect(deploy(atHome, inThird)).rejects.toThrow('"retired": true'));

  test('can use the retired region again', async () => {
    await deploy(atHome, inSecond, inThird);
    await expectPlaced(cluster, [2, 2, 1]);
    expectNetwork(allPairs, threeTestRegions);
  });
});

describe('a new cluster with a retired entry', () => {
  beforeAll(() => createCluster({ settings: { regions: [atHome, retired, inThird] } }));
  afterAll(() => cluster?.close());

  test('is created without the first peering stack', () => expectPlaced(cluster, [2, 0, 1]));
});

describe('the deletion of a cluster of 2 + 2 + 1', () => {
  beforeAll(() => createCluster());
  afterAll(() => cluster?.close());

  test('in the order of the CDK keeps each connection until its members have left, and needs its permissions', async () => {
    const { localAws } = cluster;
    const ofFarPeering = createdResources(localAws.context).filter(({ stackName }) => stackName === farPeering);
    const granted = grantsOf(localAws)
      .filter(
        ({ roleName, action }) => action.startsWith('ec2:') && ofFarPeering.some((one) => one.physicalId === roleName),
      )
      .map((grant) => ({ grant, statements: localAws.services.roles.statementsOf(grant.roleName) ?? [] }));
    const stacks = new Map(
      readAssembly((await prepareTestCluster(options)).assembly).map((one) => [one.name, one.after]),
    );
    const names = inOrder([...stacks.keys()], (name) => stacks.get(name) ?? []).toReversed();

    for (const name of names.slice(0, 3)) await deleteStack(name);
    expectNetwork(allPairs, [home]);
    await deleteStack(names[3] ?? '');
    expectNetwork([[home, second]], [home]);
    for (const name of names.slice(4)) await deleteStack(name);
    expectNetwork([], []);
    expect(await listInstanceIds()).toEqual([]);

    expect(listRefused()).toEqual([]);
    const unneeded = granted.filter(
      ({ grant, statements }) => !isNeeded(grant, statements, recording.needed(grant.roleName)),
    );
    // The stack deletes the connection only without members, as above. It replaces a route after the loss of a connection.
    expect(granted.length).toBeGreaterThan(unneeded.length);
    const others = unneeded
      .map(({ grant }) => nameOf(grant))
      .filter((name) => !/ ec2:(Delete|ReplaceRoute)/.test(name));
    // One of the two grants is for a change of the setting `tags`: test/tasks/deploy/connectRegions.test.ts.
    expect(others).toEqual([expect.stringContaining(' ec2:CreateTags ')]);
  });
});
