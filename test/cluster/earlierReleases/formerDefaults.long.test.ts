/** A running cluster takes today's defaults by a rolling restart, and keeps its data and its release of etcd. */
import { expect, test } from '@jest/globals';
import { createdResources } from '../../../infra/local/aws/cloudformation/resources.ts';
import { synthesizedAssembly } from '../../../infra/local/start/assembly.ts';
import { lastingTypes } from '../../infra/cdk/synthesized.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { startClients, underUpgrade } from '../support/clients.ts';
import { createdCluster, succeeds, type TestCluster, within } from '../support/cluster.ts';
import { groupOf, settled } from '../support/group.ts';
import { backedUp, maintain, publishImage, runningImages } from '../support/maintenance.ts';
import { assemblyOf, lastOfFormatTwo, lastOfOneFour, lastOfOneZero, lastOfTwoZero } from '../support/olderSources.ts';
import { awaitUpdatedAgents } from '../support/updates.ts';

const settings = { tls: false, recordTtlSeconds: 1 };
/** The default of both older commits. */
const etcd = '3.5.36';

const readStatuses = async (cluster: TestCluster) => (await settled(cluster, 3, 300_000)).map(({ status }) => status);

/** Deploys, and waits until all agents run the release of the assembly. */
async function deploy(cluster: TestCluster, assembly: Parameters<TestCluster['localAws']['deploy']>[0]): Promise<void> {
  await cluster.localAws.deploy(assembly);
  await awaitUpdatedAgents(cluster);
}

async function replaceOne(cluster: TestCluster, version: string): Promise<void> {
  await cluster.localAws.services.ec2.lose((await groupOf(cluster)).instances[0] ?? '');
  expect((await readStatuses(cluster)).map((status) => status?.etcd.version)).toEqual(Array(3).fill(version));
}

/** Updates a cluster of this commit through 1.4 and 2.0 to this release, with these settings. */
async function takeDefaults(commit: string, more: object) {
  const cluster = await createdCluster({ members: 3, etcd, assembly: assemblyOf(commit, settings) });
  onTestFinished(cluster.close);
  const { localAws } = cluster;
  await deploy(cluster, assemblyOf(lastOfOneFour, { ...settings, ...more }));
  const readDefaults = (statuses: Awaited<ReturnType<typeof readStatuses>>) =>
    statuses.map((status) => [status?.log?.isBounded, status?.advertisedName !== undefined]);
  expect(readDefaults(await readStatuses(cluster))).toEqual(Array(3).fill([false, false]));
  const listKept = async () => ({
    resources: createdResources(localAws.context).flatMap(({ type, physicalId }) =>
      lastingTypes.includes(type) ? physicalId : [],
    ),
    members: (await readStatuses(cluster)).map((status) => [status?.instanceId, status?.member?.id]),
    images: runningImages(cluster),
  });
  const before = await listKept();
  const newKernel = publishImage(localAws);
  const clients = await startClients(cluster, underUpgrade(etcd));

  await deploy(cluster, assemblyOf(lastOfTwoZero, { ...settings, ...more }));
  await deploy(cluster, await synthesizedAssembly({ ...settings, ...more }));
  await within(300_000, 'all members have restarted', async () =>
    readDefaults((await cluster.members()).map(({ status }) => status)).every((both) => both.every(Boolean)),
  );
  expect(await listKept()).toEqual(before);
  await clients.wereServed();
  return { cluster, newKernel, oldKernel: before.images[0] };
}

test('a cluster of 1.0 takes the defaults under load, and its next instance has the default kernel', async () => {
  const { cluster, newKernel } = await takeDefaults(lastOfOneZero, {});
  await replaceOne(cluster, etcd);
  expect(runningImages(cluster).at(-1)).toBe(newKernel);
});

test('a cluster of 1.1 with a window takes the defaults under load, and the window tries the kernel', async () => {
  const { cluster, newKernel, oldKernel } = await takeDefaults(lastOfFormatTwo, {
    maintenanceWindow: 'sun 03:00-05:00',
  });
  expect(cluster.localAws.services.ssm.parameters.value('/etcd-appliance/etcd/image/launch')).toBe(oldKernel);
  await backedUp(cluster);
  await succeeds(maintain(cluster, {}));
  expect(runningImages(cluster)).toEqual(Array(3).fill(newKernel));
});

test('a cluster of 2.0 keeps its dashboard, and a newer default patch restarts no member', async () => {
  const older = '3.6.17';
  const assembly = assemblyOf(lastOfTwoZero, { ...settings, etcdVersion: older });
  const cluster = await createdCluster({ members: 3, etcd: older, assembly });
  onTestFinished(cluster.close);
  const listKept = async () => ({
    resources: createdResources(cluster.localAws.context).flatMap(({ type, physicalId }) =>
      [...lastingTypes, 'AWS::CloudWatch::Dashboard'].includes(type) ? physicalId : [],
    ),
    processes: (await readStatuses(cluster)).map((status) => status?.etcd.pid),
  });
  const before = await listKept();

  await deploy(cluster, await synthesizedAssembly(settings));
  expect(await listKept()).toEqual(before);
  await replaceOne(cluster, older);
});
