/** Clients that only know the load balancer. It takes 10 minutes, because each target drains for 2, as on AWS. */
import { expect, onTestFinished, test } from 'vitest';
import { startClients } from '../../infra/local/rehearse/clients.ts';
import { createdCluster, eventually, succeeds } from './cluster.ts';
import { upgrade } from './executions.ts';
import { expectUpgraded } from './upgrade.ts';

test('during an upgrade, only writes on terminated connections fail', async () => {
  const [from, to] = ['3.5.36', '3.6.17'];
  const settings = { loadBalancer: true, endpointServicePrincipals: ['arn:aws:iam::210987654321:root'] };
  const cluster = await createdCluster({ members: 3, etcd: from, tls: true, settings });
  onTestFinished(cluster.close);
  expect(cluster.outputs.EndpointServiceName).toMatch(/^com\.amazonaws\.vpce\.eu-west-1\.vpce-svc-/);
  const { operations, groups } = cluster.localAws.services.elb;
  const states = () =>
    operations
      .DescribeTargetHealth({ TargetGroupArn: groups.all()[0]?.arn ?? '' })
      .TargetHealthDescriptions.map(({ TargetHealth }) => TargetHealth.State);
  const clients = await startClients(cluster, { from, to, everyMs: 20 });
  await succeeds(upgrade(cluster, { to }));
  const { offered, failed, cut, lost } = await clients.stop();
  expect(lost).toEqual([]);
  expect(offered).toBeGreaterThan(1_000);
  // The others are the writes that etcd drops when the leadership moves.
  expect(failed - cut).toBeLessThan(offered / 1_000);
  await expectUpgraded(cluster, to, 3);
  await eventually('three healthy targets', async () => `${states()}` === 'healthy,healthy,healthy');
});
