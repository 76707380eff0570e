/** The leases of the model. They hold no keys. A grant is a write, but a renewal bypasses raft (etcd: LeaseRenew). */

import type { EtcdWorld } from '../machinery/world.ts';
import type { EtcdNode } from './etcdNode.ts';
import type { EtcdRequests } from './etcdRequests.ts';

export interface Leases {
  /** Returns the id of a new lease. Throws Refused. */
  grant(through: EtcdNode, seconds: number): Promise<string>;
  /** Returns the seconds of the lease; 0 if it has expired. Throws Refused. */
  renew(through: EtcdNode, id: string): Promise<number>;
}

/** A new leader adds an election timeout to all leases (etcd: lessor.Promote). */
const electionMs = 1_000;

export function createLeases({ etcd, timeline }: EtcdWorld, requests: EtcdRequests): Leases {
  const leases = new Map<string, { readonly seconds: number; renewedAtMs: number }>();
  let lastId = 0;

  /** Only a leader with a quorum revokes a lease. */
  function expire(id: string): void {
    const lease = leases.get(id);
    if (lease === undefined) return;
    const leftMs = Math.max(lease.renewedAtMs, etcd.ledSinceMs + electionMs) + 1_000 * lease.seconds - timeline.nowMs;
    if (leftMs <= 0 && etcd.commits()) leases.delete(id);
    else timeline.after(Math.max(leftMs, 500), () => expire(id));
  }

  return {
    async grant(through, seconds) {
      await requests.quorum(through);
      const id = String(++lastId);
      leases.set(id, { seconds, renewedAtMs: timeline.nowMs });
      expire(id);
      return id;
    },
    async renew(through, id) {
      await requests.forward(through);
      const lease = leases.get(id);
      if (lease !== undefined) lease.renewedAtMs = timeline.nowMs;
      return lease?.seconds ?? 0;
    },
  };
}
