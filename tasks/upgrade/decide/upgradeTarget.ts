/** Chooses the release for a target such as `3.6` or `latest`. Pure. */

import type { Finding } from '#model/reports/findings.ts';
import { toAmend } from '#model/reports/wayOut.ts';
import { whyKnownBad } from '#model/versions/hops.ts';
import { describeMissingRelease } from '#model/versions/missingReleases.ts';
import { compareVersions, findHighestVersion, isSupported, parseMinor } from '#model/versions/versions.ts';
import { knownRelease } from '../../input/versionReaders.ts';
import { selectFittingReleases, type UpgradeFacts } from './upgradeFacts.ts';

export interface Target {
  /** X.Y.Z */
  readonly to: string;
  readonly warnings: readonly string[];
}

/** Returns the newest matching release that is available or runs, or a refusal if that would be a downgrade. */
export function chooseTarget(
  { surveys, releases, missingReleases = [] }: UpgradeFacts,
  wanted: string,
): Target | Finding {
  if (isSupported(wanted)) return { to: wanted, warnings: [] };
  const known = surveys.flatMap(({ survey }) => survey ?? []);
  const running = findHighestVersion(known.map(({ description }) => description.etcd.version));
  const available = selectFittingReleases(known, releases).map(({ version }) => version);
  const usable = (running === null ? available : [running, ...available]).filter(
    (version) =>
      isSupported(version) && whyKnownBad(version) === null && [parseMinor(version), 'latest'].includes(wanted),
  );
  const newest = knownRelease(wanted);
  // If none is available, the plan refuses the newest known release, and explains how to upload it.
  const to = findHighestVersion(usable) ?? newest;
  if (running !== null && compareVersions(to, running) < 0)
    return { text: `"${wanted}" is etcd ${to}, but a member runs ${running}`, ways: [toAmend('downgrade', { to })] };
  if (compareVersions(to, newest) >= 0) return { to, warnings: [] };
  const missing = missingReleases.find(({ version }) => version === newest);
  const reason = missing === undefined ? `${newest} is not available` : describeMissingRelease(missing);
  return { to, warnings: [`"${wanted}" is etcd ${to}, because the newer ${reason}`] };
}
