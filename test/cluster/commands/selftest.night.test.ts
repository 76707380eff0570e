/** `npm run selftest` with the real `cdk deploy`, in an account that has the operator's own cluster. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DescribeTableCommand } from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { bootstrapCdk } from '../../../infra/local/account/account.ts';
import { createdResources } from '../../../infra/local/aws/cloudformation/resources.ts';
import { stackOf } from '../../../infra/local/aws/cloudformation/stacks.ts';
import type { LocalRegion } from '../../../infra/local/aws/localAws.ts';
import { newFolder } from '../../folders.ts';
import { startSelftest } from '../../infra/cli/selftest/selftest.ts';
import { expectLabelled } from '../../jest/expectations.ts';
import { createdCluster, type TestCluster, within } from '../support/cluster.ts';
import { type Command, keepEndpoints, problemsNow } from '../support/commands.ts';

const second = 'eu-central-1';
let own: TestCluster;
let before: Awaited<ReturnType<typeof inAccount>>;
beforeAll(async () => {
  own = await createdCluster({ members: 1, etcd: '3.5.36', tls: true });
  keepEndpoints(own);
  bootstrapCdk(own.localAws);
  own.localAws.services.autoscaling.rebalanceAfter(0);
  bootstrapCdk(await own.localAws.region(second));
  await within(120_000, 'the names of the cluster', async () =>
    own.localAws.services.route53.zones.all().some((zone) => JSON.stringify(zone).includes('endpoint-1')),
  );
  await within(120_000, 'no problems', async () => (await problemsNow(own)).length === 0);
  before = await inAccount();
});
afterAll(() => own?.close());

async function inRegion({ context, services, instances }: LocalRegion) {
  const ids = (table: string, where = '') => context.database.prepare(`SELECT id FROM ${table} ${where}`).all();
  const { vpcs, subnets, routeTables, securityGroups } = services.vpcs;
  return {
    resources: createdResources(context).map(({ physicalId }) => physicalId),
    instances: await instances(),
    buckets: services.s3.store.buckets(),
    keys: ids('kms_keys', "WHERE document NOT LIKE '%deletedAt%'"),
    logs: ids('logs_groups'),
    parameters: ids('ssm_parameters'),
    networks: [vpcs, subnets, routeTables, securityGroups].map((table) => table.all()),
    zones: services.route53.zones.all(),
  };
}

const inAccount = () => Promise.all(own.localAws.regions().map(inRegion));

/** Starts a selftest whose cdk.json describes the operator's cluster. */
async function start(args: readonly string[] = [], settings = {}) {
  const folder = newFolder();
  const [cdkJson, file] = [join(folder, 'cdk.json'), join(folder, 'report.md')];
  const { context } = JSON.parse(readFileSync(join(import.meta.dirname, '../../../cdk.json'), 'utf8'));
  const ofOwn = { cluster: 'etcd', restoreFrom: { cluster: 'etcd' }, archiveLockDays: 30, ...settings };
  writeFileSync(cdkJson, JSON.stringify({ context: { ...context, 'etcd-appliance': ofOwn } }));
  const options = ['--yes', '--cdk-json', cdkJson, '--report', file, ...args];
  const command = startSelftest(own.localAws, options, { TMPDIR: folder, CDK_VALIDATION: 'false' });
  const [name] = await command.printed(/selftest-[0-9a-f]{8}/);
  const temporary = () => readdirSync(folder).filter((one) => one.startsWith('etcd-'));
  return { ...command, name, temporary, report: () => readFileSync(file, 'utf8') };
}

/** A terminal sends the signal to the whole process group. */
const signal = ({ child }: Command, name: NodeJS.Signals) => process.kill(-Number(child.pid), name);

async function expectOnlyOwnCluster(name: string): Promise<void> {
  expect(await inAccount()).toEqual(before);
  const table = own.localAws.services.dynamodbClient.send(new DescribeTableCommand({ TableName: `etcd-${name}` }));
  await expect(table).rejects.toMatchObject({ name: 'ResourceNotFoundException' });
  expect(stackOf(own.localAws.context, `etcd-${name}`)).toBeNull();
  expect(await problemsNow(own)).toEqual([]);
}

const halfCreated = (name: string) =>
  within(120_000, 'the bucket and the key', async () =>
    createdResources(own.localAws.context).some(
      ({ stackName, type }) => stackName === `etcd-${name}` && type === 'AWS::KMS::Key',
    ),
  );

/** Returns the names of the steps with this result. */
const stepsThat = (result: string, report: string) =>
  [...report.matchAll(/^\| ([\w ]+) \| \S+Z \| [\d mins]+ \| (\w+) \|/gm)].flatMap(([, step, is]) =>
    is === result ? [step] : [],
  );

