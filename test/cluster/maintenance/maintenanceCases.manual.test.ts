/** Maintenance in unusual clusters, and when it fails. */

import { StopExecutionCommand } from '@aws-sdk/client-sfn';
import { afterEach, expect, test } from '@jest/globals';
import { overdueMetric } from '#model/record/maintenanceRecord.ts';
import { metricNamespace } from '#model/reports/metrics.ts';
import { historyOf } from '../../../infra/cli/executions/follow.ts';
import { startedExecution } from '../../../infra/cli/executions/nested.ts';
import { imagesOf } from '../../../infra/local/aws/ec2/images.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import {
  createdCluster,
  prepareTestCluster,
  succeeds,
  type TestCluster,
  type TestClusterOptions,
} from '../support/cluster.ts';
import { entered, rotate, runRotation, stopAt, upgrade } from '../support/executions.ts';
import { groupOf, settled } from '../support/group.ts';
import {
  backedUp,
  dayMs,
  foundLongAgo,
  maintain,
  publishImage,
  runningImages,
  startMaintenance,
} from '../support/maintenance.ts';
import { auditTrail, itemOf, lockOf } from '../support/record.ts';

const usual = { memberHealthyTimeoutSeconds: 30 };
const patching = { maintenanceWindow: 'sun 03:00-05:00', patchEtcd: true };
const inWindow = { ...patching, maintenanceWindow: 'daily 23:59-23:58' };
let cluster: TestCluster;
let deploy: (settings: object) => Promise<unknown>;
afterEach(() => cluster.close());

async function created(settings: object, more: Partial<TestClusterOptions> = {}): Promise<void> {
  const options = (given: object) => ({ members: 3, etcd: '3.5.31', ...more, settings: { ...usual, ...given } });
  cluster = await createdCluster(options(settings));
  deploy = async (given) => deployCluster(cluster.localAws, await prepareTestCluster(options(given)));
  await backedUp(cluster);
}

const versions = async () => (await cluster.members()).map(({ status }) => status?.etcd.version).sort();
const inSeconds = (seconds: number) => ({ until: new Date(Date.now() + seconds * 1_000).toISOString() });

async function expectAtRest(): Promise<void> {
  expect((await lockOf(cluster))?.holder).toBeUndefined();
  expect(await groupOf(cluster)).toMatchObject({ desired: 3, suspended: [] });
}

