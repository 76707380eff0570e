/**
 * Samples the cluster during a drill, in a follower's agent: as a client of its own member, of the member that fails,
 * and of Route 53. model/reports/drillMeasures.ts evaluates the samples.
 */
import { getRecordedCoverage } from '#model/data/coverage.ts';
import { listClientAddresses } from '#model/dns/addresses.ts';
import { leadsTo, selectClientSets } from '#model/dns/clientSets.ts';
import { clusterDomain } from '#model/dns/dnsRecords.ts';
import { measureDrill, type Period } from '#model/reports/drillMeasures.ts';
import { Fault } from '#model/reports/faults.ts';
import type { Aws } from '../../clients/aws/aws.ts';
import { createHostedZone } from '../../clients/aws/hostedZone.ts';
import { createEtcdClient, readEtcdVersion } from '../../clients/etcd/etcdClient.ts';
import { writeNothing } from '../../clients/etcd/etcdProbeWrite.ts';
import { findPeer } from '../../duties/runtime/view/peers.ts';
import { describeError, fallBackTo } from '../../host/errors.ts';
import { poll } from '../../host/poll.ts';
import type { Commands, WatchedDrill } from '../../protocol.ts';
import type { CommandContext } from '../commandContext.ts';
import { drillPatience, listMembersBesides, readWhetherDrillRuns } from './lastCheck.ts';

export interface DrillWatch {
  /** Returns the measures until now; null once the watch has ended. */
  read(): WatchedDrill | null;
}

/** Milliseconds between two samples. Route 53 allows an account 10 requests a second. */
const everyMs = { write: 200, serving: 250, names: 1_000, archive: 500, strength: 500, lock: 2_000 } as const;
const callTimeoutMs = 1_500;
/** After this time without an answer, another member counts as failed. */
const silentAllowedMs = 5_000;

/**
 * Takes the first samples, and continues in the background until the drill has ended.
 * @throws Fault `UnsafeToStop` if the cluster cannot be measured
 */
export function startWatch(
  input: Commands['watchDrill']['input'],
  context: CommandContext,
  aws: Aws,
): Promise<DrillWatch> {
  return poll(
    drillPatience,
    () => beginSampling(input, context, aws).catch(describeError),
    (reason) => new Fault('UnsafeToStop', `the drill stopped before its failure, because it cannot measure: ${reason}`),
  );
}

