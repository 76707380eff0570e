/** Prepares the release and the assembly, and deploys them. */

import { listPairs } from '../../../tasks/cluster/decide/regionStacks.ts';
import { describeTooManyRegions } from '../../cdk/settings/regions.ts';
import { refusal } from '../../cdk/settings/settingFields.ts';
import type { LocalAws } from '../aws/localAws.ts';
import { homeRegion } from '../aws/place.ts';
import type { DeployOptions } from '../aws/regions/deployment.ts';
import { releaseArchive } from '../etcd/archive.ts';
import type { Progress } from '../etcd/resolve.ts';
import { synthesizedAssembly } from './assembly.ts';
import type { SettingValues } from './localUse.ts';
import type { ClusterChoice } from './savedSettings.ts';

/** What can be prepared before the local AWS is open. */
export interface Prepared {
  readonly assembly: string;
  readonly etcd: string;
  readonly release: { readonly path: string; readonly sha256: string };
}

/**
 * Downloads or builds the etcd release and synthesizes the app, in parallel.
 * @param settings further fields of `etcd-appliance`. It does not read cdk.json
 * @throws Fault `ReleaseUnavailable` with the attempts
 */
export async function prepareCluster(
  cluster: Pick<ClusterChoice, 'etcd'> & Partial<ClusterChoice>,
  settings: SettingValues = {},
  onProgress?: (progress: Progress) => void,
): Promise<Prepared> {
  const [release, assembly] = await Promise.all([
    releaseArchive(cluster.etcd, onProgress ? { onProgress } : {}),
    synthesizedAssembly({ ...settingsOf(cluster), ...settings }),
  ]);
  return { assembly, etcd: cluster.etcd, release };
}

/** Returns the fields of a cluster as settings. */
export function settingsOf(cluster: Pick<ClusterChoice, 'etcd'> & Partial<ClusterChoice>): SettingValues {
  return {
    ...placed(cluster),
    etcdVersion: cluster.etcd,
    ...(cluster.tls !== undefined && { tls: cluster.tls }),
    ...(cluster.authorityGeneration && { certificateAuthorityGeneration: cluster.authorityGeneration }),
  };
}

/** The home region, which the local AWS opens first, and the far regions. */
export const localRegions = [homeRegion, 'eu-central-1', 'eu-north-1'] as const;

function placed({ members, farMembers }: Partial<ClusterChoice>): SettingValues {
  if (members === undefined) return {};
  return farMembers === undefined ? { members } : { regions: placeLocally([members, ...farMembers]) };
}

/**
 * Returns the setting `regions` with these numbers of members.
 * @throws Fault `InvalidInput` if there are too many
 */
export function placeLocally(layout: readonly number[]): readonly { region: string; members: number }[] {
  return layout.map((members, index) => {
    const region = localRegions[index];
    if (region === undefined) throw refusal(describeTooManyRegions(layout.length));
    return { region, members };
  });
}

/** Returns the first two regions, and the third one if it is open. */
export function listRegionsInUse(localAws: LocalAws): readonly string[] {
  return localRegions.filter((region, index) => index < 2 || localAws.regions().some(({ name }) => name === region));
}

/** Opens the regions, and sets half of the round-trip time in each direction between every two of them. */
export async function setRoundTrip(
  localAws: LocalAws,
  roundTripMs: number,
  regions: readonly string[] = listRegionsInUse(localAws),
): Promise<void> {
  for (const region of regions) await localAws.region(region);
  for (const [one, other] of listPairs(regions)) {
    await localAws.links.set({ from: one, to: other, delayMs: roundTripMs / 2 });
    await localAws.links.set({ from: other, to: one, delayMs: roundTripMs / 2 });
  }
}

/** Deploys the assembly. Publishes the release in the cluster's bucket before the first instance starts. */
export function deployCluster(
  localAws: LocalAws,
  prepared: Prepared,
  options: DeployOptions = {},
): Promise<Readonly<Record<string, string>>> {
  return localAws.deploy(prepared.assembly, {
    ...options,
    bucketReady: (bucket) =>
      localAws.publishRelease(bucket, prepared.etcd, prepared.release.path, prepared.release.sha256),
  });
}
