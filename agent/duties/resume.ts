/**
 * Restarts a cluster without members: one instance claims the stored data and becomes the first member, and the others
 * join.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { keptPort, type MemberSpec, type Origin, peerUrlOf, serving, type TlsFiles } from '#etcd/arguments.ts';
import { type DormantClaim, type DormantRecord, isDormant, resumeDecision, type StoredData } from '#etcd/dormant.ts';
import { exitCause } from '#etcd/exits.ts';
import { servesV2Api } from '#etcd/minors.ts';
import { isReplaced } from '#etcd/recovery.ts';
import { regionOfZone } from '#etcd/regions.ts';
import type { Transport } from '#etcd/start.ts';
import { stepTimeoutMs } from '#etcd/upgradeStep.ts';
import type { ClusterRecord } from '../clients/aws/record.ts';
import { systemClock } from '../host/clock.ts';
import { restoreFolder } from '../host/dataArchive.ts';
import { dataSize, logSize } from '../host/etcdFiles.ts';
import { writeDurably } from '../host/files.ts';
import type { Layout } from '../host/layout.ts';
import {
  hasV2Keys,
  passRevisions,
  type RestoredMember,
  raiseRevisions,
  raisingRelease,
  writtenRevision,
} from '../host/raiseRevisions.ts';
import { installedIn } from '../host/releases.ts';
import type { RestoreMember } from '../host/restoreProcess.ts';
import { NotLoaded, runAlone, type StoppedMember } from '../host/runAlone.ts';
import type { AgentParts } from './agentParts.ts';
import { createConfirmations } from './confirmations.ts';
import type { MemberNotes } from './memberNotes.ts';
import { groupIn, wantedBy } from './regionViews.ts';

export interface ResumeOptions
  extends Omit<AgentParts, 'enter' | 'etcd' | 'instances' | 'observe' | 'supervisor' | 'turns'> {
  readonly notes: Pick<MemberNotes, 'noteVoters'>;
  readonly restore: RestoreMember;
}

/** What the first member needs to start. */
export interface FirstMember {
  /** Obtains the certificates that the member needs. @returns its transport */
  readonly prepareTransport: () => Promise<Transport>;
  readonly files: TlsFiles;
  readonly clusterToken: string;
  readonly origin: Origin;
  /** @returns path of the binary */
  readonly install: (version: string) => Promise<string>;
}

export type Resumed =
  | { readonly spec: MemberSpec; readonly reason: string }
  | { readonly spec: null; readonly reason: string };

/** For an empty database. */
const applyTimeoutMs = 60_000;
/** Milliseconds for each revision that the agent writes, through one of two APIs. */
const writeMs = 5;
/** The most revisions that the agent writes: more take too long. */
const mostPassed = 1_000_000;
/** After a failure, the other instances can claim the data for this long. They check every two seconds. */
const leftToOthersMs = 30_000;
/** The agent does not know when all clients have restarted. */
const reportedMs = 86_400_000;

export interface Resumption {
  /** Runs one step. @returns null if the cluster has members, which this instance joins */
  step(first: FirstMember): Promise<Resumed | null>;
}

