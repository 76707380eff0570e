/** Synthesizes the construct with parameters for the assets' bucket, the VPC and the subnets. */
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  App,
  CfnParameter,
  type CfnResource,
  CfnWaitConditionHandle,
  Fn,
  type IReusableStackSynthesizer,
  Stack,
} from 'aws-cdk-lib';
import { Vpc } from 'aws-cdk-lib/aws-ec2';
import { bundlesContext } from '../../cdk/operations/builtBundles.ts';
import { buildBundles } from '../../cdk/operations/bundles.ts';
import { tasksLogId } from '../../cdk/operations/functions.ts';
import { mostTemplateBytes } from '../../cdk/stacks/limits.ts';
import { EtcdCluster } from '../../etcdCluster.ts';
import { isPackaged } from '../../package/packaged.ts';
import { defaultBundlesFolder } from '../../synthesize.ts';
import { markerKey, parameterNames } from './names.ts';
import type { ExportPlan } from './plan.ts';
import { ExportSynthesizer } from './synthesizer.ts';

export interface Synthesized {
  readonly template: string;
  /** By their paths in the export. */
  readonly assets: ReadonlyMap<string, Uint8Array>;
  readonly warnings: readonly string[];
}

/** The CDK's command sets these for an app. They would make the files depend on the shell. */
const variablesOfCdk = ['CDK_DEFAULT_ACCOUNT', 'CDK_DEFAULT_REGION', 'CDK_CONTEXT_JSON', 'CDK_OUTDIR'];

/** @throws Fault `InvalidInput` if the stack would exceed a limit of AWS */
export function synthesizeExport(plan: ExportPlan): Synthesized {
  for (const name of variablesOfCdk) delete process.env[name];
  const bundles = String(plan.context[bundlesContext] ?? defaultBundlesFolder());
  if (!isPackaged) buildBundles(bundles);
  using outdir = mkdtempDisposableSync(join(tmpdir(), 'etcd-appliance-export-'));
  const synthesizer = new ExportSynthesizer(plan.settings.cluster);
  const context = { ...plan.context, [bundlesContext]: bundles };
  // The types of the CDK do not hold with `exactOptionalPropertyTypes`.
  const defaultStackSynthesizer = synthesizer as IReusableStackSynthesizer;
  const app = new App({ analyticsReporting: false, context, outdir: outdir.path, defaultStackSynthesizer });
  const cluster = createCluster(app, plan);
  const artifact = app.synth().getStackArtifact(cluster.stack.artifactId);
  const entries = [...cluster.node.metadata, ...artifact.messages.map(({ entry }) => entry)];
  const texts = (wanted: string) => entries.flatMap(({ type, data }) => (type === wanted ? String(data) : []));
  const errors = texts('aws:cdk:error');
  if (errors.length > 0) throw new Error(`the synthesis failed: ${errors.join('; ')}`);
  const template = indentWithinLimit(readFileSync(artifact.templateFullPath, 'utf8'));
  return { template, assets: synthesizer.assets, warnings: texts('aws:cdk:warning') };
}

/** Indents a template as far as CloudFormation's limit allows, so that a change of it can be reviewed. */
export function indentWithinLimit(template: string): string {
  const indented = [2, 1].map((spaces) => `${JSON.stringify(JSON.parse(template), null, spaces)}\n`);
  return indented.find((text) => Buffer.byteLength(text) <= mostTemplateBytes) ?? template;
}

function createCluster(app: App, { properties, subnets, returnsTo, marker }: ExportPlan): EtcdCluster {
  // The construct needs its VPC before its stack exists. So the VPC is in another stack, and refers to the parameters by
  // their names.
  const outside = new Stack(app, 'Outside', returnsTo === null ? {} : { env: returnsTo });
  // That stack is not exported, but the CDK's validation refuses one without resources.
  new CfnWaitConditionHandle(outside, 'Placeholder');
  const indexes = Array.from({ length: subnets }, (_, index) => index);
  const vpc = Vpc.fromVpcAttributes(outside, 'Vpc', {
    vpcId: Fn.ref(parameterNames.vpc),
    privateSubnetIds: indexes.map((index) => Fn.ref(parameterNames.subnet(index))),
    availabilityZones: indexes.map((index) => Fn.ref(parameterNames.zone(index))),
  });
  const cluster = new EtcdCluster(outside, 'Cluster', { ...properties, vpc });
  const { stack } = cluster;
  const declare = (name: string, type: string, description: string) =>
    new CfnParameter(stack, name, { type, description });
  declare(parameterNames.bucket, 'String', 'S3 bucket in this region to which the exported folder was copied');
  declare(parameterNames.vpc, 'AWS::EC2::VPC::Id', 'VPC of the members');
  for (const index of indexes) {
    const subnet = parameterNames.subnet(index);
    declare(subnet, 'AWS::EC2::Subnet::Id', 'Private subnet of the members, with outbound access');
    declare(parameterNames.zone(index), 'AWS::EC2::AvailabilityZone::Name', `Availability Zone of ${subnet}`);
  }
  declareDigest(stack);
  stack.addMetadata(markerKey, marker);
  return cluster;
}

/**
 * The module says why it sets this parameter. It is in the metadata of a resource, whose change CloudFormation counts as
 * an update (API reference: ResourceTargetDefinition), so that the stack always takes a new value.
 */
function declareDigest(stack: Stack): void {
  const description = 'Only for Terraform, which sets the SHA-256 of the template, and the newest image';
  const { valueAsString } = new CfnParameter(stack, parameterNames.digest, { default: 'none', description });
  (stack.node.findChild(tasksLogId).node.defaultChild as CfnResource).addMetadata(parameterNames.digest, valueAsString);
}
