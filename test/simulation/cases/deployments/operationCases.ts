/** Operations that depend on a resource of the stack. operations.long.test.ts runs these in simulated time. */
import { expect, test } from '@jest/globals';
import {
  createdCluster,
  prepareTestCluster,
  succeeds,
  type TestClusterOptions,
} from '../../../cluster/support/cluster.ts';
import { entered, rotate, rotateAuthority } from '../../../cluster/support/executions.ts';
import { copyWithBrokenResource } from '../../../cluster/support/failingDeployment.ts';
import { publishImage, runningImages } from '../../../cluster/support/maintenance.ts';
import { firstRelease } from './plan.ts';

const options: TestClusterOptions = { members: 3, etcd: firstRelease, tls: true };

test('no member trusts an authority whose key a rollback could still delete', async () => {
  const cluster = await createdCluster(options);
  const { assembly } = await prepareTestCluster({ ...options, settings: { certificateAuthorityGeneration: 2 } });
  const failing = copyWithBrokenResource(assembly, 'etcd-etcd', cluster.folder);
  await expect(cluster.localAws.deploy(failing, { noRollback: true })).rejects.toThrow('Broken');
  expect(await rotateAuthority(cluster, {})).toMatchObject({
    error: 'PreflightFailed',
    cause: expect.stringContaining('rollback'),
  });

  await cluster.localAws.deploy(assembly);
  await succeeds(rotateAuthority(cluster, {}));
  await cluster.close();
});

test("a window's rotation outlasts the removal of the window, and refuses a new region", async () => {
  const cluster = await createdCluster({ ...options, settings: { maintenanceWindow: 'sun 03:00-05:00' } });
  publishImage(cluster.localAws);
  const execution = await rotate(cluster, { reason: 'new image', newImage: true });
  await entered(cluster, execution, 'Wait until a new member has joined');
  await cluster.localAws.deploy((await prepareTestCluster(options)).assembly);

  const { assembly } = await prepareTestCluster({ ...options, members: [3, 0] });
  await expect(cluster.localAws.deploy(assembly)).rejects.toThrow(/Preflight.*RotateInstances.*region/);
  await succeeds(cluster.ended(execution));
  await cluster.close();
});

test('a rotation continues with the image that a deployment names during its trial', async () => {
  const settings = { maintenanceWindow: 'sun 03:00-05:00' };
  const cluster = await createdCluster({ ...options, settings });
  const [first, second] = [publishImage(cluster.localAws), publishImage(cluster.localAws, { kernel: '6.12' })];
  const image = '/aws/service/ami-amazon-linux-latest/al2023-ami-kernel-6.12-x86_64';
  const { assembly } = await prepareTestCluster({ ...options, settings: { ...settings, image } });
  const execution = await rotate(cluster, { reason: 'new image', newImage: true });
  await entered(cluster, execution, 'Wait until a new member has joined');
  await cluster.localAws.deploy(assembly);
  await succeeds(cluster.ended(execution));
  expect(runningImages(cluster).toSorted()).toEqual([first, second, second].toSorted());
  await cluster.close();
});
