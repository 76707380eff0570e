/** etcd as simulated processes run it: its command line, data directory and ports, around the model of a cluster. */
import type { EventEmitter } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { peerPort } from '#model/dns/addresses.ts';
import { parseQuotaBytes } from '#model/reports/metrics.ts';
import { getMinorFacts } from '#model/versions/minors.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { readLogState } from '#storage/wal/state.ts';
import { addressesOf } from '../machinery/conditions.ts';
import type { Program, SimulatedProcess } from '../machinery/node/machine.ts';
import type { Secured } from '../machinery/node/tls.ts';
import type { Wire } from '../machinery/node/wire.ts';
import { type Cluster, createCluster } from './etcdCluster.ts';
import { databaseIn } from './etcdDatabase.ts';
import { createEtcdDisk, type EtcdDisk } from './etcdDisk.ts';
import { clientServer, disturbRead, peerServer, snapshotOf } from './etcdHttp.ts';
import type { EtcdModelOptions } from './etcdModel.ts';
import { answersClients, createNode } from './etcdNode.ts';
import { endEtcd, type Flag, startEtcd } from './etcdProcess.ts';
import { restoredCluster, restoreSnapshot } from './etcdRestored.ts';
import { dataFault, hasV2Keys, joinFault, replays, usualSnapshotCount } from './etcdUpgrades.ts';
import { stallEtcd, streamSnapshot } from './largeDatabase.ts';

/** The content of a program in a simulated release. */
export const simulatedBinary = (version: string) => `simulated etcd ${version}\n`;

/** @param clusters gets each new cluster */
export function etcdProgram(around: Omit<EtcdModelOptions, 'version'>, clusters: Cluster[]): Program {
  /** The newest cluster by `--initial-cluster-token`. */
  const newest = new Map<string, Cluster>();

  /** Returns the cluster of the data directory, or the one that a new member joins or forms. */
  function clusterOf(version: string, flag: Flag): Cluster {
    const dataDir = flag('data-dir');
    const id = readLogState(dataDir)?.clusterId;
    const known = clusters.find(({ disks, requests }) => disks.has(dataDir) && requests.clusterId() === id);
    if (known !== undefined) return known;
    const token = flag('initial-cluster-token');
    // etcd ignores the token when it joins.
    const url = flag('initial-advertise-peer-urls');
    const listing = () => clusters.findLast(({ world }) => world.etcd.members().some(({ peerUrl }) => peerUrl === url));
    const joined =
      id === undefined
        ? (newest.get(token) ?? (flag('initial-cluster-state') === 'new' ? undefined : listing()))
        : undefined;
    if (joined !== undefined) return joined;
    const cluster = id === undefined ? createCluster(around) : restoredCluster(around, version, flag);
    clusters.push(cluster);
    newest.set(token, cluster);
    return cluster;
  }

  return (owner) => {
    // An agent starts etcd with restored data by `timeout OPTION SECONDS COMMAND`.
    const [binary = '', ...args] = owner.args[0] === 'timeout' ? owner.args.slice(3) : owner.args;
    if (!existsSync(binary)) return false;
    const [, version] = /^simulated etcd (\S+)/.exec(readFileSync(binary, 'latin1').slice(0, 100)) ?? [];
    if (version === undefined) return false;
    const flag = (name: string) => args.find((one) => one.startsWith(`--${name}=`))?.split('=')[1] ?? '';
    if (binary.endsWith('/etcdutl')) {
      runEtcdutl(owner, clusters, flag);
      return true;
    }
    let cluster: Cluster;
    try {
      cluster = clusterOf(version, flag);
    } catch (error) {
      owner.stderr.write(`panic: ${(error as Error).message}\n`);
      owner.end(2, null);
      return true;
    }
    serve(owner, cluster, version, flag);
    return true;
  };
}

