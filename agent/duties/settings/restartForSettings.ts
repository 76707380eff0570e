/** Restarts this member to apply settings or certificates that etcd reads only when it starts, or to end access. */
import { type MemberSpec, toStart, withStart } from '#model/process/arguments.ts';
import { hasReached } from '#model/record/adoption.ts';
import { answersReads } from '#model/rules/health.ts';
import type { StopPurpose } from '#model/rules/stopping.ts';
import { etcdUptimeSeconds } from '../../clients/etcd/etcdMetrics.ts';
import { describeError } from '../../host/errors.ts';
import { buildEtcdCommand } from '../../host/etcdProcess.ts';
import type { Draining } from '../dns/drain.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { Tuning } from '../runtime/services/tuning.ts';
import { type ClusterView, isAlone } from '../runtime/view/clusterView.ts';
import type { Observation } from '../runtime/view/observe.ts';
import { readPauseReason } from '../runtime/view/operationLock.ts';
import { decideRestartStep, restartAndUndrain, waitBecause } from '../stopping/restartForDuty.ts';
import type { RestartStep } from '../stopping/restartMember.ts';

const burstPollMs = 1_000;
const accessTakenBack = 'access was revoked, and only a restart ends the connections that have it';
const certificatesRenewed = 'its certificates were renewed, and it reads the change only when it starts';
const noLongerNeeded = 'the restart is no longer needed';

/** Returns why a necessary restart was not done; null if it was done, or none is necessary. */
export async function restartForSettings(
  context: AgentContext,
  draining: Draining,
  uptimeSeconds = etcdUptimeSeconds,
): Promise<string | null> {
  const { record, readClusterView, observe, supervisor, identity, tuning, transport, clock, disk } = context;
  /** Observes this member, and takes the next step with new flags. */
  async function review(): Promise<Observation> {
    const observation = await observe();
    await tuning
      .review(observation, () => supervisor.restart('failedFlags'))
      .catch((error: Error) => context.log('flags not reviewed', { error: describeError(error) }, 'warn'));
    return observation;
  }

  await tuning.refresh();
  const { status: before } = await review();
  const endsNoSpace = (alarms: readonly string[]): boolean => alarms.includes('NOSPACE') && tuning.raisesQuota();
  function makesRoom(): boolean {
    const { from = 0, to = 0 } = tuning.getCatchUpChange() ?? {};
    return to < from || endsNoSpace(before.alarms);
  }
  const isAdopted = disk.member()?.admitsOldPeers && hasReached(await record.read('adoption'), 'adopted');
  // Restarts for certificates and for room are possible during a halted upgrade, which still needs its snapshot count.
  const findUsualSpec = () =>
    (isAdopted ? withoutOldPeers : withUsualSnapshots)(transport.isStale() || makesRoom() ? null : disk.member());
  function readWhy(): string | null {
    if (tuning.isPending()) return describeTuningChange(tuning.getCatchUpChange());
    if (transport.isStale()) return transport.mustEndAccess() ? accessTakenBack : certificatesRenewed;
    if (transport.lacksRevocationList()) return 'it runs without the list of revoked certificates';
    if (findUsualSpec() === null) return null;
    return isAdopted
      ? 'it still accepts the certificates of the old members'
      : 'an abandoned upgrade left it with a small --snapshot-count';
  }
  const why = readWhy();
  if (why === null) return null;
  function readPaused(): Promise<string | null> {
    const duty = transport.isStale() ? 'serveRenewed' : makesRoom() ? 'makeRoom' : 'restart';
    return readPauseReason(duty, record, clock.awsMs());
  }
  const paused = await readPaused();
  if (paused !== null) return paused;
  const progress = { handedOver: false, drained: false };
  let wasHealthy = false;
  let purpose: StopPurpose = 'settings';
  /**
   * Whether the members may be unable to elect a leader because of what this restart changes: their election timeouts
   * differ (`canShorten`), or their certificates have expired.
   */
  const mayElect = () => supervisor.pid !== null && (tuning.changesElections() || transport.isStale());

  /** Checks the lock again: an operation may have started while the member was drained. */
  async function next(): Promise<{ view: ClusterView; step: RestartStep }> {
    wasHealthy = false;
    const view = await readClusterView();
    const pausedBy = await readPaused();
    if (pausedBy !== null) return { view, step: waitBecause(pausedBy) };
    if (readWhy() === null) return { view, step: waitBecause(noLongerNeeded) };
    // Other members wait at the end of their drain.
    if (tuning.awaitsEndOfBurst() && isAlone(view))
      return { view, step: waitBecause('the burst of large values may end') };
    const mayRestoreLeader = view.state === null && view.leaderless === true && mayElect();
    const { status } = await observe();
    wasHealthy = !mayRestoreLeader && answersReads(status);
    purpose = choosePurpose(endsNoSpace(status.alarms), transport.isStale());
    const member = { instanceId: identity.instanceId, handedOver: progress.handedOver, mayRestoreLeader };
    return { view, step: decideRestartStep(purpose, view, member) };
  }

  const restart = async () => {
    const spec = findUsualSpec();
    // Written first: if the disk is full, etcd keeps running.
    if (spec !== null) disk.keepMember(spec);
    const again = () =>
      supervisor.restart(purpose, (command) => (spec === null ? command : buildEtcdCommand(command.binary, spec)));
    // A member that is not healthy before can neither prove nor disprove flags.
    await (wasHealthy ? tuning.whileTrying(again) : again());
    await record.audit({ what: `etcd on ${identity.instanceId} restarted`, why });
  };

  const plan = { purpose: 'restart', why, next, restart, observe: review };
  const drain = tuning.getCatchUpChange() === null ? draining.drain : withBurstWatch(draining.drain, tuning);
  const obstacle = await restartAndUndrain(plan, progress, { ...context, ...draining, drain, uptimeSeconds });
  return obstacle === noLongerNeeded ? null : obstacle;
}

/** Returns a drain that keeps measuring the log, and lasts while the restart can still be cancelled. */
function withBurstWatch(drain: Draining['drain'], tuning: Tuning): Draining['drain'] {
  return async (state, limits) => {
    async function wait(ms: number): Promise<void> {
      await limits.wait(ms);
      await tuning.readLog();
    }
    await drain(state, { ...limits, wait });
    while (tuning.awaitsEndOfBurst()) await wait(burstPollMs);
  };
}

function describeTuningChange(catchUp: ReturnType<Tuning['getCatchUpChange']>): string {
  if (catchUp === null) return 'its settings have changed';
  const cause = catchUp.to < catchUp.from ? 'clients write large values' : 'clients write smaller values again';
  return `${cause}, so etcd keeps ${catchUp.to} entries for catching up instead of ${catchUp.from}`;
}

function choosePurpose(endsNoSpace: boolean, hasRenewedCertificates: boolean): StopPurpose {
  if (endsNoSpace) return 'settingsWithoutSpace';
  return hasRenewedCertificates ? 'certificates' : 'settings';
}

/** Returns the member with etcd's default number of entries between two raft snapshots; null if it has that already. */
function withUsualSnapshots(spec: MemberSpec | null): MemberSpec | null {
  if (spec?.tuning?.snapshotCount === undefined) return null;
  return withStart(spec, { ...toStart(spec), snapshotCount: 0 });
}

function withoutOldPeers(spec: MemberSpec | null): MemberSpec | null {
  if (spec === null) return null;
  const { admitsOldPeers: _, ...rest } = spec;
  return rest;
}
