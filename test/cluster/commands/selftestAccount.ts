/** Runs `etcd-appliance selftest` with the real `cdk deploy`, in an account that has the operator's own cluster. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DescribeTableCommand } from '@aws-sdk/client-dynamodb';
import { expect } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { bootstrapCdk } from '../../../infra/local/account/account.ts';
import { createdResources } from '../../../infra/local/aws/cloudformation/resources.ts';
import { stackOf } from '../../../infra/local/aws/cloudformation/stacks.ts';
import type { LocalRegion } from '../../../infra/local/aws/localAws.ts';
import { newFolder } from '../../folders.ts';
import { startSelftest } from '../../infra/cli/selftest/selftest.ts';
import { expectLabelled } from '../../jest/expectations.ts';
import { createdCluster, type TestCluster, within } from '../support/cluster.ts';
import { keepEndpoints, problemsNow } from '../support/commands.ts';

export const second = 'eu-central-1';
let own: TestCluster;
let before: Awaited<ReturnType<typeof inAccount>>;

export async function createOwnCluster(): Promise<TestCluster> {
  own = await createdCluster({ members: 1, etcd: latestPatch('3.5'), tls: true });
  keepEndpoints(own);
  bootstrapCdk(own.localAws);
  own.localAws.services.autoscaling.rebalanceAfter(0);
  bootstrapCdk(await own.localAws.region(second));
  await within(120_000, 'the names of the cluster', async () =>
    own.localAws.services.route53.zones.all().some((zone) => JSON.stringify(zone).includes('endpoint-1')),
  );
  await within(120_000, 'no problems', async () => (await problemsNow(own)).length === 0);
  before = await inAccount();
  return own;
}

export const closeOwnCluster = () => own?.close();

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
export async function start(args: readonly string[] = [], settings = {}) {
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

export async function expectOnlyOwnCluster(name: string): Promise<void> {
  expect(await inAccount()).toEqual(before);
  const table = own.localAws.services.dynamodbClient.send(new DescribeTableCommand({ TableName: `etcd-${name}` }));
  await expect(table).rejects.toMatchObject({ name: 'ResourceNotFoundException' });
  expect(stackOf(own.localAws.context, `etcd-${name}`)).toBeNull();
  expect(await problemsNow(own)).toEqual([]);
}

/** Returns the names of the steps with this result. */
export const stepsThat = (result: string, report: string) =>
  [...report.matchAll(/^\| ([\w ]+) \| \S+Z \| [\d mins]+ \| (\w+) \|/gm)].flatMap(([, step, is]) =>
    is === result ? [step] : [],
  );

/** A busy machine can miss the limits of a drill, so only tests in simulated time assert them. */
export const lateDrills = (report: string) =>
  [...report.matchAll(/^## Failure in: (drill \w+)\n\n~~~~\n.*GuaranteeMissed/gm)].map(([, step]) => step);

/** Returns the report of a run in which only these steps have failed, apart from late drills. */
export async function reportOfRun(selftest: Awaited<ReturnType<typeof start>>, failures: readonly string[] = []) {
  const { code, text } = await selftest.ended;
  const report = selftest.report();
  const failed = [...failures, ...lateDrills(report)];
  expectLabelled([code, stepsThat('failed', report)], text).toEqual([failed.length === 0 ? 0 : 1, failed]);
  return report;
}