/** @throws Error if a first sample fails. Nothing continues then */
async function beginSampling(
  { member, isReplaced, timeoutMs }: Commands['watchDrill']['input'],
  context: CommandContext,
  aws: Aws,
): Promise<DrillWatch> {
  const { clock, record, etcd } = context;
  const nowMs = clock.monotonicMs;
  const { settings, own, failing, others } = await findMembers(member, context);
  const ownClient = createEtcdClient(own);
  const failingClient = createEtcdClient(failing);
  const zone = createHostedZone(aws);
  const domain = clusterDomain(settings.cluster, settings.hostedZone.name);

  const writesAtMs: number[] = [];
  const servedAtMs: number[] = [];
  const namesElsewhereAtMs: number[] = [];
  const fullStrength: Period[] = [];
  const archived: Period[] = [];
  /** Acknowledged writes that cannot be restored yet, each with a raft index that includes it. */
  let unarchived: readonly { readonly index: number; readonly atMs: number }[] = [];
  const answeredAtMs = new Map(others.map(({ name }) => [name, nowMs()]));
  const alsoFailed = new Set<string>();
  const unread: { names?: string; archiveLag?: string } = {};
  const endsAtMs = nowMs() + timeoutMs;
  let hasEnded = false;

  const isOver = (): boolean => hasEnded || nowMs() > endsAtMs;
  const sampleWrite = () => writeNothing(own, 'healthCheck').then(() => writesAtMs.push(nowMs()));
  const sampleServing = () => failingClient.linearizableRead().then(() => servedAtMs.push(nowMs()));

  async function readNames(): Promise<void> {
    const sets = selectClientSets(await zone.recordSets(settings.hostedZone.id, domain), domain);
    const values = sets.flatMap((set) => set.values);
    const leadsToFailing = (value: string) => leadsTo({ name: member, address: failing.address }, value);
    if (values.length > 0 && !values.some(leadsToFailing)) namesElsewhereAtMs.push(nowMs());
  }

  /** Reads Route 53 only while the member does not serve, and until its names have moved. */
  async function sampleNames(): Promise<void> {
    const lastServedAtMs = servedAtMs.at(-1) ?? 0;
    const hasMoved = (namesElsewhereAtMs.at(-1) ?? 0) > lastServedAtMs;
    if (!hasMoved && nowMs() - lastServedAtMs > everyMs.names) await notingFailure('names', readNames);
  }

  async function writeForArchive(): Promise<void> {
    await writeNothing(own, 'client');
    const atMs = nowMs();
    const index = await ownClient.raftIndex();
    unarchived = [...unarchived, { index, atMs }];
  }

  async function readArchive(): Promise<void> {
    const [archive, backup] = await Promise.all([record.read('archive'), record.read('backup')]);
    const lastIndex = archive === null ? 0 : getRecordedCoverage(archive, backup?.last).index;
    for (const { index, atMs } of unarchived) if (index <= lastIndex) archived.push({ fromMs: atMs, untilMs: nowMs() });
    unarchived = unarchived.filter(({ index }) => index > lastIndex);
  }

  async function sampleStrength(): Promise<void> {
    const fromMs = nowMs();
    const { members } = await ownClient.members();
    const isListed = members.some(({ name }) => name === member);
    const areVoters = members.every(({ name, isLearner }) => name !== '' && !isLearner);
    if (isListed === isReplaced || !areVoters || members.length <= others.length) return;
    const peers = await etcd.peers(members.flatMap(listClientAddresses));
    if (members.every((one) => findPeer(peers, one)?.healthy)) fullStrength.push({ fromMs, untilMs: nowMs() });
  }

  /** A member answers this call also without a quorum. */
  async function sampleOther({ name, address }: (typeof others)[number]): Promise<void> {
    await readEtcdVersion(address, callTimeoutMs).then(
      () => answeredAtMs.set(name, nowMs()),
      () => nowMs() - (answeredAtMs.get(name) ?? 0) > silentAllowedMs && alsoFailed.add(name),
    );
  }

  async function notingFailure(what: keyof typeof unread, read: () => Promise<void>): Promise<void> {
    try {
      await read();
      delete unread[what];
    } catch (error) {
      unread[what] = describeError(error);
    }
  }

  /** A request that fails gives no sample, which lengthens the measured time. */
  async function repeat(pauseMs: number, sample: () => Promise<unknown>): Promise<void> {
    for (; !isOver(); await clock.sleep(pauseMs)) await sample().catch(fallBackTo(undefined));
  }

  /** Does not wait for the answers: a request to a leader that has failed only times out. */
  const repeatAtPace = (pauseMs: number, sample: () => Promise<unknown>) =>
    repeat(pauseMs, async () => void sample().catch(fallBackTo(undefined)));

  await Promise.all([readNames(), writeForArchive()]);
  await Promise.all([sampleWrite(), sampleServing()]);
  void repeatAtPace(everyMs.write, sampleWrite);
  void repeatAtPace(everyMs.serving, sampleServing);
  void repeat(everyMs.names, sampleNames);
  void repeat(2 * everyMs.archive, writeForArchive);
  void repeat(everyMs.archive, () => notingFailure('archiveLag', readArchive));
  void repeat(everyMs.strength, sampleStrength);
  for (const other of others) void repeat(everyMs.strength, () => sampleOther(other));
  void repeat(everyMs.lock, async () => {
    hasEnded = (await readWhetherDrillRuns(context)) === false;
  });

  return {
    read() {
      if (isOver()) return null;
      const samples = { isReplaced, writesAtMs, servedAtMs, namesElsewhereAtMs, fullStrength, archived };
      const measures = measureDrill({ ...samples, unarchivedSinceMs: unarchived[0]?.atMs ?? null }, nowMs());
      return { ...measures, alsoFailed: [...alsoFailed], unread: { ...unread } };
    },
  };
}

/** @throws Error if a member does not answer */
async function findMembers(member: string, { identity, readClusterView }: CommandContext) {
  const view = await readClusterView('members');
  if (view.state === null) throw new Error(view.reason);
  const { settings, members, peers } = view.state;
  const optionsOf = (wanted: string) => {
    const peer = findPeer(peers, members.find(({ name }) => name === wanted) ?? { peerUrls: [] });
    if (peer === undefined) throw new Error(`${wanted} does not answer`);
    return { ...peer, timeoutMs: callTimeoutMs };
  };
  const others = listMembersBesides(member, view.state);
  if (others.length < members.length - 1) throw new Error('a member does not answer');
  return { settings, own: optionsOf(identity.instanceId), failing: optionsOf(member), others };
}
