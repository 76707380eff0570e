/** Moves the leadership to another member. model/rules/successors.ts lists when, and chooses that member. */

import type { Log } from '../../host/log.ts';
import type { EtcdAccess } from '../ground/view/etcdAccess.ts';
import type { Peer } from '../ground/view/peers.ts';

/** etcd gives up after an election timeout and keeps its leader. */
const timeoutMs = 7_000;

/**
 * Sends the request to the leader at this address, which must run 3.3 or later. Logs a failure and does not throw:
 * if the caller stops etcd next, an election follows instead.
 * @returns whether the other member leads
 */
export async function handOver(
  successorId: string,
  {
    address,
    version,
    membership,
    log,
  }: Pick<Peer, 'address' | 'version'> & Pick<EtcdAccess, 'membership'> & { readonly log: Log },
): Promise<boolean> {
  try {
    await membership({ address, version, timeoutMs }).moveLeader(successorId);
    log('leadership handed over', { to: successorId });
    return true;
  } catch (error) {
    log('leadership not handed over', { to: successorId, error: (error as Error).message }, 'warn');
    return false;
  }
}
