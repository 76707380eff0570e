/** Decides where the members get the releases of an upgrade. Pure. */
import type { Wording } from '#model/reports/findings.ts';
import { reportMissingReleases } from '#model/versions/missingReleases.ts';
import type { CheckedUpgrade, Hop, UpgradePlan } from '../tasks.ts';
import { chooseJoinStart } from './admission.ts';
import { isByReplacement } from './hop.ts';
import { selectFittingReleases, type UpgradeFacts } from './upgradeFacts.ts';

export interface ReleaseSources {
  readonly releases: UpgradePlan['releases'];
  /** The versions that an instance would have to install, and that have no source. */
  readonly lacking: readonly string[];
}

export function findReleaseSources(
  { releases, surveys }: UpgradeFacts,
  hops: readonly Hop[],
  strategy: CheckedUpgrade['strategy'],
): ReleaseSources {
  const known = surveys.flatMap(({ survey }) => survey ?? []);
  const fitting = selectFittingReleases(known, releases);
  const findSource = (version: string) => fitting.find((release) => release.version === version)?.from;
  // Installed releases need no source, so that a rollback never depends on one. A new instance has none installed.
  const isInstalled = (version: string) => known.length > 0 && known.every((one) => one.releases.includes(version));
  const toInstall = hops.flatMap((hop) => {
    if (isByReplacement(hop, strategy)) return [chooseJoinStart(hop).version, hop.to];
    return isInstalled(hop.to) ? [] : [hop.to];
  });
  return {
    releases: [...new Set(hops.map(({ to }) => to))].flatMap((version) => {
      const from = isInstalled(version) ? 'installed' : findSource(version);
      return from === undefined ? [] : [{ version, from }];
    }),
    lacking: [...new Set(toInstall)].filter((version) => findSource(version) === undefined),
  };
}

/** Returns the refusal for all lacking releases. */
export function explainLackingReleases(
  { missingReleases = [], bucket }: UpgradeFacts,
  lacking: readonly string[],
): Wording {
  const missing = lacking.flatMap((version) => missingReleases.filter((release) => release.version === version));
  if (bucket !== undefined && missing.length > 0) return reportMissingReleases(missing, bucket);
  return `etcd ${lacking.join(', ')} is not available in the cluster's bucket`;
}
