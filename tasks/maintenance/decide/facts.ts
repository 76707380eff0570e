/** What Maintenance knows about a cluster. Pure. */

import type { MaintenanceRecord } from '#model/record/maintenanceRecord.ts';
import type { Wording } from '#model/reports/findings.ts';
import { toStart } from '#model/reports/wayOut.ts';
import { whyKnownBad } from '#model/versions/hops.ts';
import type { PlatformsInUse } from '#model/versions/platforms.ts';
import { compareVersions, findHighestVersion, parseMinor } from '#model/versions/versions.ts';
import { dayMs } from './window.ts';

export interface MaintenanceFacts {
  readonly nowMs: number;
  readonly window: string | undefined;
  readonly patchEtcd: boolean;
  readonly instances: readonly MaintainedInstance[];
  /** Number of zones in which the home region's group can launch. */
  readonly zones: number;
  /** The releases that the members run, the oldest first. Null unless every member has reported its own. */
  readonly versions: readonly string[] | null;
  readonly releases: MaintenanceRecord['releases'];
  /** Number of released minors after the running one. */
  readonly newerMinors: number;
  readonly platforms: PlatformsInUse;
}

export interface MaintainedInstance {
  readonly instanceId: string;
  readonly zone: string;
  readonly image: string;
  /** Creation of that image. If EC2 no longer describes the image, the launch of the instance. */
  readonly imageFromMs: number;
  /** The image that its successor would get. */
  readonly launchImage: string;
  /** Whether EC2 no longer has that image, so that the group cannot launch an instance. */
  readonly isLaunchImageGone: boolean;
  /** Whether Maintenance can change that image. Otherwise only a deployment does. */
  readonly allowsTrial: boolean;
  /** The image in the parameter that the setting `image` names. Null if that is an id. */
  readonly newestImage: string | null;
  /** The next event that EC2 has scheduled for it, with a time in epoch milliseconds. */
  readonly event: { readonly code: string; readonly atMs: number } | null;
}

/** Time for others to find the defects of a release. */
export const patchWaitMs = 14 * dayMs;

/** Returns the newest patch release that a member lacks, and that was found at least `ageMs` ago. Never another minor. */
export function newestPatch({ versions, releases, nowMs }: MaintenanceFacts, ageMs: number): string | null {
  const [oldest] = versions ?? [];
  if (versions === null || oldest === undefined) return null;
  const fits = (release: string) =>
    whyKnownBad(release) === null &&
    release !== oldest &&
    versions.every((running) => parseMinor(running) === parseMinor(release) && compareVersions(release, running) >= 0);
  const old = Object.keys(releases).filter((release) => nowMs - Date.parse(releases[release] ?? '') >= ageMs);
  return findHighestVersion(old.filter(fits));
}

/** Returns a warning if a patch release has a successor that is too young to be installed. */
export function warnOfWaitingPatch(to: string, releases: MaintenanceFacts['releases']): readonly Wording[] {
  const isLater = (release: string) => parseMinor(release) === parseMinor(to) && compareVersions(release, to) > 0;
  const newest = findHighestVersion(Object.keys(releases).filter(isLater));
  if (newest === null) return [];
  const day = new Date(Date.parse(releases[newest] ?? '') + patchWaitMs).toISOString().slice(0, 10);
  const ways = [toStart('install it now', 'RollingUpgrade', { to: newest })];
  return [{ text: `the newer etcd ${newest} may fix defects of ${to}, but waits until ${day}`, ways }];
}
