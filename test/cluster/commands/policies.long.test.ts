/** The commands with nothing but the printed policies, for a cluster in two regions. */
import { join } from 'node:path';
import { PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { SFNClient, StopExecutionCommand } from '@aws-sdk/client-sfn';
import { SendCommandCommand, SSMClient } from '@aws-sdk/client-ssm';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { encodeCommand } from '../../../agent/protocol.ts';
import type { OperatorAccess, OperatorPolicy } from '../../../infra/cdk/operatorPolicies.ts';
import { variablesOf } from '../../../infra/local/account/account.ts';
import { applies } from '../../../infra/local/aws/iam/evaluate.ts';
import type { Credentials } from '../../../infra/local/aws/wire/callers.ts';
import { write } from '../../../infra/local/rehearse/kv.ts';
import { expectLabelled } from '../../jest/expectations.ts';
import { createdCluster, eventually, sdkOptions, type TestCluster } from '../support/cluster.ts';
import { type Command, startCommand } from '../support/commands.ts';
import { credentialsWith } from '../support/operators.ts';
import { type Recording, recordAccess } from '../support/permissions.ts';
import { lockOf } from '../support/record.ts';

let cluster: TestCluster;
let access: Recording;
let reading: OperatorPolicy;
let reader: Credentials;
let operator: Credentials;
beforeAll(async () => {
  cluster = await createdCluster({ members: [2, 1], etcd: latestPatch('3.5'), tls: true });
  const printed = async (name: OperatorAccess): Promise<OperatorPolicy> =>
    JSON.parse(await stdoutOf(cluster.localAws.credentials, `policy ${name}`));
  reading = await printed('read');
  reader = credentialsWith(cluster.localAws, 'reader', reading);
  operator = credentialsWith(cluster.localAws, 'operator', await printed('operate'));
  access = recordAccess(cluster.localAws);
  await eventually('no problems', async () => (await start(operator, 'status').ended).code === 0);
});
afterAll(() => cluster?.close());

function start(credentials: Credentials, line: string): Command {
  const env = {
    PATH: process.env.PATH,
    ...variablesOf({ ...cluster.localAws, credentials }),
    AWS_SESSION_TOKEN: credentials.sessionToken,
    ETCD_APPLIANCE_STACK: 'etcd-etcd',
  };
  const main = join(import.meta.dirname, '../../../infra/cli/main.ts');
  return startCommand(process.execPath, [main, ...line.split(' ')], { env, cwd: cluster.folder });
}

async function stdoutOf(credentials: Credentials, line: string): Promise<string> {
  const { code, stdout, text } = await start(credentials, line).ended;
  expectLabelled(code, `${line}: ${text}`).toBe(0);
  return stdout;
}

const refusedTo = (role: string) => access.refused().filter((line) => line.startsWith(`${role} `));
const clientOptions = (credentials: Credentials) => ({ ...sdkOptions(cluster.localAws), credentials });
const upload = (credentials: Credentials, Key: string) =>
  new S3Client(clientOptions(credentials)).send(
    new PutObjectCommand({ Bucket: cluster.outputs.BucketName, Key, Body: 'data' }),
  );
const stop = (credentials: Credentials, executionArn?: string) =>
  new SFNClient(clientOptions(credentials)).send(new StopExecutionCommand({ executionArn }));
const denied = { message: expect.stringContaining('is not authorized') };

test('the operating policy allows a certificate, a backup, a restore and a drill', async () => {
  await stdoutOf(operator, 'client-certificate --name operator');
  expect(await stdoutOf(operator, 'backup')).toMatch(/^Backed up: /m);
  expect(JSON.parse(await stdoutOf(operator, 'restore --prefix /'))).toHaveProperty('kvs');
  await eventually(
    'the plan of a drill',
    async () => (await start(operator, 'drill crash --dry-run').ended).code === 0,
  );
  const [{ address = '' } = {}] = await cluster.localAws.instances();
  await write(address, latestPatch('3.5'), '/written', 'x');
  await eventually('the write', async () => (await stdoutOf(operator, 'history --prefix /')).includes('/written'));
  await stdoutOf(operator, 'top');
  await upload(operator, 'snapshots/etcd.db');
  expect(refusedTo('operator')).toEqual([]);
  await expect(upload(operator, 'base/etcd.db')).rejects.toMatchObject(denied);
  access.forgetRefused();
});

test('the reading policy allows every command that changes nothing and reads no keys', async () => {
  const { group, dns, unread } = JSON.parse(await stdoutOf(reader, 'status --json'));
  const answering = { agent: { health: { verdict: 'healthy' } } };
  expect([group.instances, dns.verdict, unread]).toMatchObject([[answering, answering, answering], 'inSync', []]);
  expect(await stdoutOf(reader, 'list')).toMatch(/etcd-etcd .* ago +healthy/);
  const watch = `bootstrap --watch ${cluster.firstExecution}`;
  for (const line of ['logs', 'users', 'etcdctl', 'policy read', watch]) await stdoutOf(reader, line);
  expect(refusedTo('reader')).toEqual([]);

  // The name of a part that was uploaded late does not prove its times. The command then tries to download it.
  const backups = await start(reader, 'backups').ended;
  const refused = refusedTo('reader');
  expect([backups.code, refused.filter((line) => !/ s3:GetObject \S*\/log\//.test(line))]).toEqual([0, []]);
  expect(backups.text.includes('policy operate')).toBe(refused.length > 0);
});

test('status names the lacking document if a policy allows only that for commands', async () => {
  const earlier = JSON.parse(JSON.stringify(reading).replaceAll('agent-query', 'agent-command'));
  const { code, stdout } = await start(credentialsWith(cluster.localAws, 'earlier', earlier), 'status').ended;
  expect([code, stdout]).toEqual([1, expect.stringMatching(/is not authorized .*document\/etcd-etcd-agent-query/)]);
  expect(access.needed('earlier').filter(({ resource }) => resource.endsWith('agent-command'))).toEqual([]);
});

test.each([
  'upgrade --to 3.6',
  'rotate --reason r --yes',
  'rotate ca --yes',
  'maintain --yes',
  'migrate tls --to both',
  'migrate regions --abandon',
  'recover --yes',
  'restore --prefix / --put',
  'history --prefix /',
  'top',
  'backup',
  'bootstrap',
  'drill crash --yes',
  'client-certificate --name root',
  'client-certificate --dismiss operator',
])('the reading policy is refused %s', async (line) => {
  const { code, stderr } = await start(reader, line).ended;
  expect([code, stderr]).toEqual([1, expect.stringMatching(/is not authorized[\s\S]*policy operate/)]);
});

test('neither policy passes a command to an agent', async () => {
  const [{ instanceId = '' } = {}] = await cluster.localAws.instances();
  const payload = encodeCommand({ command: 'putKeys', id: 'test', input: { object: 'data/keys/absent.json' } });
  const input = { DocumentName: cluster.outputs.DocumentName, InstanceIds: [instanceId] };
  for (const credentials of [reader, operator]) {
    const send = new SendCommandCommand({ ...input, Parameters: { payload: [payload] } });
    await expect(new SSMClient(clientOptions(credentials)).send(send)).rejects.toMatchObject(denied);
  }
  access.forgetRefused();
});

test('only the operating policy stops an operation, and releases its lock', async () => {
  const migration = start(operator, 'migrate tls --to both --pause-between-members 5m');
  const holder = await eventually('the lock', async () => (await lockOf(cluster))?.holder);
  await expect(stop(reader, holder)).rejects.toMatchObject(denied);
  await stop(operator, holder);
  await migration.ended;
  await eventually('the dry run', async () => (await start(reader, 'unlock --dry-run').ended).code === 0);
  expect(await start(reader, 'unlock --yes').ended).toMatchObject({ code: 1, stderr: denied.message });
  expect(await stdoutOf(operator, 'unlock --yes')).toContain('Released: ');
  expect(refusedTo('operator')).toEqual([]);
});

/** No command calls these. test/infra/cli/policies.test.ts has their resources. */
const ofConsoles = [
  'cloudwatch:DescribeAlarmHistory',
  'cloudwatch:GetDashboard',
  'cloudwatch:GetMetricData',
  'cloudwatch:ListDashboards',
  'dynamodb:DescribeTable',
  'dynamodb:ListTables',
  'states:DescribeStateMachine',
  'states:DescribeStateMachineForExecution',
  'states:ListStateMachineAliases',
  'states:ListStateMachineVersions',
  'states:ListStateMachines',
  'states:ListTagsForResource',
  'states:RedriveExecution',
];

test.each(['reader', 'operator'])('the commands above or the consoles use each action of the %s', (role) => {
  const used = [...access.needed('reader'), ...access.needed(role)];
  const unused = (cluster.localAws.services.roles.statementsOf(role) ?? []).flatMap((statement) =>
    statement.actions.filter((action) => !used.some((one) => applies({ ...statement, actions: [action] }, one))),
  );
  // Only the console lists the executions of the internal machines, which have a statement of their own.
  expect(unused.filter((action) => !ofConsoles.includes(action))).toEqual(['states:ListExecutions']);
});
