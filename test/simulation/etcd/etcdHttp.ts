/** The ports of a simulated etcd: what each release answers over HTTP. */
import { createHash } from 'node:crypto';
import type { EventEmitter } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { gatewayPrefix } from '#model/versions/minors.ts';
import { compareVersions, parseMinor } from '#model/versions/versions.ts';
import type { SimulatedProcess } from '../machinery/node/machine.ts';
import { httpServer } from '../machinery/node/messages.ts';
import { epochMs } from '../machinery/timeline.ts';
import { crawlingSyncMs, delayMs, slowSyncMs } from '../machinery/weather.ts';
import type { Cluster } from './etcdCluster.ts';
import { databaseOf } from './etcdDatabase.ts';
import type { EtcdDisk } from './etcdDisk.ts';
import { runs } from './etcdNode.ts';
import { Refused } from './etcdRequests.ts';
import { readThroughLog, type V2Answer } from './etcdV2.ts';

/** Gateways that these minors also serve under the path of the minor before. */
const olderGateways = { '3.3': '/v3alpha', '3.4': '/v3beta' } as const;

/** Longer than every deadline of a read. */
const lateMs = 60_000;

/** @throws Refused if the weather lets this read fail */
export async function disturbRead({ world }: Cluster, { node }: EtcdDisk, path: string): Promise<void> {
  const sickness = () => world.weather.sickMembers.get(node.address);
  const wait = (ms: number) => new Promise<void>((wake) => world.timeline.after(ms, wake));
  // A request and its answer are two packets.
  if (sickness() === 'packetLoss' && world.random.chance(0.1)) await wait(delayMs);
  // Health checks read on a new connection, which etcd cannot accept.
  while (sickness() === 'noDescriptors' && path.endsWith('/kv/range')) await wait(1_000);
  const failing = [...world.weather.failingReads].find((one) => one.path.test(path));
  if (failing === undefined || node.isPrivate) return;
  if (failing.how === 'denied') throw new Refused('etcdserver: permission denied');
  await wait(lateMs);
  throw new Refused('etcdserver: request timed out');
}