/** `etcdutl check v2store`, and `snapshot status` and `snapshot restore`. */
function runEtcdutl(owner: SimulatedProcess, clusters: readonly Cluster[], flag: Flag): void {
  const [, group, command, file = ''] = owner.args;
  if (command === 'status') owner.stdout.write(JSON.stringify({ revision: databaseIn(file).revision }));
  if (command === 'restore') restoreSnapshot(file, flag);
  if (group === 'snapshot') return owner.end(0, null);
  const cluster = clusters.findLast(({ disks }) => disks.has(flag('data-dir')));
  const disk = cluster?.disks.get(flag('data-dir'));
  const problem =
    group !== 'check' || cluster === undefined || disk === undefined
      ? 'not simulated'
      : hasV2Keys(disk, cluster.requests.entries) && 'Error: detected custom v2 content';
  if (problem) owner.stderr.write(`${problem}\n`);
  owner.end(problem ? 1 : 0, null);
}

function serve(owner: SimulatedProcess, cluster: Cluster, version: string, flag: Flag): void {
  const { world, disks, requests, api } = cluster;
  const { tls, enableV2, v2ByDefault } = getMinorFacts(version);
  const dataDir = flag('data-dir');
  const known = disks.get(dataDir);
  const disk = known !== undefined && existsSync(join(dataDir, 'member')) ? known : newDisk(cluster, flag);
  const { node } = disk;
  const leader = [...disks.values()].find((one) => one.node === world.etcd.leader);
  const fault =
    hostFault(owner, cluster, version, flag) ??
    (node.data === null ? joinFault(version, requests, leader) : dataFault(version, disk, requests));
  if (fault !== null) {
    owner.stderr.write(`${fault}\n`);
    return void world.timeline.after(200, () => owner.end(1, null));
  }
  if (node.data?.forgot) world.watch.violated(`${node.instanceId} starts etcd with a log that has lost entries`);
  const replaysEtcd2 = compareVersions(version, '3.5.0') >= 0 && replays(disk, requests.entries, '3.0.0');
  const snapshotCount = Number(flag('snapshot-count') || usualSnapshotCount(version));
  Object.assign(disk, { version, snapshotCount, replaysEtcd2, quotaBytes: parseQuotaBytes(owner.args) });
  if (owner.args.some((one) => one.includes('bootstrap-defrag-threshold'))) disk.fileBytes = cluster.v3Store.usedBytes;
  node.lacksPreVote = flag('pre-vote') !== 'true' && compareVersions(version, '3.5.0') < 0;
  node.isPrivate = owner.args[0] === 'timeout';
  startEtcd(world, node, { binary: '', arguments: owner.args, dataDir });
  if (requests.entries.length === 0) requests.begin(world.etcd.members());
  disk.begin(requests.clusterId(), leader === disk ? 0 : (leader?.snapshotAt ?? 0));
  requests.decideVersion();
  node.onExit = (how) => {
    owner.stderr.write(`${node.lastOutput}\n`);
    owner.end(how === 'exit 0' ? 0 : 1, null);
  };
  owner.events.once('exit', (_, signal) => {
    if (signal === 'SIGTERM' || signal === 'SIGQUIT') node.stops++;
    node.onExit = () => {};
    endEtcd(world, node, 'its process ended', '');
    // A killed etcd leaves a database that is older than the log.
    if (tls.v3Api !== 'none' && signal !== 'SIGKILL' && signal !== 'SIGQUIT') disk.save(cluster.keysAt(disk.last));
  });
  owner.events.on('paused', (paused: boolean) => {
    world.etcd.settle();
    node.paused = paused;
    world.etcd.settle();
  });
  if (world.weather.databaseMiB > 0) world.timeline.after(1, () => stallEtcd(owner, cluster, disk, 'start'));
  const snapshot = '/maintenance/snapshot';
  /** A stopped process answers later, and one that has ended never does. */
  const running = () => new Promise<void>((wake) => owner.guard(wake));
  const ready = awaitReadiness(owner, cluster, disk);
  async function grpc(path: string, body: Readonly<Record<string, unknown>>): Promise<object> {
    await ready;
    await running();
    await requests.pause();
    await disturbRead(cluster, disk, path);
    const isLarge = world.weather.databaseMiB > 0;
    if (isLarge && path === snapshot) return streamSnapshot(cluster, disk);
    if (isLarge && path === '/maintenance/hashkv') await stallEtcd(owner, cluster, disk, 'etcdHash');
    return path === snapshot ? snapshotOf(cluster, disk) : api.call(disk, path, body).finally(running);
  }
  const urls = flag('listen-client-urls').split(',');
  const servesV2 = enableV2 && flag('enable-v2') !== '' ? flag('enable-v2') === 'true' : v2ByDefault;
  for (const place of new Set(urls.map((url) => new URL(url).host))) {
    const here = urls.filter((url) => new URL(url).host === place);
    const secured = here.some((url) => url.startsWith('https')) && securedBy(flag, tls.reloads, here.length > 1);
    const server = clientServer(owner, cluster, disk, servesV2, ready);
    listen(
      owner,
      node.address,
      place,
      Object.assign(server, {
        ...(secured && { secured }),
        ...(tls.v3Api !== 'none' && { grpc }),
      }),
    );
  }
  servePeers(owner, cluster, disk, flag);
}

