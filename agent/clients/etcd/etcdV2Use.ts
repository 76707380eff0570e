/** Reads how much clients use the keys of the v2 API, and which keys they change. */
import type { V2Counts } from '#model/reports/v2Use.ts';
import { v2Folder } from './etcdClient.ts';
import { exchangeWithEtcd, getOwnV2Requests } from './etcdHttp.ts';
import { parseMetric } from './etcdMetrics.ts';

/**
 * Returns the member's counters; null if a request of this process was under way, which they may or may not include.
 * etcd counts only `/v2/keys`, and counts watches separately (v2http: keysHandler; v2store: watcherHub).
 * @throws Error if etcd does not report them
 */
export async function readV2Counts(address: string, timeoutMs: number): Promise<Omit<V2Counts, 'processes'> | null> {
  // The response for a missing key has the index too, and costs no listing.
  const { headers } = await exchangeWithEtcd({ address, method: 'HEAD', path: `/v2/keys${v2Folder}/none`, timeoutMs });
  const before = getOwnV2Requests(address);
  const page = await exchangeWithEtcd({ address, method: 'GET', path: '/metrics', timeoutMs });
  if (getOwnV2Requests(address).sent !== before.ended) return null;
  // A method has no sample before its first request.
  const byMethod = [...page.body.matchAll(/^etcd_http_received_total\{.*\} (\S+)$/gm)].map(([, count]) =>
    Number(count),
  );
  const watches = parseMetric(page, 'etcd_debugging_store_watch_requests_total');
  const watchers = parseMetric(page, 'etcd_debugging_store_watchers');
  if (Number.isNaN(watches + watchers))
    throw new Error(`/metrics has no counters of the v2 API (status ${page.status})`);
  const received = byMethod.reduce((sum, count) => sum + count, watches);
  const index = headers['x-etcd-index'];
  return {
    requests: received - (before.sent - before.unauthorized),
    watchers,
    storeIndex: index === undefined ? null : Number(index),
  };
}

interface V2Node {
  readonly key?: string;
  readonly modifiedIndex?: number;
  readonly nodes?: readonly V2Node[];
}

/** etcd keeps the last 1,000 (v2store: newStore). */
const mostEvents = 100;
/** A watch for an event that etcd has is answered at once. Any other one waits for the next change. */
const eventTimeoutMs = 500;

async function readNode(address: string, query: string, timeoutMs: number): Promise<V2Node> {
  const { body } = await exchangeWithEtcd({ address, method: 'GET', path: `/v2/keys/?${query}`, timeoutMs });
  return (JSON.parse(body) as { node?: V2Node }).node ?? {};
}

/**
 * Returns the keys of the last events between two indexes, also hidden and deleted ones.
 * The events lack a key whose TTL was only refreshed (v2store: EventHistory.scan).
 */
export async function* readKeysOfEvents(address: string, after: number, last: number): AsyncGenerator<string> {
  for (let index = Math.max(after, last - mostEvents) + 1; index <= last;) {
    const query = `recursive=true&wait=true&waitIndex=${index}`;
    const { key, modifiedIndex = last } = await readNode(address, query, eventTimeoutMs);
    if (key !== undefined) yield key;
    index = Math.max(index, modifiedIndex) + 1;
  }
}

/**
 * Returns the visible keys that were written or refreshed after an index.
 * @throws Error if the listing is too large for one response
 */
export async function* readModifiedKeys(address: string, after: number, timeoutMs: number): AsyncGenerator<string> {
  const pending = [await readNode(address, 'recursive=true', timeoutMs)];
  for (const { key, modifiedIndex = 0, nodes = [] } of pending) {
    if (key !== undefined && modifiedIndex > after && nodes.length === 0) yield key;
    for (const node of nodes) pending.push(node);
  }
}
