/**
 * Writes the cloud assembly. `cdk synth` uses it through app.ts. The local cluster and tests run
 * `node infra/synthesize.ts --outdir DIR --settings JSON --bundles DIR`.
 */
import { existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { App, Aspects } from 'aws-cdk-lib';
import { AwsSolutionsChecks } from 'cdk-nag';
import { temporaryAt } from '../agent/host/files.ts';
import { bundlesContext, packagedBundles } from './cdk/operations/builtBundles.ts';
import { buildBundles } from './cdk/operations/bundles.ts';
import { settingsOfApp } from './cdk/settings/cdkJson.ts';
import { type GivenSettings, parseSettings } from './cdk/settings/settings.ts';
import { EtcdCluster } from './etcdCluster.ts';
import { isPackaged } from './package/packaged.ts';

/**
 * Creates the app with its stacks. The synthesis checks them with cdk-nag's AwsSolutions pack.
 * @param given default: the settings in the context
 * @param bundles folder with the bundles of these sources, or an empty folder for them. Default: a temporary folder,
 * or that of the package
 */
export function createApp(given?: GivenSettings, outdir?: string, bundles = defaultBundlesFolder()): App {
  const context = { [bundlesContext]: bundles };
  const app = new App({ analyticsReporting: false, context, ...(outdir !== undefined && { outdir }) });
  const settings = given ?? settingsOfApp(app.node.getAllContext());
  // Refuses invalid settings before the build, and those fields of the construct that JSON cannot express.
  parseSettings(settings);
  if (!isPackaged) buildBundles(bundles);
  new EtcdCluster(app, 'Cluster', settings);
  Aspects.of(app).add(new AwsSolutionsChecks({ verbose: true }));
  return app;
}

/** A temporary folder lasts until the synthesis has copied the bundles to the assembly. */
export function defaultBundlesFolder(): string {
  if (isPackaged) return packagedBundles;
  const folder = mkdtempSync(join(tmpdir(), 'etcd-appliance-bundles-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

function main(): void {
  const options = { outdir: { type: 'string' }, settings: { type: 'string' }, bundles: { type: 'string' } } as const;
  const { outdir = 'cdk.out', settings = '{}', bundles } = parseArgs({ options }).values;
  const parsed = JSON.parse(settings) as GivenSettings;
  if (bundles === undefined || existsSync(bundles)) createApp(parsed, outdir, bundles).synth();
  else withFreshBundles(bundles, (fresh) => createApp(parsed, outdir, fresh).synth());
}

/**
 * Creates the bundles in a temporary folder and renames it, so that the target is always complete. Another process may
 * be faster.
 */
function withFreshBundles(folder: string, synth: (fresh: string) => void): void {
  using fresh = temporaryAt(`${folder}.${process.pid}`);
  synth(fresh.path);
  if (!existsSync(folder)) renameFolder(fresh.path, folder);
}

function renameFolder(fresh: string, folder: string): void {
  try {
    renameSync(fresh, folder);
  } catch (error) {
    if (!existsSync(folder)) throw error;
  }
}

if (import.meta.main) main();
