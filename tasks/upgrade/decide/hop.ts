/** What all hops have in common. Pure. */
import { clusterVersionOf } from '#etcd/versions.ts';
import type { Hop } from '../../operations.ts';

/** Returns whether the hop changes the cluster version, up or down. */
export function changesMinor({ kind }: Pick<Hop, 'kind'>): boolean {
  return kind === 'minor' || kind === 'downgrade';
}

/** Returns a hop that only changes the release. */
export function plainHop(kind: Hop['kind'], from: string, to: string): Hop {
  return {
    kind,
    from,
    to,
    snapshotCount: 0,
    clusterVersion: clusterVersionOf(to),
    raftSnapshot: false,
    v2Api: false,
    deletesV2Keys: false,
    checksV2Store: false,
    gates: [],
  };
}
