/** Deployments and their rollbacks keep the capacity of the group, unless they change `members`. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DeleteTableCommand } from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { synthesizedAssembly } from '../../../infra/local/start/assembly.ts';
import { newFolder } from '../../folders.ts';
import { launched, type Template } from '../../infra/cdk/synthesized.ts';
import { createdCluster, type TestCluster } from '../support/cluster.ts';
import { deployAndRollBack } from '../support/failingDeployment.ts';
import { describeGroup, updateGroup } from '../support/group.ts';

const name = 'etcd-etcd';
const etcd = latestPatch('3.5');
const settings = { members: 1, etcdVersion: etcd, tls: false, recordTtlSeconds: 1 };
let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createdCluster({ members: 1, etcd, tls: false });
  // Only the sizes count, so no instance has to follow them.
  const suspendedProcesses = (['Launch', 'Terminate'] as const).map((process) => ({ name: process, reason: 'a test' }));
  cluster.localAws.services.autoscaling.updateGroup(name, { suspendedProcesses });
});
afterAll(() => cluster?.close());

let images = 0;

/**
 * Deploys an assembly with a new image.
 * @param fails after all other resources
 */
async function deploy(assembly: string, fails = false): Promise<void> {
  const copy = newFolder();
  cpSync(assembly, copy, { recursive: true });
  const file = join(copy, `${name}.template.json`);
  const template = JSON.parse(readFileSync(file, 'utf8')) as Template;
  Object.assign(launched(template), { ImageId: `ami-0000000${++images}` });
  writeFileSync(file, JSON.stringify(template));
  await (fails ? deployAndRollBack(cluster, copy) : cluster.localAws.deploy(copy));
}

type Sizes = readonly [least: number, desired: number, most: number];
const resize = ([MinSize, DesiredCapacity, MaxSize]: Sizes) =>
  updateGroup(cluster, { MinSize, DesiredCapacity, MaxSize });
async function sizes() {
  const { MinSize, DesiredCapacity, MaxSize } = await describeGroup(cluster);
  return [MinSize, DesiredCapacity, MaxSize];
}

test.each<[string, Sizes]>([
  ['that is switched off', [0, 0, 2]],
  ['during a rotation', [1, 2, 2]],
  ['that an operator has enlarged', [1, 5, 6]],
])('a cluster %s keeps its sizes', async (_what, live) => {
  await resize(live);
  for (const fails of [true, false]) {
    await deploy(await synthesizedAssembly(settings), fails);
    expect(await sizes()).toEqual(live);
  }
});

test('other members change the sizes, and a rollback changes them back', async () => {
  const larger = await synthesizedAssembly({ ...settings, members: 3 });
  await resize([1, 1, 2]);
  await deploy(larger, true);
  expect(await sizes()).toEqual([1, 1, 2]);
  await deploy(larger);
  expect(await sizes()).toEqual([3, 3, 4]);
  await deploy(await synthesizedAssembly(settings));
  expect(await sizes()).toEqual([1, 1, 2]);
});

test('an update of the table keeps its deletion protection', async () => {
  await deploy(await synthesizedAssembly({ ...settings, tags: { team: 'storage' } }));
  const deleted = cluster.localAws.services.dynamodbClient.send(new DeleteTableCommand({ TableName: name }));
  await expect(deleted).rejects.toThrow('protected against deletion');
});
