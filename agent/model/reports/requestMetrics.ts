/** Reads from etcd's metrics what a member's clients experience: failed and slow requests. Pure. */
import { type Histogram, p99 } from './latency.ts';

/**
 * With the setting `clientAlarms`, from each agent, since its last record. They have only the dimension `Cluster`, and
 * include the agents' own requests. docs/monitoring.md lists the releases that have them.
 */
export const requestMetrics = {
  /** Requests for keys and leases that the member has answered, without watches and other streams. */
  Requests: 'Count',
  /** Requests that failed for a cause in the cluster, and not for the client's own mistake. */
  FailedRequests: 'Count',
  /** Writes that raft has dropped, or has not committed in time. */
  FailedProposals: 'Count',
  /** Duration of a request (p99), rounded up to the limit of a bucket in etcd's histogram. */
  RequestTime: 'Milliseconds',
} as const;

export type RequestMetric = keyof typeof requestMetrics;

/** Counted since etcd's start. */
export interface RequestCounts {
  readonly requests: number;
  readonly failedRequests: number;
  readonly failedProposals: number;
  /** Empty if etcd does not measure them. */
  readonly durations: Histogram;
}

/** Other requests, such as those for locks, wait on purpose. Streams end with an error whenever a member stops. */
const forData = /^(?!.*grpc_type="\w+_stream").*grpc_service="etcdserverpb\.(KV|Lease)"/;
/**
 * A request that its client has abandoned is `Unknown`, or `Canceled` in newer releases. A full database gives
 * `ResourceExhausted`.
 */
const ofCluster = /grpc_code="(Unavailable|DeadlineExceeded|ResourceExhausted|Internal|DataLoss|Unknown|Canceled)"/;

interface Sample {
  readonly name: string;
  readonly labels: string;
  readonly value: number;
}

/** @param page body of `/metrics` */
export function parseRequestCounts(page: string): RequestCounts {
  const samples = [...page.matchAll(/^((?:grpc|etcd)_\w+)(\{.*\})? (\S+)$/gm)].map(
    ([, name = '', labels = '', value]): Sample => ({ name, labels, value: Number(value) }),
  );
  const select = (wanted: string, ...patterns: readonly RegExp[]) =>
    samples.filter(({ name, labels }) => name === wanted && patterns.every((pattern) => pattern.test(labels)));
  const sum = (...selections: readonly Sample[][]) => selections.flat().reduce((total, { value }) => total + value, 0);
  // With `--metrics=extensive`, from 3.7 on, in 3.0, and in 2.3. Their buckets differ, so only one is used.
  const histograms = [
    select('grpc_server_handling_seconds_bucket', forData),
    select('etcd_server_request_duration_seconds_bucket'),
    select('etcd_grpc_unary_requests_duration_seconds_bucket', forData),
    select('etcd_http_successful_duration_second_bucket'),
  ];
  return {
    // From 3.1 on, in 3.0, and for the v2 API.
    requests: sum(
      select('grpc_server_handled_total', forData),
      select('etcd_grpc_requests_total', forData),
      select('etcd_http_received_total'),
    ),
    failedRequests: sum(
      select('grpc_server_handled_total', forData, ofCluster),
      select('etcd_grpc_requests_failed_total', forData, ofCluster),
      select('etcd_http_failed_total', /code="5\d\d"/),
    ),
    // The second is the name before 3.0.
    failedProposals: sum(select('etcd_server_proposals_failed_total'), select('etcd_server_proposal_failed_total')),
    durations: toHistogram(histograms.find(({ length }) => length > 0) ?? []),
  };
}

function toHistogram(buckets: readonly Sample[]): Histogram {
  const histogram = new Map<number, number>();
  for (const { labels, value } of buckets) {
    const bound = /\ble="([^"]+)"/.exec(labels)?.[1];
    const upToMs = bound === '+Inf' ? Number.POSITIVE_INFINITY : Number(bound) * 1_000;
    histogram.set(upToMs, (histogram.get(upToMs) ?? 0) + value);
  }
  return histogram;
}

const counters = ['requests', 'failedRequests', 'failedProposals'] as const;

/** Returns the values for the time between two readings. */
export function compareRequestCounts(
  before: RequestCounts,
  after: RequestCounts,
): Readonly<Partial<Record<RequestMetric, number>>> {
  // After a restart of etcd, its counters began at 0.
  const since = counters.some((name) => after[name] < before[name]) ? null : before;
  const growthOf = (name: (typeof counters)[number]) => after[name] - (since?.[name] ?? 0);
  const timeMs = p99(since?.durations ?? null, after.durations);
  return {
    Requests: growthOf('requests'),
    FailedRequests: growthOf('failedRequests'),
    FailedProposals: growthOf('failedProposals'),
    ...(timeMs !== null && { RequestTime: timeMs }),
  };
}
