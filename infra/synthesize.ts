/**
 * Writes the cloud assembly. `cdk synth` uses it through app.ts. The local cluster and tests run
 * `node infra/synthesize.ts --outdir DIR --settings JSON --bundles DIR`.
 */
import { existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { App, Aspects, type Environment, type Stack, Tags } from 'aws-cdk-lib';
import { AwsSolutionsChecks } from 'cdk-nag';
import { Fault } from '#etcd/faults.ts';
import { stackNames } from './names.ts';
import { connectNetworks } from './network/network.ts';
import { type Bundles, bundlesIn } from './operations/bundles.ts';
import { refuseOtherRegion } from './settings/contradictions.ts';
import { parseSettings, type Settings, settingsFromContext } from './settings/settings.ts';
import { ClusterStack } from './stacks/clusterStack.ts';
import { CopyStack } from './stacks/copyStack.ts';
import { PeeringStack } from './stacks/peeringStack.ts';
import { SecondRegionStack } from './stacks/secondRegionStack.ts';

/**
 * Creates the app with its stacks. The synthesis checks them with cdk-nag's AwsSolutions pack.
 * @param bundles folder with the bundles of these sources, or an empty folder for them. Default: a temporary folder
 */
export function createApp(settings: Settings | undefined, outdir?: string, bundles = temporaryFolder()): App {
  const app = new App({ analyticsReporting: false, ...(outdir !== undefined && { outdir }) });
  const chosen = settings ?? parseSettings(settingsFromContext(contextOf(app)));
  createStacks(app, chosen, bundlesIn(bundles));
  for (const [key, value] of Object.entries(chosen.tags)) Tags.of(app).add(key, value);
  Aspects.of(app).add(new AwsSolutionsChecks({ verbose: true }));
  return app;
}

/**
 * Creates one stack for a cluster in one region. For two regions, it creates one in each, and one that connects them.
 */
function createStacks(app: App, settings: Settings, bundles: Bundles): void {
  const { cluster, home, regions } = settings;
  const shared = { settings, bundles };
  const env = environmentOf((regions ?? [home]).some(({ vpcId }) => vpcId !== undefined));
  if (regions === undefined) {
    const { volumeKeyArn } = home;
    refuseOtherRegion(process.env.CDK_DEFAULT_REGION, {
      volumeKeyArn,
      alarmTopicArn: settings.alarmTopicArn,
      'adopt.secretArn': settings.adopt?.secretArn,
    });
    createCopyStack(app, settings, new ClusterStack(app, stackNames.home(cluster), { ...shared, env }));
    return;
  }
  const [{ region: homeRegion }, { region: secondRegion }] = regions;
  // `cdk destroy` deletes dependent stacks first. Without protection, the connection would be deleted before
  // CloudFormation refuses the rest.
  const each = { ...shared, terminationProtection: true };
  const atHome = { env: { ...env, region: homeRegion } };
  const elsewhere = { env: { ...env, region: secondRegion } };
  const first = new ClusterStack(app, stackNames.home(cluster), { ...each, ...atHome });
  createCopyStack(app, settings, first);
  const second = new SecondRegionStack(app, stackNames.second(cluster, secondRegion), {
    ...each,
    ...elsewhere,
    regions,
    homeNetwork: first.network,
  });
  connectNetworks(regions, first.network, second.network);
  first.preflight.judgeAlso(secondRegion, second.preflight);
  const networks = [first.network, second.network] as const;
  // `cdk destroy --all` deletes in reverse order. The home region must be last, because members in the second region
  // need it to leave.
  second.addStackDependency(first);
  const peering = new PeeringStack(app, stackNames.peering(cluster), { ...each, ...atHome, regions, networks });
  peering.addStackDependency(second);
}

/** Creates the stack for the setting `copyRegion`. S3 accepts the rules for the copy only if its bucket exists. */
function createCopyStack(app: App, settings: Settings, home: Stack): void {
  const { cluster, copyRegion: region } = settings;
  if (region !== undefined)
    home.addStackDependency(
      new CopyStack(app, stackNames.copy(cluster), settings, { env: { ...environmentOf(false), region } }),
    );
}

/** Folder for the bundles, until the synthesis has copied them to the assembly. */
function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'etcd-appliance-bundles-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

function contextOf(app: App): Record<string, unknown> {
  return app.node.getAllContext() as Record<string, unknown>;
}

/**
 * Returns the account and the region of the deployment, which the CDK knows once there are credentials. With them, the
 * names of the buckets are text in the template, so that a later stack can import a bucket.
 * @param looksUp whether the CDK looks up an existing VPC
 */
function environmentOf(looksUp: boolean): Environment {
  const { CDK_DEFAULT_ACCOUNT: account, CDK_DEFAULT_REGION: region } = process.env;
  if (looksUp && (account === undefined || region === undefined)) {
    throw new Fault(
      'InvalidInput',
      'the setting vpcId requires AWS credentials and a region, because the CDK looks up the VPC',
    );
  }
  return { ...(account !== undefined && { account }), ...(region !== undefined && { region }) };
}

function main(): void {
  const options = { outdir: { type: 'string' }, settings: { type: 'string' }, bundles: { type: 'string' } } as const;
  const { outdir = 'cdk.out', settings = '{}', bundles } = parseArgs({ options }).values;
  const parsed = parseSettings(JSON.parse(settings));
  if (bundles === undefined || existsSync(bundles)) createApp(parsed, outdir, bundles).synth();
  else withFreshBundles(bundles, (fresh) => createApp(parsed, outdir, fresh).synth());
}

/**
 * Creates the bundles in a temporary folder and renames it, so that the target is always complete. Another process may
 * be faster.
 */
function withFreshBundles(folder: string, synth: (fresh: string) => void): void {
  const fresh = `${folder}.${process.pid}`;
  try {
    synth(fresh);
    if (!existsSync(folder)) renameFolder(fresh, folder);
  } finally {
    rmSync(fresh, { recursive: true, force: true });
  }
}

function renameFolder(fresh: string, folder: string): void {
  try {
    renameSync(fresh, folder);
  } catch (error) {
    if (!existsSync(folder)) throw error;
  }
}

if (import.meta.main) main();
