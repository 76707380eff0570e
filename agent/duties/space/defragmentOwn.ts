/**
 * Defragments this member while its clients use the others. A running member serves nothing during that time, and
 * clients with open connections ignore DNS. They follow a graceful stop, so etcd defragments at its next start.
 */
import { getDefragmentationTimeoutMs, whyDefragment, whyNoSpaceToDefragment } from '#model/data/fragmentation.ts';
import { countStreams, type SizeFinding, withoutHeldPages } from '#model/data/oversize.ts';
import { defragmentationArguments } from '#model/process/flags.ts';
import type { DatabaseSize } from '#model/reports/metrics.ts';
import { selectOwnMembers } from '#model/rules/knownMembers.ts';
import { createEtcdClient } from '../../clients/etcd/etcdClient.ts';
import { etcdUptimeSeconds, readSnapshotStreams } from '../../clients/etcd/etcdMetrics.ts';
import type { Draining } from '../dns/drain.ts';
import type { AgentContext } from '../runtime/context.ts';
import { type ClusterState, isAlone } from '../runtime/view/clusterView.ts';
import { readFreeSpace } from '../runtime/view/freeSpace.ts';
import type { Observation } from '../runtime/view/observe.ts';
import { readPauseReason } from '../runtime/view/operationLock.ts';
import { findPeer } from '../runtime/view/peers.ts';
import { decideRestartStep, restartAndUndrain, waitBecause } from '../stopping/restartForDuty.ts';
import type { Restart } from '../stopping/restartMember.ts';
import { endSnapshots } from './endSnapshots.ts';
import { createSizeWatch, type SizeWatch } from './sizeWatch.ts';

const callTimeoutMs = 1_500;
/** The leader goes last, so that the leadership moves once. It does not wait for a follower that never begins. */
const followersFirstMs = 1_800_000;

/** Returns one round, which also ends a snapshot that fills the database. That returns why a defragmentation waits; null if it is done, or none is due. */
export function createOwnDefragmentation(
  context: AgentContext,
  draining: Draining,
  uptimeSeconds = etcdUptimeSeconds,
  sizes: SizeWatch = createSizeWatch(context),
): () => Promise<string | null> {
  const { identity, record, readClusterView, observe, supervisor, tuning, backups, log, clock } = context;
  const { instanceId: member, address } = identity;
  let dueSinceMs: number | null = null;
  let lastInUse = Number.POSITIVE_INFINITY;
  /** False after a restart that did not help: the member missed so much that it got the leader's fragmented file. */
  let restartsHelp = true;

  async function followersAreDue({ members, peers, leaderId, settings }: ClusterState): Promise<boolean> {
    const leads = members.some(({ id, name }) => id === leaderId && name === member);
    if (!leads || clock.monotonicMs() - (dueSinceMs ?? 0) >= followersFirstMs) return false;
    const others = selectOwnMembers(members).flatMap((one) =>
      one.name === member ? [] : (findPeer(peers, one) ?? []),
    );
    const sizes = others.map((peer) => createEtcdClient({ ...peer, timeoutMs: callTimeoutMs }).database());
    return (await Promise.allSettled(sizes)).some(
      (size) => size.status === 'rejected' || whyDefragment(size.value, settings) !== null,
    );
  }

  async function readObstacle(state: ClusterState): Promise<string | null> {
    if (backups.isRunning) return 'this member makes a backup';
    // Only a trial starts with unproven flags. The member would serve without them, and then restart a second time.
    if (tuning.isTrying()) return 'this member tries new flags';
    // A restart would end it, and a running member would serve nothing until it has ended.
    const streams = await readSnapshotStreams(address, callTimeoutMs);
    if (streams !== null && countStreams(streams) > 0) return 'this member is sending a snapshot';
    if (await followersAreDue(state)) return 'the followers go first';
    return readPauseReason('defragment', record, clock.awsMs());
  }

  async function defragment(version: string, before: DatabaseSize | null, why: string): Promise<string | null> {
    const progress = { handedOver: false, drained: false };
    const next: Restart['next'] = async () => {
      const view = await readClusterView();
      const step = decideRestartStep('defragmentation', view, { instanceId: member, handedOver: progress.handedOver });
      const reason = step.action === 'wait' || view.state === null ? null : await readObstacle(view.state);
      return { view, step: reason === null ? step : waitBecause(reason) };
    };
    // Taking the turn would already drain the member.
    const { view, step } = await next();
    if (step.action === 'wait') return step.reason;
    // The clients of an only member lose less if they wait.
    const flags = restartsHelp && !isAlone(view) ? defragmentationArguments(version) : [];
    const timeoutMs = getDefragmentationTimeoutMs(before);
    async function restart(): Promise<void> {
      log('defragmentation begins', { member, reason: why, restarts: flags.length > 0 });
      if (flags.length > 0) await tuning.onceWith(flags, () => supervisor.restart('defragmentation'));
      else await createEtcdClient({ address, version, timeoutMs }).defragment();
    }
    const plan = { purpose: `defragment ${member}`, why, next, restart, observe, extraMs: timeoutMs };
    const refusal = await restartAndUndrain(plan, progress, { ...context, ...draining, uptimeSeconds });
    if (refusal !== null) return refusal;
    const after = await createEtcdClient({ address, version, timeoutMs }).database(before?.quotaBytes);
    restartsHelp = flags.length === 0 || view.state === null || whyDefragment(after, view.state.settings) === null;
    const outcome = restartsHelp ? 'defragmented' : 'restarted to defragment, and still fragmented';
    log(outcome, { member, before, after });
    await record.audit({ what: `${member} ${outcome}`, why, before, after });
    return null;
  }

  /** @param oversized a finding that calls for a defragmentation, whatever the settings are */
  async function defragmentIfDue(
    { database: reported, status }: Observation,
    oversized: SizeFinding | null,
  ): Promise<string | null> {
    const settings = tuning.settings();
    const inUse = reported?.inUseBytes ?? Number.POSITIVE_INFINITY;
    // Writes alone also free a few pages.
    const isCompacting = inUse < 0.99 * lastInUse;
    lastInUse = inUse;
    const hasAlarm = status.alarms.length > 0;
    const why = !hasAlarm && settings !== null ? (oversized?.text ?? whyDefragment(reported, settings)) : null;
    dueSinceMs = why === null ? null : (dueSinceMs ?? clock.monotonicMs());
    if (hasAlarm) return oversized && "the leader's agent handles etcd's alarms";
    if (why === null || status.serverVersion === null)
      return oversized && 'its settings or its release are not known yet';
    if (isCompacting) return 'a compaction may still free space';
    const database = reported && withoutHeldPages(reported, oversized?.oversize ?? null);
    return (
      whyNoSpaceToDefragment(member, database, (await readFreeSpace(context, member))?.bytes) ??
      (await readPauseReason('defragment', record, clock.awsMs())) ??
      defragment(status.serverVersion, database, why)
    );
  }

  return async () => {
    const observation = await observe();
    const finding = await sizes.assess(observation);
    const reason =
      finding?.remedy === 'restart'
        ? await endSnapshots(finding, observation, { ...context, ...draining, uptimeSeconds })
        : await defragmentIfDue(observation, finding?.remedy === 'defragment' ? finding : null);
    sizes.noteOutcome(reason);
    return reason;
  };
}
