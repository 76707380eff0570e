/** Applies etcd's settings from the record to its command line. */

import { isDeepStrictEqual } from 'node:util';
import { hasSpace } from '#model/data/fragmentation.ts';
import { mebibyte } from '#model/data/volumeSpace.ts';
import { findAdvertisedName } from '#model/dns/advertisedName.ts';
import { allowsCheckpoints, type Flags } from '#model/process/flags.ts';
import { buildLogVariables, findCatchUpEntries } from '#model/process/logBound.ts';
import { memoryVariables, type Variables } from '#model/process/memory.ts';
import { canShorten } from '#model/process/timing.ts';
import { type EtcdTuning, httpFlag, isTunedAs, pickFlagSettings, withTuning } from '#model/process/tuning.ts';
import { hasReached } from '#model/record/adoption.ts';
import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import { compareVersions } from '#model/versions/versions.ts';
import { dataSize } from '#storage/dataDir.ts';
import { createEtcdClient } from '../../clients/etcd/etcdClient.ts';
import { fallBackTo } from '../../host/errors.ts';
import type { EtcdCommand } from '../../host/etcdProcess.ts';
import { keptNote } from '../../host/keptNote.ts';
import { type KnownTuning, markersOnRoot } from '../../host/markers.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { Transport } from '../runtime/services/transport.ts';
import type { Tuning } from '../runtime/services/tuning.ts';
import type { ReadClusterView } from '../runtime/view/clusterView.ts';
import type { Peer } from '../runtime/view/peers.ts';
import { createFlagTrial } from './flagTrial.ts';
import { createLogWatch } from './logWatch.ts';
import { createOwnedNames } from './ownedNames.ts';

/** Timeout of each call to etcd. */
const timeoutMs = 1_500;

