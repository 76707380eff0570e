/** Moves the leadership to another member. All agents use this function. */
import type { EtcdMembership, EtcdMembershipOptions } from '../../clients/etcd/etcdMembership.ts';
import type { Log } from '../../host/log.ts';

export interface HandOverOptions {
  /** Private IPv4 address of the leader. */
  readonly address: string;
  /** X.Y.Z of the leader: 3.3 or later. */
  readonly version: string;
  readonly membership: (options: EtcdMembershipOptions) => EtcdMembership;
  readonly log: Log;
}

/** etcd gives up after an election timeout and keeps its leader. */
const timeoutMs = 7_000;

/**
 * Logs a failure and does not throw: if the caller stops etcd next, an election follows instead.
 * @returns whether the other member leads
 */
export async function handOver(successorId: string, options: HandOverOptions): Promise<boolean> {
  const { address, version, membership, log } = options;
  try {
    await membership({ address, version, timeoutMs }).moveLeader(successorId);
    log('leadership handed over', { to: successorId });
    return true;
  } catch (error) {
    log('leadership not handed over', { to: successorId, error: (error as Error).message }, 'warn');
    return false;
  }
}
