/** Which image Maintenance and other launches use. */

import { expect, test } from '@jest/globals';
import { overdueMetric } from '#model/record/maintenanceRecord.ts';
import { metricNamespace } from '#model/reports/metrics.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { imagesOf } from '../../../infra/local/aws/ec2/images.ts';
import { succeeds, type TestCluster } from '../support/cluster.ts';
import { runRotation } from '../support/executions.ts';
import { groupOf, settled } from '../support/group.ts';
import { dayMs, foundLongAgo, maintain, publishImage, runningImages } from '../support/maintenance.ts';
import { auditTrail, itemOf } from '../support/record.ts';
import { createCluster, deploy, emergencyImage, inSeconds, patching, readVersions } from './maintainedCluster.ts';

/** Returns the highest value that the alarm has seen. */
function overdue(cluster: TestCluster): unknown {
  const metric = {
    Namespace: metricNamespace,
    MetricName: overdueMetric,
    Dimensions: [{ Name: 'Cluster', Value: 'etcd' }],
  };
  const period = {
    StartTime: new Date(Date.now() - dayMs / 2),
    EndTime: new Date(Date.now() + 1),
    Period: 86_400,
    Statistics: ['Maximum'],
  };
  const { GetMetricStatistics } = cluster.localAws.services.cloudWatch.operations;
  return GetMetricStatistics?.({ ...metric, ...period }, { accessKeyId: '', arn: '' });
}

test('without a window, it reports once and changes nothing; a new window keeps the image until a trial', async () => {
  const cluster = await createCluster({}, { opened: (aws) => publishImage(aws, { atMs: Date.now() - 31 * dayMs }) });
  const [before, [old]] = [await groupOf(cluster), runningImages(cluster)];
  const image = publishImage(cluster.localAws);
  for (const _day of [1, 2]) await succeeds(maintain(cluster, { scheduled: true }));
  expect(await groupOf(cluster)).toEqual(before);
  expect((await auditTrail(cluster)).filter(({ event }) => event === 'maintenance')).toMatchObject([
    { why: 'overdue', what: expect.stringMatching(`31 days old, and ${image}`) },
    { why: 'pending', what: expect.stringContaining(latestPatch('3.5')) },
    { why: 'pending', what: expect.stringContaining('support') },
  ]);
  expect(overdue(cluster)).toMatchObject({ Datapoints: [{ Maximum: 1 }] });
  expect(await runRotation(cluster, { reason: 'new', newImage: true })).toMatchObject({ error: 'InvalidInput' });
  await deploy(cluster, patching);
  expect(await emergencyImage(cluster)).toBe(old);
  await deploy(cluster, {});
  expect(await emergencyImage(cluster)).toBe(image);
});

test('a trial that cannot take back its image leaves it to no other launch', async () => {
  const cluster = await createCluster(patching);
  const [old] = runningImages(cluster);
  publishImage(cluster.localAws);
  cluster.localAws.services.disturbances.add({
    service: 'ec2',
    operation: 'DescribeImages',
    event: /addInstance/,
    kind: 'error',
    statusCode: 400,
    code: 'Blocked',
  });
  expect(await runRotation(cluster, { reason: 'trial', newImage: true })).toMatchObject({ error: 'Blocked' });
  await settled(cluster, 3, 300_000);
  expect(await emergencyImage(cluster)).toBe(old);
});

test('with a pinned image, it replaces only instances with scheduled events, until the setting names an older image', async () => {
  const cluster = await createCluster({ ...patching, image: 'ami-22222222' });
  publishImage(cluster.localAws);
  const [retiring = '', ...others] = (await groupOf(cluster)).instances;
  const notice = (id: string, Code: string, Description: string) =>
    cluster.localAws.services.ec2.announce(id, { events: [{ Code, Description, NotBefore: inSeconds(86_400).until }] });
  notice(retiring, 'instance-stop', 'degraded hardware');
  notice(others[0] ?? '', 'instance-retirement', '[Canceled] degraded hardware');
  notice(others[1] ?? '', 'system-reboot', 'scheduled reboot');
  await succeeds(maintain(cluster, {}));
  expect((await itemOf(cluster, 'rotation'))?.replaced).toHaveLength(2);
  expect((await groupOf(cluster)).instances.filter((id) => [retiring, ...others].includes(id))).toEqual([others[0]]);
  expect(runningImages(cluster)).toEqual(Array(3).fill('ami-22222222'));
  await deploy(cluster, { ...patching, image: 'ami-11111111' });
  await succeeds(maintain(cluster, {}));
  expect(runningImages(cluster)).toEqual(Array(3).fill('ami-11111111'));
});

test('it patches one member on arm64, whose image was deregistered', async () => {
  // The second join waits for the first change to settle, and 15 s as a learner. That takes about 30 s.
  const settings = { ...patching, architecture: 'arm64', memberHealthyTimeoutSeconds: 60 };
  const cluster = await createCluster(settings, { members: 1 });
  await foundLongAgo(cluster, latestPatch('3.5'));
  imagesOf(cluster.localAws.context).delete(runningImages(cluster)[0] ?? '');
  const image = publishImage(cluster.localAws, { architecture: 'arm64' });
  publishImage(cluster.localAws);
  await succeeds(maintain(cluster, {}));
  await settled(cluster, 1);
  expect([await readVersions(cluster), runningImages(cluster)]).toEqual([[latestPatch('3.5')], [image]]);
});

test('each of two regions proves its own image', async () => {
  const cluster = await createCluster(patching, { members: [2, 1] });
  const [home, second] = cluster.localAws.regions().map((region) => publishImage(region));
  await succeeds(maintain(cluster, {}));
  expect(runningImages(cluster)).toEqual([home, home, second]);
});

test('the first check after the image of the group is gone raises the alarm', async () => {
  const cluster = await createCluster({}, { members: 1 });
  const [image = ''] = runningImages(cluster);
  publishImage(cluster.localAws);
  imagesOf(cluster.localAws.context).delete(image);
  await succeeds(maintain(cluster, { scheduled: true }));
  const gone = { subject: image, overdue: true, text: expect.stringContaining('would not be replaced') };
  expect((await itemOf(cluster, 'maintenance'))?.pending).toContainEqual(expect.objectContaining(gone));
  expect(overdue(cluster)).toMatchObject({ Datapoints: [{ Maximum: 1 }] });
});
