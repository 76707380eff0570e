/** Runs the duties of an agent, each at its own interval. */
import { isMixed } from '#etcd/record/adoption.ts';
import { answersReads } from '#etcd/rules/health.ts';
import { memberProblems } from '#etcd/rules/memberViews.ts';
import { createEtcdMembership } from '../clients/etcd/etcdMembership.ts';
import { etcdUptimeSeconds } from '../clients/etcd/etcdMetrics.ts';
import { releasesByChild } from '../host/installProcess.ts';
import { installedIn } from '../host/releases.ts';
import type { Description, DifferingData, HousekeepingRound } from '../protocol.ts';
import type { AgentParts } from './agentParts.ts';
import type { Backups } from './archive/backups.ts';
import type { Upload } from './archive/makeBackup.ts';
import { endResumption } from './archive/resume.ts';
import { startArchiving } from './archive/startArchiving.ts';
import { createDraining, drainedAfterMs, reconcileDns } from './dns/clusterDns.ts';
import type { Dns, DnsState } from './dns/dns.ts';
import { createAdoptionWatch } from './membership/adoption.ts';
import { createHousekeeping, type Housekept } from './membership/housekeeping.ts';
import { leaveWhenTerminated } from './membership/leave.ts';
import type { LeaveOptions } from './membership/leaveOptions.ts';
import { createPeerUrlWatch, peerUrlFits } from './membership/ownPeerUrl.ts';
import { createPromotion } from './membership/promote.ts';
import { createQuorumLost } from './membership/quorumLost.ts';
import { createReplacement } from './membership/replaceOwn.ts';
import type { MemberNotes } from './process/memberNotes.ts';
import { keepReleaseInstalled } from './process/ownRelease.ts';
import { restartForSettings } from './process/restartForSettings.ts';
import type { Transport } from './process/transport.ts';
import type { Tuning } from './process/tuning.ts';
import {
  createVolumeWatch,
  type VolumeWatchOptions,
  watchRootVolume,
  watchVolumeEveryMs,
} from './process/volumeWatch.ts';
import { repeat } from './repeat.ts';
import { withDataComparison } from './upkeep/compareData.ts';
import { createSpace } from './upkeep/databaseSpace.ts';
import { createDiskWatch } from './upkeep/diskWatch.ts';
import { createIdleLeaderWatch } from './upkeep/idleLeader.ts';
import { createLeadership } from './upkeep/leadership.ts';
import { createMetrics, keepPublishing, type MetricsOptions } from './upkeep/metrics.ts';
import { resumeLeftovers } from './upkeep/rotationLeftovers.ts';
import { createUserKeeping } from './upkeep/users.ts';
import { createRoom } from './upkeep/volumeSpace.ts';
import { createDataWatch } from './upkeep/watchData.ts';
import type { ClusterState } from './view/clusterView.ts';
import { readPauseReason } from './view/operationLock.ts';

export interface DutyOptions extends AgentParts, LeaveOptions, MetricsOptions, VolumeWatchOptions {
  readonly tuning: Tuning;
  readonly transport: Pick<Transport, 'renew' | 'refresh' | 'isStale' | 'problems' | 'trustOldCluster' | 'present'>;
  readonly dns: Dns;
  readonly notes: MemberNotes;
  readonly backups: Backups;
  /** Checks once for a new release of the agent. */
  readonly takeRelease: (isLeaving: boolean) => Promise<void>;
  /** Uploads content to the cluster's bucket. */
  readonly uploadObject: Upload;
  /** Uploads this member's data to the cluster's bucket. */
  readonly upload: () => Promise<void>;
}

export interface DutyState {
  /** The last round of housekeeping; null if this member does not lead. */
  readonly round: HousekeepingRound | null;
  /** State of the cluster's records in Route 53; null if this member does not lead. */
  readonly dns: Description['dns'];
  /** Members that this cluster did not start; empty if this member does not lead. */
  readonly foreignMembers: Description['foreignMembers'];
  readonly latency: Description['latency'];
  /** Age of the oldest write that is not in the archive; null if this member does not archive. */
  readonly archiveBehindMs: number | null;
  /** Result of the comparison of the members' data; null if this agent has not compared it. */
  readonly data: DifferingData | null;
}