/** Returns the highest value that the alarm has seen. */
function overdue(): unknown {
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

/** Loses an instance. Returns the image of its replacement. */
async function emergencyImage(): Promise<string | undefined> {
  const { ec2 } = cluster.localAws.services;
  await ec2.lose((await groupOf(cluster)).instances[0] ?? '');
  await settled(cluster, 3, 300_000);
  return ec2.instances().at(-1)?.imageId;
}

test('without a window, it reports once and changes nothing; a new window keeps the image until a trial', async () => {
  await created({}, { opened: (aws) => publishImage(aws, { atMs: Date.now() - 31 * dayMs }) });
  const [before, [old]] = [await groupOf(cluster), runningImages(cluster)];
  const image = publishImage(cluster.localAws);
  for (const _day of [1, 2]) await succeeds(maintain(cluster, { scheduled: true }));
  expect(await groupOf(cluster)).toEqual(before);
  expect((await auditTrail(cluster)).filter(({ event }) => event === 'maintenance')).toMatchObject([
    { why: 'overdue', what: expect.stringMatching(`31 days old, and ${image}`) },
    { why: 'pending', what: expect.stringContaining('3.5.36') },
    { why: 'pending', what: expect.stringContaining('support') },
  ]);
  expect(overdue()).toMatchObject({ Datapoints: [{ Maximum: 1 }] });
  expect(await runRotation(cluster, { reason: 'new', newImage: true })).toMatchObject({ error: 'InvalidInput' });
  await deploy(patching);
  expect(await emergencyImage()).toBe(old);
  await deploy({});
  expect(await emergencyImage()).toBe(image);
});

test('it begins no member after its time, frees the lock, and continues later', async () => {
  await created(patching);
  const image = publishImage(cluster.localAws);
  const { output } = await succeeds(maintain(cluster, inSeconds(5)));
  expect(JSON.parse(output ?? '').steps).toHaveLength(1);
  expect(runningImages(cluster).filter((one) => one === image)).toHaveLength(1);
  await expectAtRest();
  await settled(cluster, 3);

  await foundLongAgo(cluster, '3.5.36');
  expect(await maintain(cluster, inSeconds(2))).toMatchObject({ error: 'TimeIsUp' });
  expect(await versions()).toEqual(['3.5.31', '3.5.31', '3.5.36']);
  await expectAtRest();

  await succeeds(maintain(cluster, {}));
  await settled(cluster, 3);
  expect([await versions(), runningImages(cluster)]).toEqual([Array(3).fill('3.5.36'), Array(3).fill(image)]);
});

test('it completes a patch during which an instance is lost', async () => {
  await created(patching);
  await foundLongAgo(cluster, '3.5.36');
  const execution = await startMaintenance(cluster, {});
  await entered(cluster, execution, 'Install the release');
  await cluster.localAws.services.ec2.lose((await groupOf(cluster)).instances[0] ?? '');
  await succeeds(cluster.ended(execution));
  expect(await versions()).toEqual(Array(3).fill('3.5.36'));
  await expectAtRest();
});

test('it frees the lock of its own stopped rotation, but not that of an operator', async () => {
  await created(patching);
  const [old] = runningImages(cluster);
  publishImage(cluster.localAws);
  await stopAt(cluster, await startMaintenance(cluster, {}), 'Wait until a new member has joined');
  await succeeds(maintain(cluster, { scheduled: true }));
  await expectAtRest();
  await settled(cluster, 3, 300_000);
  expect(await emergencyImage()).toBe(old);

  const holder = await rotate(cluster, { reason: 'maintenance: new image' });
  await stopAt(cluster, holder, 'Wait until a new member has joined');
  expect(await maintain(cluster, {})).toMatchObject({
    error: 'PreflightFailed',
    cause: expect.stringContaining(holder),
  });
  expect(await lockOf(cluster)).toMatchObject({ holder });
});

/** Stops this execution or the one below it of that machine, with an error of the operator's own, as the console offers. */
async function stopBelow(executionArn: string, machine: string): Promise<void> {
  if (executionArn.includes(`-${machine}:`))
    return void (await cluster.states.send(new StopExecutionCommand({ executionArn, error: 'Harm' })));
  const nested = (await historyOf(cluster.states, executionArn)).flatMap((event) => startedExecution(event) ?? []);
  return stopBelow(nested.at(-1) ?? '', machine);
}

async function expectIdleWindow(): Promise<void> {
  const before = await lockOf(cluster);
  const { output } = await succeeds(maintain(cluster, { scheduled: true }));
  expect(JSON.parse(output ?? '').waitsFor[0]).toContain("until an operator runs 'maintain'");
  expect(await lockOf(cluster)).toEqual(before);
}

test.each([
  ['RollingUpgrade', 'Pause before the next member'],
  ['UpgradeHop', 'Pause before the next member'],
  ['Maintenance', 'Pause before the next member'],
  ['RollingUpgrade', 'Plan the upgrade'],
  ['Maintenance', 'Plan the upgrade'],
])('after a stop of %s at "%s", only an operator repeats the patch', async (machine, state) => {
  await created(inWindow);
  await foundLongAgo(cluster, '3.5.36');
  const execution = await startMaintenance(cluster, { scheduled: true });
  await entered(cluster, execution, state);
  await stopBelow(execution, machine);
  const end = machine === 'Maintenance' ? { status: 'ABORTED' } : { error: 'MaintenanceStopped' };
  expect(await cluster.ended(execution)).toMatchObject(end);
  await expectIdleWindow();
  await settled(cluster, 3);
  if (state !== 'Plan the upgrade') await succeeds(upgrade(cluster, { action: 'rollBack' }));
  await expectIdleWindow();
  expect(await versions()).toEqual(Array(3).fill('3.5.31'));

  await succeeds(maintain(cluster, {}));
  expect(await versions()).toEqual(Array(3).fill('3.5.36'));
  const image = publishImage(cluster.localAws);
  await succeeds(maintain(cluster, { scheduled: true }));
  expect(runningImages(cluster)).toEqual(Array(3).fill(image));
});

test('a stopped rotation ends it with the group restored', async () => {
  await created(inWindow);
  const before = runningImages(cluster);
  publishImage(cluster.localAws);
  const execution = await startMaintenance(cluster, { scheduled: true });
  await entered(cluster, execution, 'Wait until a new member has joined');
  await stopBelow(execution, 'RotateInstances');
  expect(await cluster.ended(execution)).toMatchObject({ error: 'MaintenanceStopped' });
  await expectAtRest();
  await settled(cluster, 3, 300_000);
  await expectIdleWindow();
  expect(runningImages(cluster)).toEqual(before);
});

test('no window installs a patch again that an operator has taken back', async () => {
  await created(inWindow);
  await foundLongAgo(cluster, '3.5.36');
  await succeeds(maintain(cluster, { scheduled: true }));
  await succeeds(upgrade(cluster, { to: '3.5.31' }));
  await expectIdleWindow();
  expect(await versions()).toEqual(Array(3).fill('3.5.31'));
});

test('it does not begin the only member after its time', async () => {
  await created(patching, { members: 1 });
  await foundLongAgo(cluster, '3.5.36');
  const before = await groupOf(cluster);
  cluster.localAws.services.disturbances.add({
    service: 'dynamodb',
    event: /beginUpgrade/,
    kind: 'delay',
    delayMs: 2_000,
  });
  expect(await maintain(cluster, inSeconds(6))).toMatchObject({ error: 'TimeIsUp' });
  expect([await versions(), await groupOf(cluster)]).toEqual([['3.5.31'], before]);
  expect((await lockOf(cluster))?.holder).toBeUndefined();
});

test('a trial that cannot take back its image leaves it to no other launch', async () => {
  await created(patching);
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
  expect(await emergencyImage()).toBe(old);
});

test('with a pinned image, it replaces only instances with scheduled events, until the setting names an older image', async () => {
  await created({ ...patching, image: 'ami-22222222' });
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
  await deploy({ ...patching, image: 'ami-11111111' });
  await succeeds(maintain(cluster, {}));
  expect(runningImages(cluster)).toEqual(Array(3).fill('ami-11111111'));
});

test('it patches one member on arm64, whose image was deregistered', async () => {
  await created({ ...patching, architecture: 'arm64' }, { members: 1 });
  await foundLongAgo(cluster, '3.5.36');
  imagesOf(cluster.localAws.context).delete(runningImages(cluster)[0] ?? '');
  const image = publishImage(cluster.localAws, { architecture: 'arm64' });
  publishImage(cluster.localAws);
  await succeeds(maintain(cluster, {}));
  await settled(cluster, 1);
  expect([await versions(), runningImages(cluster)]).toEqual([['3.5.36'], [image]]);
});

test('each of two regions proves its own image', async () => {
  await created(patching, { members: [2, 1] });
  const [home, second] = cluster.localAws.regions().map((region) => publishImage(region));
  await succeeds(maintain(cluster, {}));
  expect(runningImages(cluster)).toEqual([home, home, second]);
});
