/** Plans the hops to an older minor release, by etcd's downgrade protocol. Pure. */

import type { Wording } from '#model/reports/findings.ts';
import { toStart } from '#model/reports/wayOut.ts';
import { downgradableMinors, getHopFacts, previousMinor } from '#model/versions/hops.ts';
import { compareVersions, findHighestVersion, type Minor, parseMinor } from '#model/versions/versions.ts';
import type { Hop } from '../tasks.ts';
import { type Ladder, type LadderFacts, plainHop } from './hop.ts';

/**
 * @param from highest release that a member runs
 * @param to release of an older minor
 */
export function planLadderDown(facts: LadderFacts, from: string, to: string): Ladder {
  const hops: Hop[] = [];
  for (let at = from; at !== to; at = hops.at(-1)?.to ?? to) {
    const minor = parseMinor(at) as Minor;
    const { downgrade, leastPatch } = getHopFacts(minor);
    if (downgrade === undefined) return refused(whyNoDowngrade(facts, from, to));
    const older = previousMinor(minor) as Minor;
    const begun = findHighestVersion(facts.versions.filter((version) => parseMinor(version) === older));
    const next = older === parseMinor(to) ? to : (begun ?? facts.releaseOf(older, leastPatch?.value ?? null));
    // The members of two minors are in one cluster, as during an upgrade.
    if (leastPatch !== undefined && compareVersions(next, leastPatch.value) < 0)
      return refused(
        `a downgrade from ${minor} needs etcd ${leastPatch.value} or a later ${older} (${leastPatch.reason}; ${leastPatch.source})`,
      );
    const { reason, source } = downgrade;
    const gates = [{ gate: 'storageVersion', state: 'planned', reason, source }] as const;
    hops.push({ ...plainHop('downgrade', at, next), gates });
  }
  return { verdict: 'planned', hops };
}

function whyNoDowngrade({ versions }: LadderFacts, from: string, to: string): Wording {
  const [lowest = from] = [...versions].sort(compareVersions);
  if (parseMinor(lowest) === parseMinor(to))
    return {
      text: `members run ${lowest} and ${from}: an upgrade to ${parseMinor(from)} is unfinished. If it was abandoned, finish it with a target of ${parseMinor(from)} or later`,
      ways: [
        toStart(
          `return to ${lowest} by replacing the instances that run ${from}`,
          'RotateInstances',
          { reason: `return to etcd ${lowest}` },
          { instances: 'IDS' },
        ),
      ],
    };
  const supported = downgradableMinors.map((minor) => `from ${minor} to ${previousMinor(minor)}`).join(' and ');
  const goal =
    'plan a recovery to a time before the upgrade, with the release of that time and without the later writes';
  return {
    text: `etcd does not support a downgrade from ${parseMinor(from)} to ${parseMinor(to)}, only ${supported}. To go back with all writes, deploy a new cluster with ${parseMinor(to)} and copy the keys`,
    ways: [{ ...toStart(goal, 'RecoverCluster', { dryRun: true }, { to: 'TIME' }), isFinal: true }],
  };
}

function refused(reason: Wording): Ladder {
  return { verdict: 'refused', reasons: [reason] };
}
