/** Prepares the snapshot file in a request of RecoverCluster, before any member is stopped. */
import { clusterTransport } from '#model/security/transport.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { bucketKeys } from '../../agent/protocol.ts';
import { recoveryLimits } from '../aws/environment.ts';
import { readBackup, readBootstrap, readTransport } from '../aws/record.ts';
import { readClusterToken } from './archive.ts';
import { findFitRefusal, ignoreHint } from './decide/dataFit.ts';
import { type ImportedSnapshot, importSnapshot } from './importSnapshot.ts';
import type { ClusterFacts } from './readCluster.ts';
import type { CheckedRecovery } from './tasks.ts';

/**
 * Returns null if the request names none.
 * @throws Fault `PreflightFailed` as `importSnapshot`
 */
export async function importRequestedSnapshot(
  { snapshot, confirm, dryRun, ignore, acceptCorrupt }: CheckedRecovery,
  { cluster, reports, dormant }: ClusterFacts,
): Promise<ImportedSnapshot | null> {
  if (snapshot === undefined) return null;
  const [bootstrap, transport, backup] = await Promise.all([readBootstrap(), readTransport(), readBackup()]);
  const [running] = reports.flatMap(({ description }) => description?.etcd.version ?? []).sort(compareVersions);
  const version = running ?? backup?.last?.etcdVersion ?? dormant?.data.etcdVersion ?? bootstrap?.etcdVersion ?? '';
  const { settled, moving } = clusterTransport(bootstrap, transport);
  // Beside the copies of the members, with which it expires.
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
