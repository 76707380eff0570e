/** Moves a cluster to a preset, as docs/accounts.md says. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CloudWatchClient, GetMetricStatisticsCommand } from '@aws-sdk/client-cloudwatch';
import { expect, test } from '@jest/globals';
import { type MemberMetric, metricNamespace } from '#model/reports/metrics.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { createdResources } from '../../../infra/local/aws/cloudformation/resources.ts';
import { readFolder, write } from '../../../infra/local/rehearse/kv.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { createdCluster, prepareTestCluster, sdkOptions, type TestCluster, within } from '../support/cluster.ts';
import { gone, type Member, settled, updateGroup } from '../support/group.ts';

const etcd = latestPatch('3.5');

async function valuesOf(cluster: TestCluster, StartTime: Date, MetricName: MemberMetric, more = {}) {
  const Dimensions = Object.entries({ Cluster: 'etcd', ...more }).map(([Name, Value]) => ({ Name, Value }));
  const period = { StartTime, EndTime: new Date(), Period: 60 };
  const { Datapoints = [] } = await new CloudWatchClient(sdkOptions(cluster.localAws)).send(
    new GetMetricStatisticsCommand({
      Namespace: metricNamespace,
      MetricName,
      Dimensions,
      Statistics: ['Maximum'],
      ...period,
    }),
  );
  return Datapoints.map(({ Maximum = 0 }) => Maximum);
}

test('a preset is refused while the cluster runs, and keeps the data of one that is switched off', async () => {
  const cluster = await createdCluster({ members: 1, etcd });
  onTestFinished(cluster.close);
  const deploy = async (settings: Record<string, unknown>) =>
    deployCluster(cluster.localAws, await prepareTestCluster({ members: 1, etcd, settings }));
  const network = () => createdResources(cluster.localAws.context).filter(({ type }) => /EC2|AutoScaling/.test(type));
  const [old] = (await cluster.members()) as [Member];
  await write(old.address, etcd, 'kept/one', 'value');
  const before = network();
  await expect(deploy({ preset: 'development' })).rejects.toThrow(
    /architecture .* natGateways .*scale the cluster to zero/,
  );
  await expect(deploy({ cidr: '10.7.0.0/16' })).rejects.toThrow(/cidr from 10.42.0.0.*clone/);
  expect(network()).toEqual(before);

  await updateGroup(cluster, { MinSize: 0, DesiredCapacity: 0 });
  await gone(cluster, old.instanceId, 300_000);
  await deploy({ preset: 'development' });
  // CloudWatch rounds the start down to its minute, in which the old member may have sent all metrics.
  const since = new Date(Math.ceil(Date.now() / 60_000) * 60_000);
  await sleep(Number(since) - Date.now());
  await updateGroup(cluster, { MinSize: 1, DesiredCapacity: 1 });
  const [{ address, instanceId }] = (await settled(cluster, 1, 300_000)) as [Member];
  expect((await readFolder(address, etcd, 'kept')).get('kept/one')).toBe('value');
  expect(cluster.localAws.services.ec2.instances().find((one) => one.instanceId === instanceId)?.instanceType).toBe(
    't4g.small',
  );
  expect(network().filter(({ type }) => /NatGateway|EIP/.test(type))).toEqual([]);

  await within(150_000, 'the share of used memory', async () =>
    (await valuesOf(cluster, since, 'MemoryUsed')).some((percent) => percent > 0 && percent <= 100),
  );
  expect(await valuesOf(cluster, since, 'MemoryUsed', { Member: instanceId })).toEqual([]);
  expect(await valuesOf(cluster, since, 'IsLeader')).toEqual([]);
});