/** @param ready resolves when the process begins to answer clients */
export function clientServer(
  owner: SimulatedProcess,
  cluster: Cluster,
  disk: EtcdDisk,
  servesV2: boolean,
  ready: Promise<void>,
): EventEmitter {
  const { world, requests, api, v2 } = cluster;
  const { version, node } = disk;
  const secondsAt = (virtualMs: number) => Math.floor((epochMs + virtualMs) / 1000);
  const prefixes = [gatewayPrefix(version), olderGateways[parseMinor(version) as keyof typeof olderGateways]];

  const syncs = { fast: 0, slow: 0, all: 0 };
  const v2Counts = { requests: 0, watches: 0 };

  function listPeerLines(): readonly string[] {
    const { etcd } = world;
    const ownId = node.data?.memberId;
    const others = etcd.members().filter(({ id }) => id !== ownId);
    return others.map(({ id }) => {
      const peer = etcd.nodeOf(id);
      const isActive = peer !== undefined && runs(peer) && etcd.dials(node.address, peer.address);
      return `etcd_network_active_peers{Local="${ownId}",Remote="${id}"} ${Number(isActive)}\n`;
    });
  }

  /** Counts one fsync for each request. */
  function metrics(): string {
    syncs.all++;
    const crawls = world.weather.sickMembers.get(node.address) === 'crawlingDisk';
    if (!crawls) syncs.slow++;
    if (!crawls && !world.weather.slowDisks.has(node.instanceId)) syncs.fast++;
    const buckets = Object.entries({
      0.002: syncs.fast,
      [slowSyncMs / 1000]: syncs.slow,
      [crawlingSyncMs / 1000]: syncs.all,
      '+Inf': syncs.all,
    });
    const lines = buckets.map(([le, count]) => `etcd_disk_wal_fsync_duration_seconds_bucket{le="${le}"} ${count}\n`);
    lines.push(`etcd_debugging_mvcc_compact_revision ${cluster.v3Store.compacted}\n`);
    lines.push(`etcd_debugging_store_watchers 0\netcd_debugging_store_watch_requests_total ${v2Counts.watches}\n`);
    // The model does not count by method. An adoption ignores this one.
    lines.push(`etcd_http_received_total{method="HEAD"} ${v2Counts.requests}\n`);
    if (compareVersions(version, '3.4.0') >= 0) lines.push(...listPeerLines());
    return `process_start_time_seconds ${secondsAt(node.startedAtMs)}\n${lines.join('')}`;
  }

  async function checkHealth(): Promise<string> {
    await (servesV2 ? readThroughLog(requests, disk) : requests.quorum(node));
    return JSON.stringify({ health: 'true' });
  }

  function answerV2(method: string, url: URL, body: string): Promise<V2Answer> {
    if (url.pathname.startsWith('/v2/keys')) v2Counts[url.searchParams.has('wait') ? 'watches' : 'requests']++;
    return v2(disk, { method, url, body });
  }

  async function answer(method: string, url: URL, body: string): Promise<V2Answer | string> {
    await requests.pause();
    const path = url.pathname;
    await disturbRead(cluster, disk, path);
    if (path === '/version') return versionBody(version, requests.clusterVersion);
    if (path === '/metrics') return metrics();
    if (path === '/health') return checkHealth();
    if (path.startsWith('/v2/') && servesV2) return answerV2(method, url, body);
    const prefix = prefixes.find((one) => one && path.startsWith(`${one}/`));
    if (!prefix) return { status: 404 };
    const called = path.slice(prefix.length);
    return JSON.stringify(await api.call(disk, called, JSON.parse(body || '{}')));
  }

  return httpServer(async (request: IncomingMessage, response: ServerResponse) => {
    response.setHeader('date', new Date(secondsAt(world.timeline.nowMs) * 1000).toUTCString());
    const url = new URL(request.url ?? '', 'http://etcd');
    try {
      const sent = await text(request);
      await ready;
      const answered = await answer(request.method ?? '', url, sent);
      if (!owner.alive) return;
      const { status, headers, body } = typeof answered === 'string' ? { status: 200, body: answered } : answered;
      response.writeHead(status, headers).end(typeof body === 'object' ? JSON.stringify(body) : body);
    } catch (error) {
      const { message } = error as Error;
      if (!(error instanceof Refused)) world.watch.violated(`the model of etcd failed at ${url.pathname}: ${message}`);
      response.writeHead(400).end(JSON.stringify({ error: message, message, code: 9 }));
    }
  });
}

/** The peer port answers also before the member has a quorum. Raft itself does not pass through it here. */
export function peerServer({ requests }: Cluster, { version }: EtcdDisk): EventEmitter {
  return httpServer(({ url }: IncomingMessage, response: ServerResponse) =>
    url === '/version' ? response.end(versionBody(version, requests.clusterVersion)) : response.writeHead(404).end(),
  );
}

function versionBody(version: string, clusterVersion: string | null): string {
  if (parseMinor(version) === '2.0') return JSON.stringify({ releaseVersion: version, internalVersion: '2' });
  const storage = compareVersions(version, '3.6.0') >= 0 ? (clusterVersion ?? 'unknown') : undefined;
  return JSON.stringify({ etcdserver: version, etcdcluster: clusterVersion ?? 'not_decided', storage });
}

/** The messages of `Maintenance/Snapshot`: the database, then its SHA-256. */
export function snapshotOf(cluster: Cluster, disk: EtcdDisk): readonly object[] {
  const database = databaseOf(cluster.keysAt(disk.last), disk.firstIndex);
  return [database, createHash('sha256').update(database).digest()].map((part) => ({ blob: part.toString('base64') }));
}
