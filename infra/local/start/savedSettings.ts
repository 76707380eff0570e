/** Saves the options of a cluster in its data folder, so that the next start resumes the same cluster. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Fault } from '#model/reports/faults.ts';
import { firstWithTls, servesTls } from '#model/versions/minors.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { writeDurably } from '../../../agent/host/files.ts';
import { defaultEtcdVersion } from '../../cdk/settings/settingsSchema.ts';
import { commandFor } from '../../cli/shared/clusterLocation.ts';
import { readSmallFile } from '../../package/smallFile.ts';
import { makeFolder } from '../aws/regions/folder.ts';
import { convertChoice } from '../migration/oldChoice.ts';
import type { SettingValues } from './localUse.ts';
import type { StartOptions } from './options.ts';

export interface ClusterChoice {
  readonly members: number;
  /**
   * Members in each far region when the cluster was created; `members` then counts those in the home region.
   * Absent for one region.
   */
  readonly farMembers?: readonly number[];
  readonly etcd: string;
  /** As the cluster was created. */
  readonly tls: boolean;
  /** Generation of the CA's key, which later starts may increase; absent: 1. */
  readonly authorityGeneration?: number;
  /** Number of members of an old cluster, which the new stack adopts. Absent: there is none. */
  readonly legacy?: number;
  /**
   * Settings that override cdk.json: those of `--set`, and those that identify the cluster. Null stands for the
   * default. Absent in folders of releases that ignored cdk.json.
   */
  readonly settings?: SettingValues;
  /** Whether the operator's certificate has a user of etcd. */
  readonly hasOperatorUser?: boolean;
  /** Ports of the endpoints on 127.0.0.1. */
  readonly ports?: readonly number[];
}

type Layout = Pick<ClusterChoice, 'members' | 'farMembers'>;

export const defaults = { members: 3, etcd: defaultEtcdVersion };

/** By the number of regions. */
const defaultLayouts: Readonly<Record<number, Layout>> = {
  2: { members: 3, farMembers: [2] },
  3: { members: 1, farMembers: [1, 1] },
};

/** Returns the members of each region, the home region first. */
export function listMembers({ members = defaults.members, farMembers = [] }: Partial<Layout>): readonly number[] {
  return [members, ...farMembers];
}

/**
 * Returns the existing cluster of the folder, or a new one with the given options.
 * @param preferred values of a new cluster for which no option was given
 * @throws Fault `InvalidInput` if an option contradicts the existing cluster
 */
export function chooseCluster(
  folder: string,
  options: StartOptions,
  preferred: Partial<ClusterChoice> = {},
): ClusterChoice {
  const saved = options.fresh ? null : savedCluster(folder);
  if (saved === null) return newCluster(options, preferred);
  // Before --regions, which a layout such as 1+1+1 implies.
  refuseChange(
    folder,
    '--members',
    listMembers(saved).join('+'),
    options.members === undefined ? undefined : listMembers(options).join('+'),
  );
  refuseChange(folder, '--regions', listMembers(saved).length, options.regions);
  refuseChange(folder, '--legacy', saved.legacy ?? 'none', options.legacy);
  refuseChange(folder, '--etcd', saved.etcd, options.etcd);
  refuseOtherTransport(folder, saved.tls, options.tls);
  const { authorityGeneration = saved.authorityGeneration } = options;
  return { ...saved, ...(authorityGeneration && { authorityGeneration }) };
}

function newCluster(options: StartOptions, preferred: Partial<ClusterChoice>): ClusterChoice {
  const { legacy } = options;
  const etcdSource = options.etcd === undefined ? 'etcdVersion' : '--etcd';
  if (legacy !== undefined) {
    const { members = legacy, etcd = usualOldRelease } = { ...preferred, ...options };
    return { legacy, members, etcd: oldRelease(etcdSource, etcd), tls: false };
  }
  const { etcd = defaults.etcd, tls = true, authorityGeneration } = { ...preferred, ...options };
  if (tls) refuseWithoutTls(etcdSource, etcd);
  return { ...layoutOf(options, preferred), etcd, tls, ...(authorityGeneration && { authorityGeneration }) };
}

function layoutOf(options: StartOptions, preferred: Partial<ClusterChoice>): Layout {
  const preferredRegions = listMembers(preferred).length;
  const { regions = options.members === undefined ? preferredRegions : 1 } = options;
  const ofRegions = { ...defaults, ...defaultLayouts[regions], ...(regions === preferredRegions && preferred) };
  const { members, farMembers } = { ...ofRegions, ...options };
  return { members, ...(farMembers && { farMembers }) };
}

/** Called once the release is available and the app is synthesized. */
export function saveCluster(folder: string, cluster: ClusterChoice): void {
  makeFolder(folder);
  writeDurably(savedAt(folder), `${JSON.stringify(cluster, null, 2)}\n`);
}

/** Returns null if the folder has no cluster. Throws `InvalidInput`. */
export function savedCluster(folder: string): ClusterChoice | null {
  const file = savedAt(folder);
  if (!existsSync(file)) return null;
  try {
    return convertChoice(JSON.parse(readSmallFile(file))) as ClusterChoice;
  } catch (error) {
    const help = 'add --fresh to delete the cluster and create a new one, or choose another folder with --data';
    throw new Fault('InvalidInput', `${file} cannot be read (${(error as Error).message}): ${help}`);
  }
}

/**
 * @param option that gave the release
 * @throws Fault `InvalidInput`
 */
export function refuseWithoutTls(option: string, etcd: string): void {
  if (servesTls(etcd)) return;
  const help = `allowed: ${firstWithTls} and later, or ${etcd} with --no-tls`;
  throw new Fault('InvalidInput', `${option} is '${etcd}', which does not support TLS; ${help}`);
}

export const usualOldRelease = '2.3.8';

/** Returns the release if the STUPS appliance can run it, and AdoptCluster accepts it. Throws `InvalidInput`. */
export function oldRelease(option: string, etcd: string): string {
  if (compareVersions(etcd, '2.3.0') >= 0 && compareVersions(etcd, '3.6.0') < 0) return etcd;
  throw new Fault('InvalidInput', `${option} is '${etcd}'; allowed for an old cluster: 2.3 to 3.5`);
}

function savedAt(folder: string): string {
  return join(folder, 'cluster.json');
}

export const waysToChange =
  'omit the option to resume the cluster, add --fresh to delete it and create a new one, or choose another folder with --data';

function refuseChange(folder: string, option: string, saved: unknown, given: unknown): void {
  if (given === undefined || given === saved) return;
  const canResize = option === '--members' && !`${saved}${given}`.includes('+');
  const ways = canResize ? `use --set members=${given} to resize it, ${waysToChange}` : waysToChange;
  // The folder does not learn of an upgrade or a migration.
  const has = option === '--etcd' || `${saved}`.includes('+') ? 'was created with' : 'has';
  throw new Fault('InvalidInput', `${option} is ${given}, but the cluster in ${folder} ${has} ${saved}: ${ways}`);
}

function refuseOtherTransport(folder: string, saved: boolean, given: boolean | undefined): void {
  if (given === undefined || given === saved) return;
  const how = saved ? 'with TLS' : 'without TLS';
  const migrate = commandFor({ data: folder }, 'migrate tls', '--to', given ? 'tls' : 'plain');
  throw new Fault(
    'InvalidInput',
    `${given ? '--tls' : '--no-tls'} was given, but the cluster in ${folder} was created ${how}. Add --fresh to delete it and ` +
      `create a new one, or choose another folder with --data. To keep its data, omit the option, and then run: ${migrate}`,
  );
}
