/** Deploys a clone into the local AWS of its source, with the operator's hosted zone. */
import { DescribeExecutionCommand, SFNClient } from '@aws-sdk/client-sfn';
import { expect } from '@jest/globals';
import type { LocalAws } from '../../../infra/local/aws/localAws.ts';
import { newFolder } from '../../folders.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { etcd } from '../support/archive.ts';
import { eventually, sdkOptions, type TestCluster } from '../support/cluster.ts';
import { type Finished, startCommand } from '../support/commands.ts';

export const cloneRegion = 'eu-west-3';
export const hostedZone = { name: 'shared.internal', id: 'Z0123456789ABC' };
export const domain = `etcd.${hostedZone.name}`;
/** The settings of both the source and the clone. */
export const common = { etcdVersion: etcd, tls: true, recordTtlSeconds: 1, hostedZone };

/** The operator's zone, with a VPC of clients. */
export function createZone({ services: { route53 } }: LocalAws): void {
  const vpcs = [{ VPCId: 'vpc-0123456789abcdef0', VPCRegion: cloneRegion } as const];
  const zone = route53.zones.create({ name: hostedZone.name, callerReference: 'operator', vpcs });
  route53.zones.delete(zone.id);
  route53.zones.replace({ ...zone, id: hostedZone.id });
}

export async function expectSuccess(running: Promise<Finished>): Promise<void> {
  const { code, text } = await running;
  expect(code === 0 ? 'succeeded' : text).toBe('succeeded');
}

/** Returns the assembly of a cluster with another home region. */
export async function synthesizeIn({ localAws }: TestCluster, region: string, given: object): Promise<string> {
  const { account } = localAws.context;
  const assembly = newFolder();
  const settings = JSON.stringify(given);
  const env = { ...process.env, CDK_DEFAULT_ACCOUNT: account, CDK_DEFAULT_REGION: region, CDK_VALIDATION: 'false' };
  await expectSuccess(
    startCommand(process.execPath, ['infra/synthesize.ts', '--outdir', assembly, '--settings', settings], { env })
      .ended,
  );
  return assembly;
}

/** Returns the output of the clone's bootstrap, or the cause of its failure. */
export async function bootstrapClone(source: TestCluster, region: string, ofClone: object): Promise<string> {
  const { localAws } = source;
  const all = { cluster: 'etcd', ...common, ...ofClone };
  await localAws.deploy(await synthesizeIn(source, region, all));
  const states = new SFNClient(sdkOptions(localAws, region));
  onTestFinished(() => states.destroy());
  const executionArn = localAws.stackOutputs[`etcd-${all.cluster}`]?.FirstExecutionArn;
  const { output, cause } = await eventually(
    'the bootstrap of the clone',
    async () => {
      const execution = await states.send(new DescribeExecutionCommand({ executionArn }));
      return execution.status !== 'RUNNING' && execution;
    },
    120_000,
  );
  return output ?? cause ?? '';
}
