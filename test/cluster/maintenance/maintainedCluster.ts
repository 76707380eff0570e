/** A cluster for one test of Maintenance, and what those tests ask of it. */
import { afterEach, expect } from '@jest/globals';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { createdCluster, prepareTestCluster, type TestCluster, type TestClusterOptions } from '../support/cluster.ts';
import { groupOf, settled } from '../support/group.ts';
import { backedUp } from '../support/maintenance.ts';
import { lockOf } from '../support/record.ts';

export const patching = { maintenanceWindow: 'sun 03:00-05:00', patchEtcd: true };

const openClusters: TestCluster[] = [];
afterEach(async () => {
  for (const cluster of openClusters.splice(0)) await cluster.close();
});

function optionsWith(settings: object): TestClusterOptions {
  return { members: 3, etcd: '3.5.31', settings: { memberHealthyTimeoutSeconds: 30, ...settings } };
}

/** Returns a cluster that has a backup, and ends with the test. */
export async function createCluster(settings: object, more: Partial<TestClusterOptions> = {}): Promise<TestCluster> {
  const cluster = await createdCluster({ ...optionsWith(settings), ...more });
  openClusters.push(cluster);
  await backedUp(cluster);
  return cluster;
}

/** For a cluster of three members. */
export async function deploy(cluster: TestCluster, settings: object): Promise<void> {
  await deployCluster(cluster.localAws, await prepareTestCluster(optionsWith(settings)));
}

export const readVersions = async (cluster: TestCluster) =>
  (await cluster.members()).map(({ status }) => status?.etcd.version).sort();
export const inSeconds = (seconds: number) => ({ until: new Date(Date.now() + seconds * 1_000).toISOString() });

export async function expectAtRest(cluster: TestCluster): Promise<void> {
  expect((await lockOf(cluster))?.holder).toBeUndefined();
  expect(await groupOf(cluster)).toMatchObject({ desired: 3, suspended: [] });
}

/** Loses an instance. Returns the image of its replacement. */
export async function emergencyImage(cluster: TestCluster): Promise<string | undefined> {
  const { ec2 } = cluster.localAws.services;
  await ec2.lose((await groupOf(cluster)).instances[0] ?? '');
  await settled(cluster, 3, 300_000);
  return ec2.instances().at(-1)?.imageId;
}
