/**
 * Removes the member of an instance that is being terminated: hands over the leadership, leaves if the quorum allows
 * it, and completes the lifecycle hook.
 */
import { isAt } from '#etcd/addresses.ts';
import { isDormant } from '#etcd/dormant.ts';
import { ownMembers, removalOf } from '#etcd/knownMembers.ts';
import { type LeaveDecision, leaveDecision } from '#etcd/leaving.ts';
import { membersIn, wantedAtLeast } from '#etcd/regions.ts';
import { systemClock } from '../host/clock.ts';
import { groupNameOf, terminationHook } from '../protocol.ts';
import { awaitUnusedTarget, drainMember } from './clusterDns.ts';
import type { ClusterState } from './clusterView.ts';
import { releaseEndedHere } from './endedInstances.ts';
import { etcdOverHttp } from './etcdAccess.ts';
import { foreignVoters } from './foreignVoters.ts';
import { handOver } from './handOver.ts';
import { holdInstance, leaveToBest, othersContinue, reasonToStay, store, storeSurvivor } from './lastMember.ts';
import type { LeaveOptions, Step } from './leaveOptions.ts';
import type { TurnInHand } from './membershipTurns.ts';
import { changesThrough } from './peers.ts';
import { setAsideReason } from './setAsideNote.ts';

/** How often instance metadata is polled for the target lifecycle state. */
const watchMs = 1_000;
const pauseMs = 500;
const noteLeavingEveryMs = 20_000;
const changeTimeoutMs = 7_000;
/** A removed etcd writes nothing that matters, and gets this time to exit. */
const stopGraceMs = 10_000;

/**
 * Waits until Auto Scaling terminates the instance, then leaves the cluster. Ignores reboots and restarts of the agent.
 * @returns when the lifecycle hook is completed
 */
export async function leaveWhenTerminated(options: LeaveOptions): Promise<void> {
  const { metadata, log, clock = systemClock } = options;
  for (;;) {
    const target = await metadata.targetLifecycleState().catch(() => null);
    if (target === 'Terminated') break;
    await clock.sleep(watchMs);
  }
  log('this instance is being terminated');
  // A join may be in progress, which would add the member again after it has left.
  await options.turns.settled();
  await leave(options);
  await completeTermination(options);
}

async function leave(options: LeaveOptions): Promise<void> {
  const { enter, log, record, clock = systemClock } = options;
  let logged = '';
  const leaving = { drained: false, handedOver: false, backedUp: false };
  let notedAtMs = Number.NEGATIVE_INFINITY;
  const held = holdInstance(options);
  for (;;) {
    if (clock.monotonicMs() - notedAtMs >= noteLeavingEveryMs) {
      notedAtMs = clock.monotonicMs();
      await record.noteLeaving().catch((error: Error) => log('leaving not noted', { error: error.message }, 'warn'));
    }
    const step = await nextStep(options, leaving).catch(
      (error: Error): Step => ({ action: 'wait', reason: error.message }),
    );
    if (step.action === 'handOver') leaving.handedOver = true;
    enter('leaving', step.reason);
    if (step.reason !== logged) log('leaving', { ...step }, step.action === 'wait' ? 'warn' : 'info');
    logged = step.reason;
    if (step.action === 'go') return held.end();
    await clock.sleep(pauseMs);
  }
}

interface Leaving {
  drained: boolean;
  handedOver: boolean;
  backedUp: boolean;
}

