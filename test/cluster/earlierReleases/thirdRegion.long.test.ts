/** A cluster of an earlier release in two regions takes this release, and then a third region. */
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { createdResources } from '../../../infra/local/aws/cloudformation/resources.ts';
import { deployCluster, placeLocally, setRoundTrip } from '../../../infra/local/start/deploy.ts';
import { lastingTypes } from '../../infra/cdk/synthesized.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { startClients } from '../support/clients.ts';
import {
  createdCluster,
  eventually,
  prepareTestCluster,
  succeeds,
  type TestCluster,
  type TestClusterOptions,
  threeTestRegions,
} from '../support/cluster.ts';
import { expectPlaced } from '../support/multiregion.ts';
import { assemblyOf, lastWithTwoRegions } from '../support/olderSources.ts';
import { changeRegions, spread } from '../support/regionMembers.ts';
import { awaitRestartsForList } from '../support/restartsForList.ts';
import { awaitUpdatedAgents, updateToTwoZero } from '../support/updates.ts';
import { startedSince, startsOf } from '../support/upgrade.ts';

const etcd = latestPatch('3.5');
const roundTripMs = 25;
const options = { members: [2, 1], etcd, tls: true, roundTripMs } as const;

/** Returns what must outlast both deployments: resources, peering connections, DNS records and members. */
async function readLasting({ localAws, members }: TestCluster): Promise<readonly string[]> {
  const { peerings, route53 } = localAws.services;
  const resources = localAws.regions().flatMap(({ context }) => createdResources(context));
  const records = route53.zones.all().flatMap(({ recordSets }) => recordSets);
  return [
    ...resources.flatMap(({ type, stackName, logicalId, physicalId }) =>
      lastingTypes.includes(type) ? `${stackName} ${logicalId} ${physicalId}` : [],
    ),
    ...peerings.table.all().map(({ peeringId, state }) => `${peeringId} ${state}`),
    ...records.flatMap(({ Name, Type, SetIdentifier, ResourceRecords }) =>
      Type === 'A' || Type === 'SRV' ? JSON.stringify([Name, SetIdentifier, ResourceRecords]) : [],
    ),
    ...(await members()).map(({ status }) => `member ${status?.member?.id}`),
  ].sort();
}

test('2 + 1 members keep their stacks, names and clients, and become 1 + 1 + 1', async () => {
  const settings = { etcdVersion: etcd, regions: placeLocally(options.members) };
  const cluster = await createdCluster({ ...options, assembly: assemblyOf(lastWithTwoRegions, settings) });
  onTestFinished(cluster.close);
  const deploy = async (members: TestClusterOptions['members']) =>
    deployCluster(cluster.localAws, await prepareTestCluster({ ...options, members }));
  await expectPlaced(cluster, [2, 1]);
  const clients = await startClients(cluster, { etcd, everyMs: 25, mostLost: 0.02 });
  await eventually('the endpoints of both regions', async () => {
    const endpoints = (await readLasting(cluster)).filter((one) => one.startsWith('["endpoint-'));
    return endpoints.length === 6;
  });
  const [before, starts] = [await readLasting(cluster), await startsOf(cluster)];

  await updateToTwoZero(cluster, settings);
  await deploy([2, 1]);
  await awaitUpdatedAgents(cluster);
  await awaitRestartsForList(cluster);
  await eventually('all records', async () => expect(await readLasting(cluster)).toEqual(before) ?? true);

  await setRoundTrip(cluster.localAws, roundTripMs, threeTestRegions);
  await deploy([2, 1, 0]);
  expect(await readLasting(cluster)).toEqual(expect.arrayContaining([...before]));
  expect(await startedSince(cluster, starts)).toEqual([1, 1, 1]);

  await succeeds(changeRegions(cluster, { ...spread(1, 1), addRegion: threeTestRegions[2] }));
  await expectPlaced(cluster, [1, 1, 1]);
  const migrated = await readLasting(cluster);
  await deploy([1, 1, 1]);
  const processesIn = (lasting: readonly string[]) => lasting.filter((one) => one.startsWith('member '));
  expect(processesIn(await readLasting(cluster))).toEqual(processesIn(migrated));
  await clients.wereServed();
});
