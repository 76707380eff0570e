/** Cancels a downgrade that no operation continues. etcd lets no member join while one is in progress. */
import { mayBeDowngrading } from '#etcd/hops.ts';
import type { ClusterRecord } from '../clients/aws/record.ts';
import { cancelDowngrade } from '../clients/etcd/etcdDowngrade.ts';
import type { Log } from '../host/log.ts';
import type { Peer } from './peers.ts';

/**
 * Call it only while the lock allows changes of the membership. If all members run the older release, etcd ends the
 * downgrade itself.
 * @throws Error if etcd does not answer
 */
export async function endDowngrade(
  peers: readonly Peer[],
  { record, log }: { readonly record: Pick<ClusterRecord, 'audit'>; readonly log: Log },
): Promise<void> {
  const newer = peers.find(
    ({ healthy, version, clusterVersion }) => healthy && mayBeDowngrading(version, clusterVersion),
  );
  if (newer === undefined || !(await cancelDowngrade(newer))) return;
  const what = `downgrade to ${newer.clusterVersion} cancelled`;
  log(what, {}, 'warn');
  await record.audit({ event: 'version', what, why: 'no operation continues it' });
}
