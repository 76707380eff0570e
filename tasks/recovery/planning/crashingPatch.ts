/** Keeps a recovery from starting the new cluster with a patch release on which the old members crash. */

import type { RecoveringRecord } from '#model/record/recoveryRecord.ts';
import { getWays } from '#model/reports/faults.ts';
import type { Finding } from '#model/reports/findings.ts';
import { describeError, logIfProgrammingError } from '../../../agent/host/errors.ts';
import { readItem } from '../../aws/record.ts';
import { requireObtainable } from '../../steps/storeRelease.ts';
import { listPatches } from '../../upgrade/decide/revival.ts';
import { crashesOn } from '../../upgrade/decide/rollback.ts';
import type { ClusterFacts } from '../cluster/readCluster.ts';

type CrashingPatch = RecoveringRecord['crashingPatch'];

/**
 * Returns only a warning if the release before the patch is not available: the cluster is down, and must not depend on it.
 * @param recorded by the recovery that this one continues
 */
export async function readCrashingPatch(
  { reports, serving }: Pick<ClusterFacts, 'reports' | 'serving'>,
  recorded: CrashingPatch,
): Promise<{ readonly crashingPatch: CrashingPatch; readonly patchWarnings: readonly Finding[] }> {
  const unchanged = { crashingPatch: recorded, patchWarnings: [] };
  if (serving.verdict === 'yes') return unchanged;
  const patch = listPatches(await readItem('upgrade')).find(({ to }) =>
    reports.some((report) => crashesOn(to, report)),
  );
  if (patch === undefined) return unchanged;
  const { from, to } = patch;
  try {
    await requireObtainable([from]);
    return { crashingPatch: { from, to }, patchWarnings: [] };
  } catch (error) {
    logIfProgrammingError(error);
    const text = `the new cluster starts with etcd ${to}, on which the old members crash, because ${from} is not available: ${describeError(error)}`;
    return recorded === undefined ? { ...unchanged, patchWarnings: [{ text, ways: getWays(error) }] } : unchanged;
  }
}

/** Returns the release that starts with the data that a release has written. */
export function avoidPatch(release: string, patch: CrashingPatch): string {
  return release === patch?.to ? patch.from : release;
}