/** @param versionOf returns the version X.Y.Z of a command */
export function createTuning(
  parts: AgentBasics & { readonly readClusterView: ReadClusterView; readonly transport: Transport },
  versionOf: (command: EtcdCommand) => string,
): Tuning {
  const { layout, record, readClusterView, transport, reports, log } = parts;
  const markers = markersOnRoot(layout.state);
  const known = keptNote(markers.tuning, null, log);
  const started = keptNote(markers.startedWith, null, log);
  const clusterVersion = keptNote(markers.clusterVersion, null, log);
  const trial = createFlagTrial(parts);
  const logWatch = createLogWatch(parts);
  const readOwnedNames = createOwnedNames(parts);
  let lastSettings: ClusterSettings | null = null;
  let once: string[] = [];

  function noteClusterVersion(reported: readonly (string | null)[]): void {
    const [lowest] = reported.flatMap((one) => one ?? []).sort(compareVersions);
    if (lowest !== undefined) clusterVersion.set(lowest);
  }

  async function read(): Promise<KnownTuning | null> {
    const [settings, timing, flags] = await Promise.all([
      record.read('settings'),
      record.read('timing'),
      record.read('flags'),
    ]);
    lastSettings = settings;
    if (settings === null) return null;
    trial.know(settings.flags ?? [], flags);
    const twoRegions = settings.regions.length > 1;
    const { cluster, instanceId, address } = parts.identity;
    const { metrics, tracing } = settings.monitoring ?? {};
    const ownedNames = (await readOwnedNames(settings)) ?? known.value?.ownedNames ?? [];
    const { tuneMemory, boundLog } = settings;
    const isAdopting = settings.adopt !== undefined && !hasReached(await record.read('adoption'), 'adopted');
    const fresh = {
      ...pickFlagSettings(settings),
      ...((metrics || tracing) && { monitoring: { ...settings.monitoring, cluster, instanceId, address } }),
      quotaMiB: await chooseQuota(settings.quotaMiB),
      twoRegions,
      ...(tuneMemory && { tuneMemory }),
      ...(boundLog && { boundLog }),
      ...(ownedNames.length > 0 && { ownedNames }),
      ...(isAdopting && { isAdopting }),
    };
    if (timing === null) return fresh;
    const { heartbeatIntervalMs, electionTimeoutMs } = timing;
    return { ...fresh, timing: { heartbeatIntervalMs, electionTimeoutMs } };
  }

  /**
   * Returns the configured quota, or a higher one until every database has space in the configured one: a single member
   * with a full database stops all writes.
   */
  async function chooseQuota(wantedMiB: number): Promise<number> {
    const running = started.value === null ? null : parseQuotaMiB(started.value.arguments);
    const usable = running !== null && running <= wantedMiB ? wantedMiB : await chooseLowerQuota(wantedMiB, running);
    const text = `the quota of the database stays at ${usable} MiB until every database has room in ${wantedMiB} MiB: raise quotaMiB again, or make the largest database smaller`;
    reports.set('quota', usable === wantedMiB ? [] : [{ text, heading: 'database-near-quota' }]);
    return usable;
  }

  /** @param running null: this instance has not started etcd yet. It can have the data of an earlier cluster */
  async function chooseLowerQuota(wantedMiB: number, running: number | null): Promise<number> {
    const { state } = await readClusterView('members');
    const peers = state?.peers.filter(({ healthy }) => healthy) ?? [];
    // A member that joins has no etcd and no log of its own yet.
    if (running === null) {
      noteClusterVersion(peers.map((peer) => peer.clusterVersion));
      await logWatch.inheritFrom(state?.members.flatMap(({ name }) => name || []) ?? []);
    }
    const sizes = await Promise.all(peers.map((peer) => readDatabaseBytes(peer).catch(fallBackTo(null))));
    // A running etcd reports its own size. Its file is up to 16 MiB larger (bbolt: DefaultOptions, AllocSize).
    const stored = running === null ? dataSize(layout.dataDir) : 0;
    const bytes = Math.max(stored, ...sizes.map((size) => size ?? 0));
    const isComplete = state?.members.every(({ healthy }) => healthy) === true && !sizes.includes(null);
    if (hasSpace({ bytes, quotaBytes: wantedMiB * mebibyte }) && (running === null || isComplete)) return wantedMiB;
    return running ?? Math.ceil((2 * bytes) / mebibyte);
  }

  async function readDatabaseBytes(peer: Peer): Promise<number> {
    return (await createEtcdClient({ ...peer, timeoutMs }).database())?.bytes ?? 0;
  }

  /** Without a second region, a release only needs the recorded timing if it cannot be shortened. */
  function buildTuning(version: string, { twoRegions, timing, ownedNames, ...given }: KnownTuning): EtcdTuning {
    const backend = { ...given, advertisedName: ownedNames?.find(isCertified) };
    return timing === undefined || (!twoRegions && canShorten(version)) ? backend : { ...backend, timing };
  }

  const advertisedName = () => findAdvertisedName(started.value?.arguments ?? []);

  /** A certificate that cannot be read changes nothing: etcd could not restart with it. */
  function isCertified(name: string): boolean {
    if (transport.own() === 'plain') return true;
    return transport.state()?.names?.includes(name) ?? name === advertisedName();
  }

  /** Old members write no checkpoints, and would shorten leases after the rollback of an adoption (`isTunedAs`). */
  const wantsCheckpoints = (): boolean => allowsCheckpoints(clusterVersion.value) && !known.value?.isAdopting;

  /** Returns the arguments of the running etcd, and the settings that it should have; null: unknown. */
  function getRunningAndWanted(): Parameters<typeof isTunedAs> | null {
    if (started.value === null || known.value === null) return null;
    const version = versionOf(started.value);
    const own = { flags: trial.due(version), leaseCheckpoints: wantsCheckpoints() };
    return [started.value.arguments, version, { ...buildTuning(version, known.value), ...own }];
  }

  function buildVariables(command: EtcdCommand, flags: Flags): Variables {
    if (known.value === null) return {};
    const { quotaMiB, tuneMemory, boundLog } = known.value;
    const version = versionOf(command);
    return {
      ...(tuneMemory && memoryVariables(version, command.arguments, quotaMiB, parts.memoryBytes)),
      ...buildLogVariables(version, command.arguments, flags, boundLog ? logWatch.getBound(quotaMiB) : null),
    };
  }

  /** Returns the variables that the running etcd should have. They stay while the size of the log is unknown. */
  function getWantedVariables(running: EtcdCommand): Variables {
    if (known.value?.boundLog && !logWatch.hasRead()) return running.variables ?? {};
    return buildVariables(running, trial.due(versionOf(running)));
  }

  const getRunningCatchUp = (): number => findCatchUpEntries(started.value?.arguments ?? [], started.value?.variables);

  function getCatchUpChange(): ReturnType<Tuning['getCatchUpChange']> {
    if (started.value === null || !known.value?.boundLog) return null;
    const from = getRunningCatchUp();
    const to = findCatchUpEntries(started.value.arguments, getWantedVariables(started.value));
    return from === to ? null : { from, to };
  }

  async function readLog(): Promise<void> {
    await logWatch.readVolume();
    const { from = 0, to = 0 } = getCatchUpChange() ?? {};
    await logWatch.watchBurst(getRunningCatchUp(), to < from);
  }

  return {
    async refresh() {
      const fresh = await read().catch(fallBackTo(null));
      if (fresh !== null && known.set(fresh)) log('settings of etcd', { ...fresh });
      await readLog();
    },
    readLog,
    sharedLoad: logWatch.sharedLoad,
    awaitsEndOfBurst: logWatch.awaitsEndOfBurst,
    logSize() {
      const isBounded = known.value?.boundLog === true;
      return logWatch.hasRead() ? { ...logWatch.measure(getRunningCatchUp()), isBounded } : undefined;
    },
    getCatchUpChange,
    applied(command) {
      const version = versionOf(command);
      const bootstraps = command.arguments.includes('--initial-cluster-state=new');
      // The first members of a cluster decide its version. A recovery can also return to an older release.
      const founds = bootstraps || (started.value === null && hasNoPeers(command.arguments));
      if (founds || !allowsCheckpoints(version)) clusterVersion.set(version);
      // The clients of an old cluster reach this member at once, and may depend on a flag such as --max-request-bytes.
      const joinsOldCluster = started.value === null && lastSettings?.adopt !== undefined;
      const own = {
        flags: trial.start(version, bootstraps || joinsOldCluster),
        leaseCheckpoints: wantsCheckpoints(),
      };
      const tuning = known.value && { ...buildTuning(version, known.value), ...own };
      const tuned = tuning && { ...command, arguments: withTuning(command.arguments, version, tuning) };
      const next = tuned === null ? command : { ...tuned, variables: buildVariables(tuned, own.flags) };
      logWatch.noteStart();
      started.set(next);
      return { ...next, arguments: [...next.arguments, ...once.splice(0)] };
    },
    async onceWith(args, restart) {
      once = [...args];
      await restart().finally(() => once.splice(0));
    },
    advertisedName,
    hasSeparateHttpPort: () => started.value?.arguments.some((one) => one.startsWith(httpFlag)) === true,
    settings: () => lastSettings,
    current: () => known.value,
    isPending() {
      const running = getRunningAndWanted();
      if (running === null || started.value === null) return false;
      const { variables = {} } = started.value;
      return !isTunedAs(...running) || !isDeepStrictEqual(variables, getWantedVariables(started.value));
    },
    changesElections() {
      const running = getRunningAndWanted();
      return running !== null && findElectionTimeout(running[0]) !== findElectionTimeout(withTuning(...running));
    },
    raisesQuota() {
      const running = getRunningAndWanted();
      return running !== null && parseQuotaMiB(running[0]) < parseQuotaMiB(withTuning(...running));
    },
    isTrying: trial.isTrying,
    whileTrying: trial.whileTrying,
    explainsExit: trial.explainsExit,
    review(observation, restart) {
      noteClusterVersion([observation.status.clusterVersion]);
      return trial.review(observation, restart);
    },
  };
}

const hasNoPeers = (args: readonly string[]) => args.some((one) => /^--initial-cluster=[^,]+$/.test(one));

const findElectionTimeout = (args: readonly string[]) => args.find((one) => one.startsWith('--election-timeout='));

/** Returns the quota in MiB; 0 before 3.0. */
function parseQuotaMiB(args: readonly string[]): number {
  const flag = '--quota-backend-bytes=';
  return Number(args.find((one) => one.startsWith(flag))?.slice(flag.length) ?? 0) / mebibyte;
}
