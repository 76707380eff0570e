/** Applies etcd's settings from the record to its command line. */
import { join } from 'node:path';
import { hasRoom } from '#etcd/fragmentation.ts';
import { mebibyte } from '#etcd/room.ts';
import { canShorten } from '#etcd/timing.ts';
import { type EtcdTuning, flagSettingsOf, isTunedAs, retuned } from '#etcd/tuning.ts';
import type { Identity } from '../clients/aws/identity.ts';
import type { ClusterRecord } from '../clients/aws/record.ts';
import { createEtcdClient } from '../clients/etcd/etcdClient.ts';
import { dataSize } from '../host/etcdFiles.ts';
import type { EtcdCommand } from '../host/etcdProcess.ts';
import { readJson, writeDurably } from '../host/files.ts';
import type { Layout } from '../host/layout.ts';
import type { Log } from '../host/log.ts';
import type { ClusterView } from './clusterView.ts';
import type { Peer } from './peers.ts';
import type { Reports } from './reports.ts';

export interface TuningOptions {
  readonly identity: Identity;
  readonly layout: Pick<Layout, 'state' | 'dataDir'>;
  readonly record: ClusterRecord;
  readonly readClusterView: () => Promise<ClusterView>;
  readonly reports: Reports;
  readonly log: Log;
  /** Returns the version X.Y.Z of a command. */
  readonly versionOf: (command: EtcdCommand) => string;
}

interface Known extends EtcdTuning {
  /** Whether the members are in two regions. */
  readonly twoRegions: boolean;
}

export interface Tuning {
  /** Reads the settings. Keeps the last ones if the record does not answer. */
  refresh(): Promise<void>;
  /** Returns the command with the current settings, and records it as started. */
  applied(command: EtcdCommand): EtcdCommand;
  /** Whether the running etcd was started with other settings. */
  isPending(): boolean;
  /** Whether the running etcd has another election timeout than the settings. */
  changesElections(): boolean;
  /** The last settings; null if none were read. */
  current(): EtcdTuning | null;
}

/** Timeout of each call to etcd. */
const timeoutMs = 1_500;

export function createTuning(options: TuningOptions): Tuning {
  const { layout, record, readClusterView, reports, log, versionOf } = options;
  const known = join(layout.state, 'tuning.json');
  const file = join(layout.state, 'started-with.json');
  let tuning = readJson<Known>(known);
  /** The file may be outdated: the disk can be full. */
  let started = readJson<EtcdCommand>(file);

  async function read(): Promise<Known | null> {
    const [settings, timing] = await Promise.all([record.readSettings(), record.readTiming()]);
    if (settings === null) return null;
    const twoRegions = settings.regions.length > 1;
    const { cluster, instanceId, address } = options.identity;
    const { metrics, tracing } = settings.monitoring ?? {};
    const known = {
      ...flagSettingsOf(settings),
      ...((metrics || tracing) && { monitoring: { ...settings.monitoring, cluster, instanceId, address } }),
      quotaMiB: await usableQuota(settings.quotaMiB),
      twoRegions,
    };
    if (timing === null) return known;
    const { heartbeatIntervalMs, electionTimeoutMs } = timing;
    return { ...known, timing: { heartbeatIntervalMs, electionTimeoutMs } };
  }

  /**
   * Returns the configured quota, or a higher one until every database has room in the configured one: a single member
   * with a full database stops all writes.
   */
  async function usableQuota(wantedMiB: number): Promise<number> {
    const running = started === null ? null : quotaIn(started.arguments);
    const usable = running !== null && running <= wantedMiB ? wantedMiB : await lowerQuota(wantedMiB, running);
    const text = `the quota of the database stays at ${usable} MiB until every database has room in ${wantedMiB} MiB: delete keys and compact, or raise quotaMiB`;
    reports.set('quota', usable === wantedMiB ? [] : [{ text, heading: 'database-near-quota' }]);
    return usable;
  }

  /** @param running null: this instance has not started etcd yet. It can have the data of an earlier cluster */
  async function lowerQuota(wantedMiB: number, running: number | null): Promise<number> {
    const { seen } = await readClusterView();
    const peers = seen?.peers.filter(({ healthy }) => healthy) ?? [];
    const sizes = await Promise.all(peers.map((peer) => sizeAt(peer).catch(() => null)));
    // A running etcd reports its own size. Its file is up to 16 MiB larger (bbolt: DefaultOptions, AllocSize).
    const stored = running === null ? dataSize(layout.dataDir) : 0;
    const bytes = Math.max(stored, ...sizes.map((size) => size ?? 0));
    const isComplete = seen?.members.every(({ healthy }) => healthy) === true && !sizes.includes(null);
    if (hasRoom({ bytes, quotaBytes: wantedMiB * mebibyte }) && (running === null || isComplete)) return wantedMiB;
    return running ?? Math.ceil((2 * bytes) / mebibyte);
  }

  async function sizeAt(peer: Peer): Promise<number> {
    return (await createEtcdClient({ ...peer, timeoutMs }).database())?.bytes ?? 0;
  }

  /** Without a second region, a release only needs the recorded timing if it cannot be shortened. */
  function tuningOf(version: string, { twoRegions, timing, ...backend }: Known): EtcdTuning {
    return timing === undefined || (!twoRegions && canShorten(version)) ? backend : { ...backend, timing };
  }

  return {
    async refresh() {
      const fresh = await read().catch(() => null);
      if (fresh === null || JSON.stringify(fresh) === JSON.stringify(tuning)) return;
      tuning = fresh;
      log('settings of etcd', { ...fresh });
      try {
        writeDurably(known, JSON.stringify(fresh));
      } catch (error) {
        // The agent reads the settings before it starts etcd, also on a full disk.
        log('settings of etcd not recorded', { error: (error as Error).message }, 'error');
      }
    },
    applied(command) {
      const version = versionOf(command);
      const args = tuning === null ? command.arguments : retuned(command.arguments, version, tuningOf(version, tuning));
      started = { ...command, arguments: args };
      try {
        writeDurably(file, JSON.stringify(started));
      } catch (error) {
        // A full disk must not prevent etcd from starting.
        log('start arguments of etcd not recorded', { error: (error as Error).message }, 'error');
      }
      return started;
    },
    current: () => tuning,
    isPending() {
      if (started === null || tuning === null) return false;
      const version = versionOf(started);
      return !isTunedAs(started.arguments, version, tuningOf(version, tuning));
    },
    changesElections() {
      if (started === null || tuning === null) return false;
      const version = versionOf(started);
      const next = retuned(started.arguments, version, tuningOf(version, tuning));
      return electionTimeoutIn(started.arguments) !== electionTimeoutIn(next);
    },
  };
}

const electionTimeoutIn = (args: readonly string[]) => args.find((one) => one.startsWith('--election-timeout='));

/** Returns the quota in MiB; 0 before 3.0. */
function quotaIn(args: readonly string[]): number {
  const flag = '--quota-backend-bytes=';
  return Number(args.find((one) => one.startsWith(flag))?.slice(flag.length) ?? 0) / mebibyte;
}
