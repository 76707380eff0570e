/** Checks the settings that prepare for the loss of the home region, or follow it. Pure. */
import type { Knows } from './settingFields.ts';

interface CloneSettings {
  readonly cluster: string;
  readonly hostedZone: { readonly id?: string | undefined };
  readonly restoreFrom?:
    | {
        readonly cluster?: string | undefined;
        readonly bucket?: string | undefined;
        readonly snapshot?: string | undefined;
        readonly takeOverNames?: boolean | undefined;
      }
    | undefined;
}

/** Returns the name of the cluster whose data a clone gets; undefined if the setting does not show it. */
function findSourceName({ restoreFrom }: CloneSettings): string | undefined {
  // As `bucketName` and `copyName` in ../names.ts.
  return restoreFrom?.cluster ?? /^(?:etcd|copy)-(.+)-\d{12}-[a-z-]+\d$/.exec(restoreFrom?.bucket ?? '')?.[1];
}

export function* findTakeoverProblems(settings: CloneSettings, knows: Knows): Generator<string> {
  const { cluster, hostedZone, restoreFrom } = settings;
  if (restoreFrom?.takeOverNames !== true) return;
  if (knows('hostedZone') && hostedZone.id === undefined)
    yield 'restoreFrom.takeOverNames is true, but hostedZone.id is missing, so the clone gets a new hosted zone without the DNS records of the source; allowed: false, or the id of the zone of the source, if no stack of a cluster has created it';
  const source = findSourceName(settings) ?? cluster;
  if (knows('cluster') && source !== cluster)
    yield `restoreFrom.takeOverNames is true, but cluster is ${cluster}, and the DNS names of the source contain its name ${source}; allowed: false, or ${source} for cluster`;
}

export function warnOfSharedNames(settings: CloneSettings): string | false {
  const { cluster, hostedZone, restoreFrom } = settings;
  if ((restoreFrom?.bucket ?? restoreFrom?.snapshot) === undefined || restoreFrom?.takeOverNames !== undefined)
    return false;
  if (hostedZone.id === undefined || (findSourceName(settings) ?? cluster) !== cluster) return false;
  return `restoreFrom has no takeOverNames. If the source has the name ${cluster} in the same hosted zone, both clusters write the same DNS names, and the deletion of either stack deletes them. Set restoreFrom.takeOverNames to true, or to false if they share no names (docs/disaster-recovery.md#deploy-the-clone)`;
}

export function* adviseOnCopy(copyRegion: string | undefined, farRegions: readonly string[]): Generator<string> {
  if (copyRegion !== undefined && farRegions.includes(copyRegion))
    yield `copyRegion is ${copyRegion}, a region of the cluster, where a clone cannot have the cluster's name or its DNS names. Prefer a region without members (docs/regions.md#deploy-a-clone-from-the-archive)`;
}

/** Route 53 publishes its metrics only there (its guide: Monitoring health checks using CloudWatch). */
export const watchRegion = 'us-east-1';

/** @param home undefined before credentials are set */
export function* findWatchProblems(home: string | undefined): Generator<string> {
  if (home === undefined)
    yield 'outsideAlarmTopicArn is set, but the home region is not known; allowed: with AWS credentials and a region, or in a stack with env';
  if (home === watchRegion)
    yield `outsideAlarmTopicArn is set, but its alarm would be lost with the home region ${home}; allowed: only with another home region. Use a check of your own (docs/deploying.md#the-loss-of-a-region)`;
}