async function nextStep(options: LeaveOptions, leaving: Leaving): Promise<Step> {
  const { disk, drain, record, identity, enter, log, clock = systemClock } = options;
  const { handedOver } = leaving;
  if (options.dormancy.isStored()) return store(options);
  const replaced = await setAsideReason(options);
  if (replaced !== null) return { action: 'go', reason: replaced };
  const isEmpty = !disk.hasMember() && disk.registration() === null;
  if (isEmpty && disk.claim() === null) return { action: 'go', reason: 'this instance was never a member' };
  const dormant = await record.readDormant();
  // The data that another member stored is newer than the data here.
  if (isDormant(dormant) && (isEmpty || dormant.claim?.instanceId !== identity.instanceId))
    return { action: 'go', reason: 'the cluster has no members, and its data is stored' };
  const first = await options.readClusterView();
  // The members of a deleted stack leave at the same time, without waiting for a quorum. Foreign members need theirs.
  if ((first.seen === null || !continuesElsewhere(first.seen)) && (await options.isDeleted())) {
    await options.makeLastBackup();
    return { action: 'go', reason: 'the stack of the cluster is being deleted' };
  }
  // Without a quorum, the last instance has the best copy.
  const isLast =
    first.seen === null && first.unwanted === true && first.last === true && !(await othersContinue(options));
  const decision = first.seen === null ? null : decide(options, first.seen, handedOver);
  if (isLast || decision?.action === 'store') return store(options);
  const stored = first.seen === null ? ((await storeSurvivor(options)) ?? (await leaveToBest(options))) : null;
  if (stored !== null) return stored;
  options.reports.set('dormancy', []);
  if (first.seen === null || decision === null)
    return { action: 'wait', reason: 'reason' in first ? first.reason : '' };
  if (!leaving.backedUp && continuesElsewhere(first.seen)) {
    leaving.backedUp = true;
    await options.makeLastBackup();
  }
  if (decision.action === 'wait' || decision.action === 'go') return decision;
  const needed = await reasonToStay(options, first.seen);
  if (needed !== null) return { action: 'wait', reason: needed };
  if (!leaving.drained && drain !== undefined) {
    // Clients that still use this address would get connection errors.
    leaving.drained = true;
    const reason = 'draining: clients use the other members';
    enter('leaving', reason);
    await clock.sleep(await drainMember({ drain, log }, first.seen));
    await awaitUnusedTarget(options, first.seen, (ms) => Promise.allSettled([clock.sleep(ms), record.noteLeaving()]));
    return { action: 'wait', reason };
  }
  const outside = foreignVoters(first.seen);
  const taken = await options.turns.take('leave', (turn) => act(options, handedOver, turn), { outside });
  return taken.busy === null ? taken.result : { action: 'wait', reason: taken.busy };
}

/** Returns whether only voters that this cluster did not start will be left. The bucket then gets a last backup. */
function continuesElsewhere(seen: ClusterState): boolean {
  return wantedAtLeast(seen.regions, seen.members) === 0 && foreignVoters(seen) !== null;
}

/** A member has no name before its first start, and an operator can change its peer URL. */
function memberOf({ instanceId, address }: LeaveOptions['identity'], { members }: ClusterState) {
  return ownMembers(members).find(({ name, peerUrls }) => name === instanceId || isAt(peerUrls, address));
}

function decide({ identity }: LeaveOptions, seen: ClusterState, handedOver: boolean): LeaveDecision {
  return leaveDecision({
    memberId: memberOf(identity, seen)?.id ?? null,
    members: seen.members,
    leaderId: seen.leaderId,
    wanted: wantedAtLeast(seen.regions, seen.members),
    hasPlace: membersIn(identity.region, seen.members) < seen.group.desiredCapacity,
    version: seen.version,
    sinceChangeMs: seen.sinceChangeMs,
    handedOver,
  });
}

/** Checks the cluster again in the turn, then acts. */
async function act(
  options: LeaveOptions,
  handedOver: boolean,
  turn: TurnInHand,
): Promise<{ changed: boolean; result: Step }> {
  const { identity, record, log, etcd = etcdOverHttp } = options;
  const view = await options.readClusterView();
  if (view.seen === null) return { changed: false, result: { action: 'wait', reason: view.reason } };
  const { seen } = view;
  const decision = decide(options, seen, handedOver);
  const { members, peers, version } = seen;
  const own = memberOf(identity, seen);
  if (own === undefined || (decision.action !== 'handOver' && decision.action !== 'remove'))
    return { changed: false, result: decision };
  if (decision.action === 'handOver') {
    await handOver(decision.to, { address: identity.address, version, membership: etcd.membership, log });
    return { changed: false, result: decision };
  }
  const others = peers.filter(({ address }) => address !== identity.address);
  const through = changesThrough({ ...seen, peers: others });
  if (through === undefined)
    return { changed: false, result: { action: 'wait', reason: 'no other member answers a linearizable read' } };
  turn.check();
  await etcd.membership({ ...through, timeoutMs: changeTimeoutMs }).remove(own.id);
  log('membership changed', { decision, through: through.address });
  const why = 'Auto Scaling terminates its instance';
  await record.audit({ event: 'membership', what: decision.reason, why, ...removalOf(own.id, members) });
  // The others may store the data and leave before they answer again. The data here is outdated from now on.
  return { changed: true, result: { action: 'go', reason: decision.reason } };
}

async function completeTermination(options: LeaveOptions): Promise<void> {
  const { identity, instances, supervisor, log, enter, clock = systemClock } = options;
  await supervisor.stop(stopGraceMs);
  enter('left', 'this instance has left the cluster and is being terminated');
  for (let pause = 250; ; pause = Math.min(pause * 2, 10_000)) {
    // After the last members, no leader does this, and the group could not be deleted.
    await releaseEndedHere(options);
    try {
      await instances.completeLifecycleAction(groupNameOf(identity.cluster), terminationHook, identity.instanceId);
      log('lifecycle action completed');
      return;
    } catch (error) {
      log('lifecycle action not completed', { error: (error as Error).message }, 'warn');
      await clock.sleep(pause);
    }
  }
}
