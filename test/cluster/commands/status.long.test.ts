/** `etcd-appliance status` against a running cluster. */
import { ResumeProcessesCommand, SuspendProcessesCommand } from '@aws-sdk/client-auto-scaling';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { eventually, openTestCluster, succeeds, type TestCluster, within } from '../support/cluster.ts';
import { keepEndpoints, startCli, startCommand } from '../support/commands.ts';
import { withGroup } from '../support/group.ts';
import { hangEtcd } from '../support/instanceFaults.ts';

const release = latestPatch('3.5');

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await openTestCluster({ members: 3, etcd: release, tls: true });
  keepEndpoints(cluster);
});
afterAll(() => cluster?.close());

const status = (...args: string[]) => startCli(cluster, 'status', ...args).ended;

test('the command exits with 1 before the cluster is created', async () => {
  const { code, stdout } = await status();
  expect([code, stdout]).toEqual([1, expect.stringContaining('docs/runbook.md#')]);
  await succeeds(cluster.ended(cluster.firstExecution));
});

test('the command exits with 0 for a healthy cluster and shows its state', async () => {
  // The leader's agent creates the DNS records within seconds. An alarm from before the bootstrap can take minutes to clear.
  const stdout = await within(300_000, 'no problem and no alarm', async () => {
    const seen = await status();
    return seen.code === 0 && !/^Alarm: /m.test(seen.stdout)
      ? seen.stdout
      : Promise.reject(new Error(seen.stdout + seen.stderr));
  });
  for (const { instanceId } of await cluster.localAws.instances()) expect(stdout).toContain(instanceId);
  expect(stdout.match(new RegExp(`${release} {2}TLS +(leader|follower) +healthy`, 'g'))).toHaveLength(3);
  expect(stdout).toMatch(/Lock +free/);
  // Three addresses, three services, the marker, and the four lasting names with their markers.
  expect(stdout).toMatch(/DNS +in sync, 15 records/);
  expect(stdout).toMatch(/SUCCEEDED .*ClusterBootstrap/);
  expect(stdout).toContain('No problems found.');
});

test('the command finds a cluster by its stack, as on AWS', async () => {
  const { endpoint, context, credentials } = cluster.localAws;
  const { accessKeyId, secretAccessKey } = credentials;
  const env = {
    ...process.env,
    AWS_ENDPOINT_URL: endpoint,
    AWS_REGION: context.region,
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
  };
  const args = ['infra/cli/main.ts', 'status', '--stack', 'etcd-etcd'];
  const { code, text } = await startCommand(process.execPath, args, { env }).ended;
  expect([code, text]).toEqual([0, expect.stringContaining('No problems found.')]);
});

test('the command exits with 1 for an unhealthy member and names it, also as JSON', async () => {
  const [stopped] = (await cluster.members()).filter(({ status }) => status?.member?.isLeader === false);
  const pid = stopped?.status?.etcd.pid ?? 0;
  const hung = hangEtcd(pid);
  try {
    const seen = await status('--json');
    expect(seen.code).toBe(1);
    const { ok, problems } = JSON.parse(seen.stdout) as { ok: boolean; problems: { text: string; heading: string }[] };
    expect(ok).toBe(false);
    expect(problems).toContainEqual({
      code: 'member-not-healthy',
      heading: 'member-not-healthy',
      ways: [],
      member: stopped?.instanceId,
      text: expect.stringContaining(stopped?.instanceId ?? '?'),
    });
    expect(problems).toContainEqual({
      code: 'quorum-at-risk',
      heading: 'quorum-at-risk',
      ways: [],
      text: expect.stringContaining('2 of 3'),
    });
  } finally {
    hung.end();
  }
});

test('the command exits with 1 while a process of the group is suspended', async () => {
  const ScalingProcesses = ['AZRebalance'];
  await withGroup(cluster, (client, AutoScalingGroupName) =>
    client.send(new SuspendProcessesCommand({ AutoScalingGroupName, ScalingProcesses })),
  );
  const { code, stdout } = await status();
  expect([code, stdout]).toEqual([1, expect.stringContaining('docs/runbook.md#processes-suspended')]);
  await withGroup(cluster, (client, AutoScalingGroupName) =>
    client.send(new ResumeProcessesCommand({ AutoScalingGroupName, ScalingProcesses })),
  );
  await eventually('no problems', async () => (await status()).code === 0);
});

test('the command names services that do not answer and shows the rest', async () => {
  const { disturbances } = cluster.localAws.services;
  const silent = (['states', 'dynamodb', 'autoscaling'] as const).map((service) =>
    disturbances.add({ service, kind: 'error', code: 'AccessDeniedException', statusCode: 400 }),
  );
  const { code, stdout } = await status();
  for (const one of silent) one.remove();
  expect(code).toBe(1);
  expect(stdout).toMatch(/^the DynamoDB table could not be read: AccessDenied/m);
  expect(stdout).toMatch(/^the executions could not be read from Step Functions: AccessDenied/m);
  expect(stdout).toMatch(/^the Auto Scaling group in eu-west-1 cannot be read: /m);
  expect(stdout).toMatch(/^Lock +not known$/m);
  expect(stdout.match(new RegExp(`${release} {2}TLS +(leader|follower) +healthy`, 'g'))).toHaveLength(3);
});