/** A busy machine can miss the limits of a drill, so only tests in simulated time assert them. */
const lateDrills = (report: string) =>
  [...report.matchAll(/^## Failure in: (drill \w+)\n\n~~~~\n.*GuaranteeMissed/gm)].map(([, step]) => step);

/** Returns the report of a run in which only these steps have failed, apart from late drills. */
async function reportOfRun(selftest: Awaited<ReturnType<typeof start>>, failures: readonly string[] = []) {
  const { code, text } = await selftest.ended;
  const report = selftest.report();
  const failed = [...failures, ...lateDrills(report)];
  expectLabelled([code, stepsThat('failed', report)], text).toEqual([failed.length === 0 ? 0 : 1, failed]);
  return report;
}

test('a whole run with a preset passes, measures AWS, leaves nothing, and does not change the other cluster', async () => {
  const selftest = await start([], { preset: 'development' });
  const report = await reportOfRun(selftest);
  expect(stepsThat('skipped', report)).toEqual(['rotate']);
  expect([...stepsThat('passed', report), ...lateDrills(report)]).toEqual(
    expect.arrayContaining([
      'gateway user',
      'window',
      'upgrade',
      'drill crash',
      'drill freeze',
      'drill terminate',
      'restore',
      'alarm',
      'events',
      'clean up',
    ]),
  );
  expect(report).toMatch(/region: eu-west-1.*earlier image.*KMS key \S+ which is free until AWS deletes it/s);
  expect(report).toMatch(/becomes a voter .*\| 3 \| \w+ \|/);
  expect(report).not.toContain('not measured');
  expect(report).not.toContain(own.localAws.context.account);
  expect(selftest.temporary()).toEqual([]);
  await expectOnlyOwnCluster(selftest.name);
});

test("with a load balancer in the other cluster's VPC, it changes nothing that it has not created", async () => {
  const { vpcs, elb } = own.localAws.services;
  const [{ vpcId = '' } = {}] = vpcs.vpcs.all();
  elb.timing.leastDrainMs = 0;
  const selftest = await start(['--vpc', vpcId, '--load-balancer']);
  const report = await reportOfRun(selftest);
  expect(report).toMatch(/and the load balancer.*drains a target .*\| 3 \| \w+ \|/s);
  expect(report).not.toContain(vpcId);
  await expectOnlyOwnCluster(selftest.name);
});

test('in two regions, it continues after a failed step, and deletes the stacks of both', async () => {
  const { disturbances } = own.localAws.services;
  const denial = { code: 'AccessDeniedException', statusCode: 400, message: 'denied by a policy' };
  disturbances.add({ service: 'events', operation: 'PutRule', caller: /user\/operator/, kind: 'error', ...denial });
  const selftest = await start(['--second-region', second]);
  const report = await reportOfRun(selftest, ['window']).finally(() => disturbances.removeAll());
  expect(stepsThat('skipped', report)).toEqual([]);
  expect(report).toMatch(/replaced 3 instances.*## Failure in: window.*denied by a policy.*Status after/s);
  await expectOnlyOwnCluster(selftest.name);
});

test('Ctrl-C in the middle of the deployment leaves nothing, also if it is pressed again', async () => {
  const selftest = await start();
  await halfCreated(selftest.name);
  signal(selftest, 'SIGINT');
  await selftest.printed(/ clean up\n/);
  signal(selftest, 'SIGINT');
  const { code, text } = await selftest.ended;
  expectLabelled(code, text).toBe(130);
  expect(selftest.report()).toMatch(
    /\| deploy \|.*\| interrupted \|.*\n\| clean up \|.*\| passed \| deleted the stack/,
  );
  expect(selftest.temporary()).toEqual([]);
  await expectOnlyOwnCluster(selftest.name);
});

test('a refused deployment is reported with its cause, and leaves nothing', async () => {
  const selftest = await start([], { instanceType: 'zz9.large' });
  const { code, text } = await selftest.ended;
  expectLabelled(code, text).toBe(1);
  expect(selftest.report()).toMatch(/## Failure in: deploy.*Preflight.*zz9\.large/s);
  await expectOnlyOwnCluster(selftest.name);
});

test('the printed command cleans up after a run that was killed, also in the second region', async () => {
  const selftest = await start(['--second-region', second]);
  const [, again = ''] = await selftest.printed(/run: npx etcd-appliance selftest (.*)\n/);
  await within(300_000, 'a created cluster', async () => selftest.output().includes('create passed'));
  signal(selftest, 'SIGKILL');
  await selftest.ended;
  const { code, text } = await startSelftest(own.localAws, [...again.split(' '), '--yes']).ended;
  expectLabelled(code, text).toBe(0);
  await expectOnlyOwnCluster(selftest.name);
});

test('--local uses a local AWS of its own, which outlasts Ctrl-C until the stack is deleted', async () => {
  const selftest = await start(['--local']);
  expect(selftest.output()).not.toContain(own.localAws.endpoint);
  await within(300_000, 'the stack', async () => selftest.output().includes('deploy passed'));
  signal(selftest, 'SIGINT');
  const { code, text } = await selftest.ended;
  expect([code, text]).toEqual([130, expect.stringMatching(/clean up passed.*deleted the stack/)]);
  expect(selftest.temporary()).toEqual([]);
});
