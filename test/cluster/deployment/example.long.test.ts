/** The npm package in a new CDK project: the example, and a second cluster in its VPC. */
import { execFile } from 'node:child_process';
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { appendFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { InvokeCommand, LambdaClient } from '@aws-sdk/client-lambda';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { createdResources } from '../../../infra/local/aws/cloudformation/resources.ts';
import { zonesOf } from '../../../infra/local/aws/ec2/index.ts';
import { type LocalAws, openLocalAws } from '../../../infra/local/aws/localAws.ts';
import { account, homeRegion } from '../../../infra/local/aws/place.ts';
import { newFolder } from '../../folders.ts';
import { eventually } from '../support/cluster.ts';
import { packedFile } from './packed.ts';

const project = join(import.meta.dirname, '../../..');
const app = newFolder();
const run = (program: string, args: string[], env = {}) =>
  promisify(execFile)(program, args, { cwd: app, env: { ...process.env, ...env } });
let localAws: LocalAws;

async function install(): Promise<void> {
  cpSync(join(project, 'examples/lambda-client'), app, { recursive: true });
  const second = `new EtcdCluster(stack, 'Locks', { cluster: 'locks', vpc, members: 1, loadBalancer: true, metricsClients: [service] })`;
  appendFileSync(join(app, 'app.ts'), `${second}.connections.allowDefaultPortFrom(service);\n`);
  const readManifest = (name: string) => readFileSync(join(project, 'node_modules', name, 'package.json'), 'utf8');
  const names = ['aws-cdk-lib', 'constructs', '@aws-sdk/client-lambda', 'esbuild', '@types/node'];
  writeFileSync(join(app, 'package.json'), JSON.stringify({ type: 'module' }));
  await run('npm', [
    'install',
    '--ignore-scripts',
    packedFile(),
    ...names.map((name) => `${name}@${JSON.parse(readManifest(name)).version}`),
  ]);
}
// Outside of all time limits.
await install();

beforeAll(async () => {
  // As `cdk init` sets them.
  const flags = readFileSync(join(app, 'node_modules/aws-cdk-lib/recommended-feature-flags.json'), 'utf8');
  const zones = { [`availability-zones:account=${account}:region=${homeRegion}`]: zonesOf(homeRegion) };
  await run('node', ['app.ts'], {
    CDK_DEFAULT_ACCOUNT: account,
    CDK_DEFAULT_REGION: homeRegion,
    CDK_OUTDIR: 'cdk.out',
    CDK_CONTEXT_JSON: JSON.stringify({ ...JSON.parse(flags), ...zones }),
  });
  localAws = await openLocalAws({ folder: newFolder() });
  await localAws.deploy(join(app, 'cdk.out'));
});
afterAll(() => localAws?.close());

const ofService = (type: string) =>
  createdResources(localAws.context).find((one) => one.stackName === 'Shop' && one.type === type)?.physicalId ?? '';

test('a CommonJS project, as `cdk init` creates it, can load the construct', async () => {
  const { stdout } = await run('node', ['--input-type=commonjs', '-p', "typeof require('etcd-appliance').EtcdCluster"]);
  expect(stdout).toBe('function\n');
});

test('the app has valid types', async () => {
  const options = ['--noEmit', '--strict', '--skipLibCheck', '--module', 'nodenext', '--types', 'node'];
  const check = () => run(join(project, 'node_modules/.bin/tsc'), [...options, 'app.ts', 'handler.ts']);
  await check();
  appendFileSync(join(app, 'app.ts'), "new EtcdCluster(stack, 'Wrong', { members: 4 });\n");
  await expect(check()).rejects.toMatchObject({ stdout: expect.stringContaining("Type '4' is not assignable") });
});

test.each(['etcd-orders', 'etcd-locks'])('the command of the package finds %s healthy', async (stack) => {
  const { endpoint, credentials, context } = localAws;
  const env = {
    AWS_ENDPOINT_URL: endpoint,
    AWS_REGION: context.region,
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
  };
  await eventually('no problems', () => run('npx', ['etcd-appliance', 'status', '--stack', stack], env));
});

test('the help of a command names the package', async () => {
  const { stdout } = await run('npx', ['etcd-appliance', 'upgrade', '--help']);
  expect(stdout).toMatch(/^Usage: npx etcd-appliance upgrade --to/);
});

test('the service gets a certificate by its role, and writes a key', async () => {
  const { lambda } = localAws.services;
  const { payload } = await lambda.invoke(ofService('AWS::Lambda::Function'), { key: 'a', value: 'b' });
  expect(payload).toEqual({ revision: expect.any(String) });
});

test('its role gets no certificate with another name', async () => {
  const { endpoint, context, services } = localAws;
  const roleName = ofService('AWS::IAM::Role');
  const credentials = services.callers.credentialsOf(`arn:aws:sts::${context.account}:assumed-role/${roleName}/test`);
  const lambda = new LambdaClient({ endpoint, credentials, region: context.region });
  const key = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ type: 'spki', format: 'pem' });
  const certifier = `arn:aws:lambda:${context.region}:${context.account}:function:etcd-orders-client-certifier`;
  const invoke = (alias: string) =>
    lambda.send(new InvokeCommand({ FunctionName: certifier + alias, Payload: JSON.stringify({ key, name: 'root' }) }));
  const { certificate } = JSON.parse((await invoke(':shop')).Payload?.transformToString() ?? '');
  expect(new X509Certificate(certificate).subject).toBe('CN=shop');
  for (const alias of ['', ':root']) await expect(invoke(alias)).rejects.toThrow('not authorized');
});

test('the command issues and renews a certificate with the role of the service', async () => {
  const { endpoint, context, services } = localAws;
  const session = `arn:aws:sts::${context.account}:assumed-role/${ofService('AWS::IAM::Role')}/test`;
  const { accessKeyId, secretAccessKey, sessionToken } = services.callers.credentialsOf(session);
  const env = {
    AWS_ENDPOINT_URL: endpoint,
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    AWS_SESSION_TOKEN: sessionToken,
  };
  const alias = `arn:aws:lambda:${context.region}:${context.account}:function:etcd-orders-client-certifier:shop`;
  const request = async (...more: string[]) => {
    await run('npx', ['etcd-appliance', 'client-certificate', '--certifier', alias, '--out', 'tls', ...more], env);
    return new X509Certificate(readFileSync(join(app, 'tls/shop.crt')));
  };
  const [first, renewed] = [await request(), await request('--renew')];
  expect([renewed.subject, renewed.publicKey.equals(first.publicKey)]).toEqual(['CN=shop', true]);
  expect(renewed.serialNumber).not.toBe(first.serialNumber);
});

test('each cluster sends its events', async () => {
  const clusters = () => new Set(localAws.services.eventBus.received().map(({ detail }) => detail.cluster));
  await eventually('events of both clusters', async () => clusters().has('orders') && clusters().has('locks'));
});