export function createResumption(options: ResumeOptions): Resumption {
  const { identity, metadata, disk, record, log, clock = systemClock } = options;
  const confirmations = createConfirmations(clock.monotonicMs);
  let failure: { readonly atMs: number; readonly reason: string } | null = null;

  async function isGone({ instanceId, zone }: DormantClaim): Promise<boolean> {
    const region = regionOfZone(zone) ?? identity.region;
    const instance = await options.instancesIn(region).byId(instanceId);
    return confirmations.confirmed(instanceId, instance === null || instance.state === 'terminated');
  }

  async function homeWantsMembers(): Promise<boolean> {
    const settings = await record.readSettings();
    return wantedBy(await groupIn(options.instancesIn(identity.homeRegion), settings?.groupName ?? '')) > 0;
  }

  /**
   * Releases the claim, so that another instance can start the cluster. Only possible while no data is in place: from
   * then on, this instance may start the cluster after any restart.
   */
  async function releaseClaim(dormant: DormantRecord, error: Error): Promise<string> {
    if (disk.hasMember()) throw error;
    const reason = `${identity.instanceId} could not load ${dormant.data.key}, and another instance may claim it: ${error.message}`;
    log('claim of the stored data released', { error: error.message }, 'error');
    failure = { atMs: clock.monotonicMs(), reason };
    const isUnusable = error instanceof NotLoaded && exitCause(error.message) !== 'diskFull';
    const notLoaded = (dormant.notLoaded ?? 0) + Number(isUnusable);
    await record.replaceDormant(dormant, { data: dormant.data, notLoaded });
    return reason;
  }

  return {
    async step(first) {
      const dormant = await record.readDormant();
      if (!isDormant(dormant)) return null;
      if (await isReplacedNow(record, dormant)) return { spec: null, reason: 'RecoverCluster chooses other data' };
      const { claim } = dormant;
      const { instanceId, region, homeRegion, zone } = identity;
      const { action, reason } = resumeDecision({
        record: dormant,
        instanceId,
        claimantIsGone: claim !== undefined && claim.instanceId !== instanceId && (await isGone(claim)),
        leftToHome: region !== homeRegion && (await homeWantsMembers()),
      });
      if (action === 'wait') return { spec: null, reason };
      if (action === 'claim') {
        if (failure !== null && clock.monotonicMs() - failure.atMs < leftToOthersMs)
          return { spec: null, reason: failure.reason };
        if ((await metadata.targetLifecycleState()) === 'Terminated')
          return { spec: null, reason: 'this instance is being terminated' };
        const claimedAt = new Date(clock.epochMs()).toISOString();
        const claimed = await record.replaceDormant(dormant, {
          data: dormant.data,
          notLoaded: dormant.notLoaded ?? 0,
          claim: { instanceId, zone, claimedAt },
        });
        if (claimed) log('stored data claimed', { reason, data: dormant.data });
        return { spec: null, reason };
      }
      try {
        return { spec: await prepare(options, first, dormant), reason };
      } catch (error) {
        return { spec: null, reason: await releaseClaim(dormant, error as Error) };
      }
    },
  };
}

