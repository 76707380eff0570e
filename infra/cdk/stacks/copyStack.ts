/**
 * The stack with the copy of the archive in another region, from which a cluster can be created if the home region is
 * lost.
 */
import { type CfnCustomResource, CfnOutput, RemovalPolicy, Stack, type StackProps } from 'aws-cdk-lib';
import { LogGroup, RetentionDays } from 'aws-cdk-lib/aws-logs';
import type { Construct } from 'constructs';
import { createCustomResources } from '../customResources/customResources.ts';
import { copyName } from '../names.ts';
import type { Bundles } from '../operations/builtBundles.ts';
import { allowing, joined, resourcesAtHome } from '../operations/grants.ts';
import type { Settings } from '../settings/settings.ts';
import { createArchiveCopy } from './storage.ts';

interface CopyStackProps extends StackProps {
  readonly settings: Settings;
  readonly bundles: Bundles;
  /** Undefined if the app is synthesized without a region. Nothing tells two clusters of one name apart then. */
  readonly homeRegion: string | undefined;
}

export class CopyStack extends Stack {
  constructor(scope: Construct, id: string, { settings, bundles, homeRegion, ...props }: CopyStackProps) {
    super(scope, id, { ...props, stackName: id, description: `etcd cluster ${settings.cluster}: copy of the archive` });
    const bucket = createArchiveCopy(this, settings);
    // That includes the bucket's policy.
    if (homeRegion !== undefined) bucket.node.addDependency(this.#recordOwner(settings, bundles, homeRegion));
    new CfnOutput(this, 'ArchiveCopy', {
      value: bucket.bucketName,
      description: 'S3 bucket for the setting restoreFrom',
    });
  }

  #recordOwner({ cluster, lambdaRuntime }: Settings, bundles: Bundles, homeRegion: string): CfnCustomResource {
    // Without a name, because a clone or members in this region have the usual one.
    const logGroup = new LogGroup(this, 'TasksLog', {
      retention: RetentionDays.SIX_MONTHS,
      removalPolicy: RemovalPolicy.DESTROY,
    });
    const atHome = resourcesAtHome(this, cluster, [homeRegion]);
    const { create } = createCustomResources(this, atHome, { code: bundles.tasks, logGroup, runtime: lambdaRuntime });
    const copy = copyName(cluster, this.region, this);
    const copyArn = this.formatArn({ service: 's3', region: '', account: '', resource: copy });
    return create('CopyOwner', {
      properties: { HomeRegion: homeRegion, CopyBucket: copy },
      grant: joined(
        allowing({ actions: ['s3:ListBucket'], resources: [copyArn, atHome.bucket.bucketArn] }),
        allowing({ actions: ['cloudformation:DescribeStacks'], resources: [this.stackId] }),
      ),
    });
  }
}