const promoteEveryMs = 500;
const housekeepEveryMs = 5_000;
const watchLeaderEveryMs = 5_000;
const watchIdleLeaderEveryMs = 30_000;
const lookAtDataEveryMs = 5_000;
const applySettingsEveryMs = 5_000;
const makeRoomEveryMs = 10_000;
const watchQuorumEveryMs = 10_000;
const endResumptionEveryMs = 1_000;
const backUpEveryMs = 10_000;
/** Certificates live for at least a day. */
const renewEveryMs = 60_000;

/** Starts all duties. They run until the process ends. */
export function startDuties(options: DutyOptions): DutyState {
  const { log, observe, aws, identity, record, tuning, transport, dns } = options;
  const housekeeping = createHousekeeping(options);
  const space = createSpace(options);
  const leadership = createLeadership(options);
  const disks = createDiskWatch(options);
  const metrics = createMetrics(options);
  const room = createRoom(options);
  let round: HousekeepingRound | null = null;
  let foreignMembers: DutyState['foreignMembers'] = [];
  /** From the last round of housekeeping. */
  let known: ClusterState | null = null;
  /** From the last round of an adoption, if this agent acts for a leader that has none. */
  let forOldLeader: ClusterState | null = null;
  let dnsState: DnsState | null = null;
  let leaving = false;
  let drained = false;
  let notPromoted: string | null = null;
  let notRestarted: string | null = null;

  /** Duties that read etcd's files pause without the volume: a read of one that hangs would block the agent. */
  const hasVolume = () => options.volume.fault() === null;
  const dnsPauses = async () => (await readPauseReason('dns', record)) !== null;

  /**
   * Updates DNS while this leader waits to leave, so that clients find new members. The next leader runs the other
   * duties.
   */
  async function followWhileLeaving(): Promise<void> {
    round = null;
    // If all members leave, no other agent removes a dead one, and without that the quorum to leave may be missing.
    const kept = await housekeeping.round();
    await followInDns(kept.seen !== null && (await dnsPauses()) ? { seen: null, locked: kept.seen } : kept);
  }

  async function followInDns({ seen, locked }: Omit<Housekept, 'round'>): Promise<void> {
    const own = drained ? { leaving: identity.instanceId } : {};
    if (seen !== null) dnsState = await reconcileDns(dns, seen, own);
    else if (locked) await reconcileDns(dns, locked, { ...own, paused: true });
  }

  /** null: this member does not lead, and another agent reports. */
  function noteMembers(seen: Pick<ClusterState, 'members' | 'odd' | 'adoption'> | null): void {
    foreignMembers = (seen?.members ?? [])
      .filter(({ foreign }) => foreign)
      .map(({ id, name, healthy }) => ({ id, name, healthy }));
    options.reports.set('members', seen === null ? [] : memberProblems(seen.members, seen.odd, isMixed(seen.adoption)));
  }

  /**
   * Returns whether this member serves at the peer URL that the others use. Others can also join a cluster with a full
   * database.
   */
  async function serves(): Promise<boolean> {
    return answersReads((await observe()).seen) && (await peerUrlFits(options));
  }

  void leaveWhenTerminated({
    ...options,
    readClusterView: withDataComparison(options.readClusterView, options.upload),
    drainTarget: dns.drainTarget,
    async drain(seen) {
      drained = true;
      const paused = await dnsPauses();
      return drainedAfterMs(await reconcileDns(dns, seen, { leaving: identity.instanceId, paused }), seen);
    },
    enter(phase, reason, code) {
      leaving = true;
      options.enter(phase, reason, code);
    },
  });
  const data = createDataWatch(options);
  const archiver = startArchiving({ ...options, agreedData: () => data.agreed });
  const promote = createPromotion(options);
  repeat('promotion', promoteEveryMs, log, async () => {
    const reason = leaving ? null : await promote();
    if (reason !== null && reason !== notPromoted) log('not promoted yet', { reason });
    notPromoted = reason;
  });
  repeat('housekeeping', housekeepEveryMs, log, async () => {
    const { member, seen: own } = await observe();
    metrics.saw(member?.leaderId ?? null);
    if (leaving && member?.isLeader) return followWhileLeaving();
    if (!member?.isLeader) {
      known = null;
      noteMembers(forOldLeader);
      space.clearReports();
      round = null;
      dnsState = null;
      return;
    }
    const { homeRegion } = identity;
    if (known?.regions.every(({ group }) => group?.suspendedProcesses.length === 0) !== true)
      await resumeLeftovers({ ...options, homeRegion, nowMs: aws.nowMs }).catch((error: Error) =>
        log('interrupted rotation not checked', { error: error.message }, 'warn'),
      );
    const kept = await housekeeping.round();
    const { round: done, seen } = kept;
    round = done;
    known = seen;
    if (seen !== null) noteMembers(seen);
    await followInDns(kept);
    // A defragmentation takes minutes: DNS and membership do not wait for it.
    void space.round({ seen, paused: done.paused, alarmed: own.alarms.length > 0 });
  });
  repeat('room', makeRoomEveryMs, log, async () => {
    if (!leaving && hasVolume()) await room();
  });
  const watchVolume = createVolumeWatch(options);
  repeat('volumes', watchVolumeEveryMs, log, async () => {
    watchRootVolume(options);
    await watchVolume(leaving);
  });
  repeat('leadership', watchLeaderEveryMs, log, async () => {
    const disk = await disks.round();
    await leadership.round({ observation: await observe(), disk, known });
  });
  const watchAdoption = createAdoptionWatch({ ...options, nowMs: aws.nowMs });
  repeat('adoption', housekeepEveryMs, log, async () => {
    forOldLeader = await watchAdoption();
  });
  const watchLeader = createIdleLeaderWatch(options);
  repeat('idle leader', watchIdleLeaderEveryMs, log, async () => {
    if (!leaving) await watchLeader();
  });
  const replaceOwn = createReplacement(options);
  repeat('data', lookAtDataEveryMs, log, async () => {
    const { member } = await observe();
    // Also runs while the member leaves, which may have to wait until a differing member is replaced.
    await data.round(member?.isLeader === true);
    if (!leaving) await replaceOwn(member?.id ?? null);
  });
  repeat('transport', applySettingsEveryMs, log, async () => {
    options.reports.set('certificates', transport.problems());
    await transport.refresh();
  });
  const watchPeerUrl = createPeerUrlWatch(options);
  repeat('peer URL', applySettingsEveryMs, log, async () => {
    if (!leaving) await watchPeerUrl();
  });
  const releases = releasesByChild(installedIn(options.layout.releases));
  repeat('own release', makeRoomEveryMs, log, () => keepReleaseInstalled({ ...options, releases }));
  const restartOptions = {
    ...options,
    ...createDraining(dns, identity.instanceId),
    isStale: transport.isStale,
    membership: createEtcdMembership,
    uptimeSeconds: etcdUptimeSeconds,
  };
  repeat('settings', applySettingsEveryMs, log, async () => {
    const reason = leaving || !hasVolume() ? null : await restartForSettings(tuning, restartOptions);
    if (reason !== null && reason !== notRestarted) log('not restarted for new settings yet', { reason });
    notRestarted = reason;
  });
  const keepUsers = createUserKeeping(options);
  repeat('users', applySettingsEveryMs, log, async () => keepUsers((await observe()).member?.isLeader === true));
  repeat('agent release', applySettingsEveryMs, log, () => options.takeRelease(leaving));
  const watchQuorum = createQuorumLost(options);
  repeat('quorum', watchQuorumEveryMs, log, async () => {
    if (hasVolume()) await watchQuorum(await observe());
  });
  repeat('resumption', endResumptionEveryMs, log, () => endResumption(options, serves, aws.nowMs));
  repeat('backup', backUpEveryMs, log, async () => {
    if (!leaving) await options.backups.round(foreignMembers.map(({ id }) => id));
  });
  repeat('certificates', renewEveryMs, log, () => transport.renew());
  keepPublishing(metrics, log);
  return {
    get round() {
      return round;
    },
    get foreignMembers() {
      return foreignMembers;
    },
    get archiveBehindMs() {
      return archiver.behindMs();
    },
    get data() {
      return data.state;
    },
    get dns() {
      return dnsState === null ? null : { verdict: dnsState.verdict, reason: dnsState.reason };
    },
    get latency() {
      return disks.latency();
    },
  };
}