/** Downloads and unpacks the data. The final rename makes it atomic. */
async function prepare(
  options: ResumeOptions,
  first: FirstMember,
  { data, token }: DormantRecord,
): Promise<MemberSpec> {
  const { identity, layout, disk, notes, record } = options;
  const binary = await first.install(data.etcdVersion);
  const spec: MemberSpec = {
    name: identity.instanceId,
    version: data.etcdVersion,
    dataDir: layout.dataDir,
    address: identity.address,
    members: [],
    clusterToken: first.clusterToken,
    clusterState: 'existing',
    ...(data.v2Api && { v2Api: true }),
    ...keptPort(first.origin),
    ...serving(await first.prepareTransport(), first.files),
  };
  const named = { ...spec, members: [{ name: spec.name, peerUrl: peerUrlOf(spec) }] };
  const folder = restoreFolder(layout);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  try {
    const unpacked = join(folder, 'data');
    const member = { version: data.etcdVersion, dataDir: unpacked, peerUrl: peerUrlOf(spec) };
    const clusterId = randomBytes(8).toString('hex').replace(/^0+/, '');
    const restore = () => options.restore(data, { ...member, clusterId });
    await restore();
    await endOldWatches(options, first, data, { binary, ...member, name: spec.name }).catch(async (error: Error) => {
      if (error instanceof NotLoaded) throw error;
      // A cluster that serves is more important.
      options.log('revisions not raised', { error: error.message }, 'error');
      const text = `the revisions are not higher than before the recovery, so clients that continue a watch can miss events: ${error.message}`;
      options.reports.set('revisions', [{ text, heading: 'revisions-not-raised' }]);
      setTimeout(() => options.reports.set('revisions', []), reportedMs).unref();
      rmSync(unpacked, { recursive: true, force: true });
      await restore();
    });
    const now = await record.readDormant();
    if (now?.token !== token || (await isReplacedNow(record, now)))
      throw new Error('RecoverCluster has chosen other data for the cluster');
    await record.claimStart(identity.instanceId, disk.claim() ?? disk.newClaim(), identity.zone);
    disk.own(identity.instanceId);
    disk.keepMember(named);
    notes.noteVoters([identity.instanceId]);
    writeDurably(resumingFile(layout), JSON.stringify(data));
    rmSync(layout.dataDir, { recursive: true, force: true });
    renameSync(unpacked, layout.dataDir);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  return named;
}

async function isReplacedNow(record: ClusterRecord, dormant: DormantRecord): Promise<boolean> {
  return isReplaced(dormant, ...(await Promise.all([record.readRecovering(), record.readLock()])));
}

interface RestoredData extends Omit<RestoredMember, 'clusterToken'>, StoppedMember {
  readonly binary: string;
}

/** Raises the revisions above those that clients have seen. @throws Error with the reason; the data is lost then */
async function endOldWatches(
  { layout }: ResumeOptions,
  { install }: FirstMember,
  { raisesRevisionsTo: to, passesRevisions = 0, v2Api }: StoredData,
  { binary, ...member }: RestoredData,
): Promise<void> {
  if (to === undefined && passesRevisions === 0) return;
  const { dataDir, version } = member;
  const timeoutMs = stepTimeoutMs(
    applyTimeoutMs + Math.min(passesRevisions, mostPassed) * writeMs,
    dataSize(dataDir) + logSize(dataDir),
  );
  const raised = await runAlone(binary, { ...member, v2Api }, timeoutMs, async (address) => {
    // The tool that raises revisions drops the keys of the v2 API.
    if (to !== undefined && !(servesV2Api(version, v2Api) && (await hasV2Keys(address, dataDir))))
      // Refused while auth is on.
      return { to, least: await writtenRevision(address, version).catch(() => null) };
    if (passesRevisions > mostPassed)
      throw new Error(
        `clients may have seen ${passesRevisions.toLocaleString('en')} newer revisions, and the agent can add at most ${mostPassed.toLocaleString('en')}`,
      );
    await passRevisions(address, { version, ...(v2Api && { v2Api }) }, passesRevisions);
    return null;
  });
  if (raised === null) return;
  const release = raisingRelease(version) ?? version;
  await install(release);
  const etcdutl = installedIn(layout.releases).tool(release, 'etcdutl');
  if (etcdutl === null) throw new Error(`the archive of etcd ${release} does not contain etcdutl`);
  await raiseRevisions(etcdutl, { ...member, clusterToken: randomBytes(8).toString('hex') }, raised);
}

/** Exists on the data volume from before the first member's start until the record says that the cluster runs. */
function resumingFile({ dataVolume }: Pick<Layout, 'dataVolume'>): string {
  return join(dataVolume, 'resuming.json');
}

/**
 * Ends the resumption once the first member serves at its own address. The others then join, and the stored data is not
 * used again.
 * @param serves whether this member answers a linearizable read and write at its peer URL
 */
export async function endResumption(
  { identity, layout, record, log }: Pick<ResumeOptions, 'identity' | 'layout' | 'record' | 'log'>,
  serves: () => Promise<boolean>,
  nowMs: () => number,
): Promise<void> {
  const file = resumingFile(layout);
  if (!existsSync(file) || !(await serves())) return;
  const dormant = await record.readDormant();
  const claim = dormant?.claim;
  if (isDormant(dormant) && claim?.instanceId === identity.instanceId) {
    const resumedAt = new Date(nowMs()).toISOString();
    if (!(await record.replaceDormant(dormant, { data: dormant.data, claim, resumedAt }))) return;
    log('cluster resumed', { data: dormant.data });
    await record.audit({
      event: 'membership',
      what: `${identity.instanceId} started the cluster from stored data`,
      why: 'members are wanted again',
      after: dormant.data,
    });
  }
  rmSync(file, { force: true });
}
