/** Reads values from etcd's metrics that its API does not return. */
import type { SnapshotStreams } from '#model/data/oversize.ts';
import type { HttpAnswer } from '../http.ts';
import { exchangeWithEtcd } from './etcdHttp.ts';

/**
 * Returns the uptime in seconds by etcd's own clock; null if it is not reported. From 2.1 on (the Go client's process
 * collector).
 */
export async function etcdUptimeSeconds(address: string, timeoutMs = 2_000): Promise<number | null> {
  const answer = await readMetricsPage(address, timeoutMs);
  const nowSeconds = Date.parse(String(answer?.headers.date)) / 1000;
  const uptime = nowSeconds - parseMetric(answer, 'process_start_time_seconds');
  return Number.isFinite(uptime) ? uptime : null;
}

/** Returns the quota of the database in bytes; null if it is not reported. From 3.4 on. */
export async function etcdQuotaBytes(address: string, timeoutMs: number): Promise<number | null> {
  const quota = parseMetric(await readMetricsPage(address, timeoutMs), 'etcd_server_quota_backend_bytes');
  return quota > 0 ? quota : null;
}

/** Returns the number of keys, and the revision of the last compaction; each null if it is not reported. */
export async function etcdKeyspace(
  address: string,
  timeoutMs: number,
): Promise<Record<'keys' | 'compacted', number | null>> {
  const answer = await readMetricsPage(address, timeoutMs);
  const reported = (name: string) => {
    const value = parseMetric(answer, `etcd_debugging_mvcc_${name}`);
    // The revision is -1 before the first compaction.
    return Number.isNaN(value) ? null : Math.max(value, 0);
  };
  return { keys: reported('keys_total'), compacted: reported('compact_revision') };
}

/** Returns the snapshots that a member is sending; null if it does not answer. Releases without a metric count none. */
export async function readSnapshotStreams(address: string, timeoutMs: number): Promise<SnapshotStreams | null> {
  const answer = await readMetricsPage(address, timeoutMs);
  if (answer?.status !== 200) return null;
  const sum = (name: string, label = '') =>
    [...answer.body.matchAll(new RegExp(`^${name}\\{[^}]*${label}[^}]*\\} (\\S+)$`, 'gm'))].reduce(
      (total, [, value]) => total + Number(value),
      0,
    );
  const ofSnapshots = (name: string) => sum(`grpc_server_${name}_total`, 'grpc_method="Snapshot"');
  return {
    toClients: ofSnapshots('started') - ofSnapshots('handled'),
    toMembers: sum('etcd_network_snapshot_send_inflights_total'),
    sentMessages: ofSnapshots('msg_sent'),
  };
}

/** Returns the words with which etcd was started (Go's package expvar); null if it does not show them. */
export async function readCommandLine(address: string, timeoutMs: number): Promise<readonly string[] | null> {
  try {
    const { body } = await exchangeWithEtcd({ address, method: 'GET', path: '/debug/vars', timeoutMs });
    const { cmdline } = JSON.parse(body) as { cmdline?: unknown };
    return Array.isArray(cmdline) ? cmdline.map(String) : null;
  } catch {
    return null;
  }
}

/** Returns null if the member does not answer. */
export function readMetricsPage(address: string, timeoutMs: number): Promise<HttpAnswer | null> {
  return exchangeWithEtcd({ address, method: 'GET', path: '/metrics', timeoutMs }).catch(() => null);
}

/** Returns the value of a metric without labels; NaN if it is missing. */
export function parseMetric(answer: HttpAnswer | null, name: string): number {
  return Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(answer?.body ?? '')?.[1]);
}
