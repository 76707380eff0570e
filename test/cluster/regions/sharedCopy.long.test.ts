/** Two clusters of one name, with two home regions, choose the same `copyRegion`. */
import { afterEach, expect, test } from '@jest/globals';
import { etcd } from '../support/archive.ts';
import { createdCluster, eventually, type TestCluster, testRegions } from '../support/cluster.ts';
import { assemblyOf, lastOfTwoZero, sourcesOf, synthesizeSources } from '../support/olderSources.ts';
import { cloneRegion as otherHome, synthesizeIn } from './clones.ts';

const [home, copyRegion] = testRegions;
const [firstReader, otherReader] = ['111111111111', '222222222222'];
const withReader = (reader: string) => ({
  members: 1,
  etcdVersion: etcd,
  tls: false,
  copyRegion,
  archiveReaders: [reader],
});

let first: TestCluster;
afterEach(() => first?.close());

const nameCopy = () => `copy-etcd-${first.localAws.context.account}-${copyRegion}`;

function listReaders(): readonly string[] {
  const policy = JSON.stringify(first.localAws.services.s3.store.policies.get(nameCopy()));
  return [firstReader, otherReader].filter((account) => policy.includes(account));
}

async function deployCopy(region: string, reader: string): Promise<unknown> {
  return first.localAws.deploy(await synthesizeIn(first, region, withReader(reader)), { only: ['etcd-etcd-copy'] });
}

function awaitArchives(count: number): Promise<unknown> {
  const listKeys = () => first.localAws.services.s3.store.list(nameCopy(), 'base/', '', 1_000);
  const countFolders = () => new Set(listKeys().map(({ key }) => key.split('/')[1])).size;
  return eventually(`${count} archives in the copy`, async () => countFolders() === count, 180_000);
}

test('the copy refuses another home region, and keeps its readers', async () => {
  first = await createdCluster({ members: 1, etcd, settings: withReader(firstReader) });
  await expect(deployCopy(otherHome, otherReader)).rejects.toThrow(new RegExp(`${home}.*copyRegion`));
  expect(listReaders()).toEqual([firstReader]);
  await deployCopy(home, otherReader);
  expect(listReaders()).toEqual([otherReader]);
});

test('a copy of 2.0 refuses a new cluster, and accepts both clusters that share it already', async () => {
  first = await createdCluster({ members: 1, etcd, assembly: assemblyOf(lastOfTwoZero, withReader(firstReader)) });
  await awaitArchives(1);
  await expect(deployCopy(otherHome, otherReader)).rejects.toThrow('copyRegion');
  expect(listReaders()).toEqual([firstReader]);

  await first.localAws.deploy(synthesizeSources(sourcesOf(lastOfTwoZero), withReader(otherReader), otherHome));
  await awaitArchives(2);
  await deployCopy(otherHome, otherReader);
  await deployCopy(home, firstReader);
  expect(listReaders()).toEqual([firstReader]);
});
