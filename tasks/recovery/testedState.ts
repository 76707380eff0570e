/** Restores the requested data in this function: the members that still serve are stopped only if it takes a write. */

import type { StoredMemberData } from '#model/record/recoveryRecord.ts';
import { Fault } from '#model/reports/faults.ts';
import { clusterTransport } from '#model/security/transport.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { bucketKeys } from '../../agent/protocol.ts';
import { MachineUnfit } from '../../agent/restore/loadFailures.ts';
import { recoveryLimits } from '../aws/environment.ts';
import { readBackup, readBootstrap, readTransport } from '../aws/record.ts';
import { readClusterToken } from './archive.ts';
import { type ChosenState, findLastEntry } from './chooseState.ts';
import { DamagedObject } from './damage.ts';
import { findFitRefusal, ignoreHint } from './decide/dataFit.ts';
import type { ResolvedRequest } from './decide/recoveryPhase.ts';
import { describeRestorePoint, holdsData, type RecoveryFacts, rankCopies } from './decide/recoveryPlan.ts';
import { type ImportedSnapshot, importSnapshot } from './importSnapshot.ts';
import type { TestedState } from './outlook.ts';
import type { ClusterFacts } from './readCluster.ts';
import { type Contents, testState, testStoredData } from './restored.ts';
import type { CheckedRecovery } from './tasks.ts';
import { FunctionTooSmall } from './workspace.ts';

/**
 * Tests the data of an earlier state, and returns its last entry. The newest state is not tested: the cluster is down,
 * and the members' data is not in the bucket yet.
 * @throws DamagedObject; Fault `PreflightFailed`
 */
export async function testRequestedState(
  { request: { to }, continued, from }: ResolvedRequest,
  state: ChosenState | null,
  reports: RecoveryFacts['reports'],
  snapshot: ImportedSnapshot | null,
): Promise<TestedState> {
  // A recovery that is continued has tested its data before it stopped the members.
  if (continued !== null) return { until: continued.until ?? null };
  if (snapshot !== null) return { until: null, contents: snapshot.contents };
  if (to === null || state === null) {
    const contents = from !== null && reports.some(holdsData) ? await testBestCopy(from) : null;
    if (typeof contents !== 'string') return { until: null, ...(contents && { contents }) };
    return { until: null, warnings: [`the replaced data was not tested, so its alarms are unknown: ${contents}`] };
  }
  const until = await findLastEntry(state);
  const contents = await testState(state, until).catch((error: Error) => {
    if (error instanceof DamagedObject) throw error;
    throw new Fault(
      'PreflightFailed',
      `the archived state of ${describeRestorePoint(to)} cannot be restored from the backup ${state.backup.key}: ${error.message}`,
    );
  });
  return { until, contents, ...(typeof to !== 'string' && to) };
}

/**
 * Restores the copies in the order in which the recovery tries them, until one takes a write.
 * @returns why they were not tested if the function is too small. That is no refusal: the instances can be large enough
 * @throws Fault `PreflightFailed` if none does
 */
async function testBestCopy(copies: readonly StoredMemberData[]): Promise<Contents | string | null> {
  const failures: string[] = [];
  for (const { member, key, sha256, etcdVersion, v2Api } of rankCopies(copies)) {
    try {
      return await testStoredData({ key, sha256, etcdVersion, v2Api });
    } catch (error) {
      if (isFunctionTooSmall(error as Error)) return (error as Error).message.slice(0, 300);
      failures.push(`${member}: ${(error as Error).message}`);
    }
  }
  if (failures.length === 0) return null;
  throw new Fault(
    'PreflightFailed',
    `the replaced data cannot be restored, so nothing was changed: ${failures.join('; ')}`,
  );
}

/** Returns whether an error shows a lack of storage, of memory or of time (agent/restore/runAlone.ts). */
function isFunctionTooSmall(error: Error): boolean {
  const signs = /ENOSPC|was ended by SIG|did not apply the restored log within/i;
  return error instanceof FunctionTooSmall || error instanceof MachineUnfit || signs.test(error.message);
}

/**
 * Converts and tests the snapshot file of a request. Returns null if the request names none.
 * @throws Fault `PreflightFailed` as `importSnapshot`
 */
export async function importRequestedSnapshot(
  { snapshot, confirm, dryRun, ignore, acceptCorrupt }: CheckedRecovery,
  { cluster, reports, dormant }: ClusterFacts,
): Promise<ImportedSnapshot | null> {
  if (snapshot === undefined) return null;
  const [bootstrap, transport, backup] = await Promise.all([readBootstrap(), readTransport(), readBackup()]);
  const [oldestRunning] = reports.flatMap(({ description }) => description?.etcd.version ?? []).sort(compareVersions);
  const version =
    oldestRunning ?? backup?.last?.etcdVersion ?? dormant?.data.etcdVersion ?? bootstrap?.etcdVersion ?? '';
  const { settled, moving } = clusterTransport(bootstrap, transport);
  // The converted file is stored beside the copies of the members, and expires with them.
  const place = {
    clusterToken: await readClusterToken(),
    atMs: Date.now(),
    operation: 'recover-cluster',
    member: 'file',
  };
  const key = dryRun || confirm !== cluster ? null : bucketKeys.backup(place);
  const limits = ignore?.includes('space') ? null : recoveryLimits();
  function sizeRefusal(databaseBytes: number): string | null {
    const refusal = limits && findFitRefusal({ databaseBytes, logBytes: 0 }, limits, ['quota', 'volume']);
    return refusal && `${refusal}. ${ignoreHint}`;
  }
  return importSnapshot(snapshot, { version, isSecure: settled === 'tls' && !moving, sizeRefusal, acceptCorrupt }, key);
}
