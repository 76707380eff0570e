/** Cancels a downgrade that no operation continues. etcd lets no member join while one is in progress. */

import { takesPartInDowngrades } from '#model/versions/hops.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { Peer } from '../runtime/view/peers.ts';

/**
 * Call it only while the lock allows changes of the membership.
 * @throws Error if etcd does not answer
 */
export async function endDowngrade(
  through: Peer,
  { record, log, etcd }: Pick<AgentBasics, 'record' | 'log' | 'etcd'>,
): Promise<void> {
  if (!takesPartInDowngrades(through.version) || !(await etcd.cancelDowngrade(through))) return;
  const what = 'downgrade cancelled';
  log(what, {}, 'warn');
  await record.audit({ event: 'version', what, why: 'no operation continues it' });
}
