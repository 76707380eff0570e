/** Moves the leadership to another member. model/rules/successors.ts lists when, and chooses that member. */

import type { Move } from '#model/rules/interventions.ts';
import { describeError } from '../../host/errors.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { EtcdAccess } from '../runtime/view/etcdAccess.ts';
import type { Peer } from '../runtime/view/peers.ts';

export interface HandOver {
  /** It gets the request, and must run 3.3 or later. */
  readonly leader: Pick<Peer, 'address' | 'version'>;
  /** Member id of the successor. */
  readonly to: string;
  readonly move: Move;
  readonly why: string;
}

/** etcd gives up after an election timeout and keeps its leader. */
const timeoutMs = 7_000;

/**
 * Sends the request, and counts the move for the brakes. Logs a failure and does not throw: if the caller stops etcd
 * next, an election follows instead.
 * @returns whether the other member leads
 */
export async function handOver(
  { leader: { address, version }, to, move, why }: HandOver,
  { membership, interventions, log }: Pick<EtcdAccess, 'membership'> & Pick<AgentBasics, 'interventions' | 'log'>,
): Promise<boolean> {
  try {
    await membership({ address, version, timeoutMs }).moveLeader(to);
  } catch (error) {
    log('leadership not handed over', { to, error: describeError(error) }, 'warn');
    return false;
  }
  log('leadership handed over', { to });
  await interventions.countMove(move, why);
  return true;
}