function servePeers(owner: SimulatedProcess, cluster: Cluster, disk: EtcdDisk, flag: Flag): void {
  const { tls } = getMinorFacts(disk.version);
  const peerFlag: Flag = (name) => flag(`peer-${name}`);
  const secured = flag('listen-peer-urls').startsWith('https') && securedBy(peerFlag, tls.reloads, false);
  const [url = ''] = flag('listen-client-urls').split(',');
  const place = `${new URL(url).hostname}:${peerPort}`;
  listen(owner, disk.node.address, place, Object.assign(peerServer(cluster, disk), secured && { secured }));
}

/** Never resolves if the process ends first. */
function awaitReadiness(owner: SimulatedProcess, { world }: Cluster, { node, version }: EtcdDisk): Promise<void> {
  return new Promise((resolve) => {
    function check(): void {
      if (!owner.alive) return;
      if (answersClients(node, version)) resolve();
      else world.timeline.after(20, check);
    }
    check();
  });
}

function hostFault({ machine }: SimulatedProcess, { world }: Cluster, version: string, flag: Flag): string | null {
  if (machine.conditions.isFull(flag('data-dir'))) return 'panic: write: no space left on device';
  if (world.weather.failingStarts.has(`${flag('name')} with ${version}`)) return 'panic: runtime error';
  return world.weather.failingStarts.has(flag('name')) ? 'tls: failed to find any PEM data in key input' : null;
}

/** @param reloads whether it reads its certificate again for each handshake */
function securedBy(flag: Flag, reloads: boolean, takesPlain: boolean): Secured {
  const ca = readFileSync(flag('trusted-ca-file') || flag('ca-file'), 'utf8');
  const read = () => ({ cert: readFileSync(flag('cert-file'), 'utf8'), ca });
  const atStart = read();
  return { presented: () => (reloads ? read() : atStart), takesPlain };
}

function newDisk({ world, disks, v2Store, firstKeys, firstIndex }: Cluster, flag: Flag): EtcdDisk {
  const { nodes } = world.etcd;
  const dataDir = flag('data-dir');
  const node = createNode(flag('name'), new URL(flag('initial-advertise-peer-urls')).hostname);
  const lost = disks.get(dataDir);
  if (lost !== undefined) nodes.splice(nodes.indexOf(lost.node), 1);
  nodes.push(node);
  const disk = createEtcdDisk(dataDir, node, v2Store, firstKeys, firstIndex);
  disks.set(dataDir, disk);
  return disk;
}

function listen(owner: SimulatedProcess, advertised: string, place: string, server: EventEmitter): void {
  const { network } = owner.machine;
  server.prependListener('connection', (wire: unknown) => owner.hold(wire as Wire));
  const [host = '', port] = place.split(':');
  for (const address of addressesOf(host, advertised)) {
    network.listen(`${address}:${port}`, server);
    owner.closings.add(() => network.close(`${address}:${port}`));
  }
}
