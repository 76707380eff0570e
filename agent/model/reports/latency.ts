/** Calculates the latency of a member's disk and peers from the histograms of etcd's metrics. Pure. */
import type { Problem } from './problems.ts';

/** Buckets of a Prometheus histogram: number of samples up to each limit in milliseconds. */
export type Histogram = ReadonlyMap<number, number>;

/** Counted since etcd's start. */
export interface Latencies {
  /** One `fdatasync` of the write-ahead log. A write waits for it on a quorum of members, and always on the leader. */
  readonly fsync: Histogram;
  /** One commit of the backend, which requests of this member wait for. */
  readonly commit: Histogram;
  /** Round trips to all peers. */
  readonly roundTrip: Histogram;
}

/** 99th percentile in milliseconds: the upper limit of etcd's bucket; null without samples. */
export interface LatencyP99 {
  readonly fsyncMs: number | null;
  readonly commitMs: number | null;
  readonly roundTripMs: number | null;
}

/**
 * Names since 3.0 (wal, mvcc/backend and rafthttp: metrics.go), and the name of the log's metric in 2.3. Older releases
 * have no histogram.
 */
const names: Readonly<Record<string, keyof Latencies>> = {
  etcd_disk_wal_fsync_duration_seconds: 'fsync',
  etcd_wal_fsync_durations_seconds: 'fsync',
  etcd_disk_backend_commit_duration_seconds: 'commit',
  etcd_network_peer_round_trip_time_seconds: 'roundTrip',
};
const bucketLine = new RegExp(`^(${Object.keys(names).join('|')})_bucket\\{(?:[^}]*,)?le="([^"]+)"\\} (\\S+)$`, 'gm');

/** @param page body of `/metrics` */
export function parseLatencies(page: string): Latencies {
  const found = { fsync: new Map<number, number>(), commit: new Map<number, number>(), roundTrip: new Map() };
  for (const [, name = '', bound, count] of page.matchAll(bucketLine)) {
    const histogram = found[names[name] ?? 'fsync'];
    const upToMs = bound === '+Inf' ? Number.POSITIVE_INFINITY : Number(bound) * 1_000;
    histogram.set(upToMs, (histogram.get(upToMs) ?? 0) + Number(count));
  }
  return found;
}

/**
 * Returns the latency between two pages.
 * @param before null: since etcd's start
 */
export function measureLatency(before: Latencies | null, after: Latencies): LatencyP99 {
  const measureP99 = (kind: keyof Latencies) => p99(before?.[kind] ?? null, after[kind]);
  return { fsyncMs: measureP99('fsync'), commitMs: measureP99('commit'), roundTripMs: measureP99('roundTrip') };
}

/** Returns the 99th percentile of the samples between two readings; null without samples. */
export function p99(before: Histogram | null, after: Histogram): number | null {
  const total = after.get(Number.POSITIVE_INFINITY) ?? 0;
  const earlier = before?.get(Number.POSITIVE_INFINITY) ?? 0;
  // etcd was restarted in between, and its counters began at 0.
  const since = total < earlier ? null : before;
  const samples = total - (since === null ? 0 : earlier);
  if (samples <= 0) return null;
  const bounds = [...after.keys()].filter(Number.isFinite).sort((a, b) => a - b);
  const within = bounds.find((bound) => (after.get(bound) ?? 0) - (since?.get(bound) ?? 0) >= samples * 0.99);
  return within ?? bounds.at(-1) ?? null;
}

/** etcd's documentation recommends less than 10 ms (FAQ: "What does the etcd warning ... mean"). */
export const slowFsyncMs = 100;
/**
 * How much slower the disk must be than another member's. If all members are slow, moving the leadership does not help.
 */
const timesSlower = 10;

/** Zones of a region are a few milliseconds apart. This is etcd's default interval of heartbeats. */
export const slowRoundTripMs = 100;
/** Far enough below that for a move of the leadership to help. */
export const fastRoundTripMs = 30;

export interface DiskFacts {
  readonly own: LatencyP99;
  /** Whether this member's own read and write timed out. An fsync in progress is in no histogram yet. */
  readonly timesOut: boolean;
  /** Latency of the other voters that answer, by member id, in milliseconds; null without samples. */
  readonly others: ReadonlyMap<string, number | null>;
}

/** Returns the ids of voters with fast disks while this member's is slow; empty if it is not slow, or all are. */
export function listFasterVoters({ own, timesOut, others }: DiskFacts): readonly string[] {
  const ownMs = own.fsyncMs ?? 0;
  const isFast = (ms: number | null) =>
    ms !== null && ((ownMs > slowFsyncMs && ownMs >= timesSlower * ms) || (timesOut && ms <= slowFsyncMs));
  return [...others].filter(([, ms]) => isFast(ms)).map(([id]) => id);
}

/** Returns whether a call to etcd has timed out, and was not rejected. `isLate`: the agent's own deadline has passed. */
export function isTimeout({ isLate, message }: Error & { readonly isLate?: boolean }): boolean {
  return isLate === true || /timed out|deadline exceeded/.test(message);
}

export interface SlowDisk {
  /** Instance id. */
  readonly name: string;
  /** null: no fsync completed, and the member's own requests time out. */
  readonly fsyncMs: number | null;
  /** Latency of the other members with fast disks. */
  readonly othersMs: number;
  readonly leads: boolean;
  /** Instance id; null if the leadership was not moved. */
  readonly movedTo: string | null;
}

export function describeSlowDisk({ name, fsyncMs, othersMs, leads, movedTo }: SlowDisk): Problem {
  const isSlow = fsyncMs !== null && fsyncMs > slowFsyncMs;
  const what = isSlow
    ? `the disk of ${name} is slow: fsync takes up to ${fsyncMs} ms (p99), that of other members ${othersMs} ms`
    : `${name} does not answer its own requests in time, while fsync of other members takes ${othersMs} ms (p99): the cause is not known`;
  const moved = movedTo === null ? '' : `; the leadership was transferred to ${movedTo}`;
  const effect = leads ? `; it is the leader, so every write waits for ${isSlow ? 'its disk' : 'it'}` : moved;
  if (!isSlow) return { text: `${what}${effect}`, heading: 'slow-requests', member: name };
  return {
    text: `${what}${effect}. Replace the instance, or give its volume more throughput`,
    heading: 'slow-disk',
    member: name,
  };
}
