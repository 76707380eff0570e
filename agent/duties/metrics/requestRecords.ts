/** Measures the failed and the slow requests of this member, for the setting `clientAlarms`. */
import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import { metricRecord } from '#model/reports/metrics.ts';
import {
  compareRequestCounts,
  parseRequestCounts,
  type RequestCounts,
  requestMetrics,
} from '#model/reports/requestMetrics.ts';
import { readMetricsPage } from '../../clients/etcd/etcdMetrics.ts';
import type { AgentContext } from '../runtime/context.ts';

/** Returns the record for the time since the last call. None at first, without the setting, or if etcd does not answer. */
type ReadRecords = (
  settings: ClusterSettings | null,
  atMs: number,
) => Promise<readonly ReturnType<typeof metricRecord>[]>;

const timeoutMs = 5_000;

export function createRequestRecords({ identity }: AgentContext): ReadRecords {
  let last: RequestCounts | null = null;
  return async (settings, atMs) => {
    if (!settings?.clientAlarms) return [];
    const page = await readMetricsPage(identity.address, timeoutMs);
    if (page?.status !== 200) return [];
    const before = last;
    last = parseRequestCounts(page.body);
    if (before === null) return [];
    const place = { cluster: identity.cluster, member: identity.instanceId, atMs };
    return [metricRecord(compareRequestCounts(before, last), place, Object.keys(requestMetrics))];
  };
}
