/** Reads from the metrics of etcd 2.3 and later how much a member serves clients. Pure. */
import { getMinorFacts } from '../versions/minors.ts';

export interface ClientCounts {
  /** Requests since the start of etcd, apart from `linearizableReads`. */
  readonly requests: number;
  /** The kind of request with which agents check the health of a member. */
  readonly linearizableReads: number;
  /** Open watches, and streams that keep leases alive. */
  readonly streams: number;
}

/**
 * @param metrics the body of `/metrics`
 * @param version X.Y.Z
 */
export function parseClientCounts(metrics: string, version: string): ClientCounts {
  const samples = metrics.split('\n').filter((line) => !line.startsWith('#'));
  const sum = (...patterns: readonly RegExp[]) =>
    samples
      .filter((line) => patterns.every((pattern) => pattern.test(line)))
      .reduce((total, line) => total + Number(line.slice(line.lastIndexOf(' '))), 0);
  // The first only counts /v2/keys. The second is that of 3.0.
  const received = /^(etcd_http_received_total|etcd_grpc_requests_total|grpc_server_started_total)\{/;
  // Agents read the leader's raft index with HEAD, several times a second. Before 3.3, an old member stays the leader.
  const ofClients = /\{method="(?!HEAD")|grpc_service="(etcdserverpb\.(KV|Watch|Lease)|v3\w+\.\w+)"/;
  const isCheck = getMinorFacts(version).dataApi === 'v2' ? /method="QGET"/ : /grpc_method="Range"/;
  const keepAlive = /grpc_method="LeaseKeepAlive"/;
  const linearizableReads = sum(received, isCheck);
  return {
    requests: sum(received, ofClients) - linearizableReads,
    linearizableReads,
    streams:
      sum(/^etcd_(debugging_)?(store_watchers|mvcc_watch_stream_total) /) +
      sum(/^grpc_server_started_total\{/, keepAlive) -
      sum(/^grpc_server_handled_total\{/, keepAlive),
  };
}

/** Each agent checks every member at this interval during an adoption. Other duties add up to two more checks. */
const checkEveryMs = 5_000;

/**
 * Returns the requests of clients between two readings. etcd does not count by client, so the agents' checks are
 * subtracted: a client that only sends a few linearizable reads is not noticed.
 * @param agents number of this cluster's instances
 */
export function countRequestsBetween(before: ClientCounts, after: ClientCounts, forMs: number, agents: number): number {
  const checks = (Math.ceil(forMs / checkEveryMs) + 1) * (agents + 2);
  // The counters begin again when etcd restarts.
  const since = (name: keyof ClientCounts) => (after[name] < before[name] ? after[name] : after[name] - before[name]);
  return since('requests') + Math.max(0, since('linearizableReads') - checks);
}
