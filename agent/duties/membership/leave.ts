/**
 * Removes the member of an instance that is being terminated: reads the facts, takes the step that `leaveStep` decides,
 * and completes the lifecycle hook at the end.
 */

import { codeOfError, type ReasonCode } from '#etcd/reports/reasons.ts';
import { type LeaveProgress, type LeaveStep, leaveStep } from '#etcd/rules/leaveStep.ts';
import type { Need } from '#etcd/rules/regionReads.ts';
import { systemClock } from '../../host/clock.ts';
import { groupNameOf, terminationHook } from '../../protocol.ts';
import { awaitUnusedTarget, drainMember } from '../dns/clusterDns.ts';
import { releaseEndedHere } from '../upkeep/endedInstances.ts';
import { handOver } from '../upkeep/handOver.ts';
import type { ClusterState } from '../view/clusterView.ts';
import { etcdOverHttp } from '../view/etcdAccess.ts';
import { foreignVoters } from './foreignVoters.ts';
import { holdInstance, leaveToBest, store, storeSurvivor } from './lastMember.ts';
import { readClusterFacts, readInstanceFacts } from './leaveFacts.ts';
import type { LeaveOptions, Step } from './leaveOptions.ts';
import type { Done, TurnInHand } from './membershipTurns.ts';
import { removeOwn } from './removeOwn.ts';

/** How often instance metadata is polled for the target lifecycle state. */
const watchMs = 1_000;
const pauseMs = 500;
const noteLeavingEveryMs = 20_000;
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
  const leaving = { drained: options.drain === undefined, handedOver: false, backedUp: false };
  let notedAtMs = Number.NEGATIVE_INFINITY;
  const held = holdInstance(options);
  // The instance metadata has just shown that the group has changed.
  for (let need: Need = 'fresh'; ; need = 'waiting') {
    if (clock.monotonicMs() - notedAtMs >= noteLeavingEveryMs) {
      notedAtMs = clock.monotonicMs();
      await record.noteLeaving().catch((error: Error) => log('leaving not noted', { error: error.message }, 'warn'));
    }
    const { code, ...step } = await nextStep(options, leaving, need).catch(
      (error: Error): Step => ({ action: 'wait', reason: error.message, code: codeOfError(error) }),
    );
    if (step.action === 'handOver') leaving.handedOver = true;
    enter('leaving', step.reason, code);
    if (step.reason !== logged) log('leaving', { ...step }, step.action === 'wait' ? 'warn' : 'info');
    logged = step.reason;
    if (step.action === 'go') return held.end();
    await clock.sleep(pauseMs);
  }
}

type Leaving = Record<Exclude<keyof LeaveProgress, 'stopped'>, boolean>;

/** @returns also the state of the cluster, null if it is unknown or was not needed, and the code of a failed read */
async function decide(
  options: LeaveOptions,
  leaving: Leaving,
  need: Need,
): Promise<{ step: LeaveStep; seen: ClusterState | null; code?: ReasonCode }> {
  const facts = await readInstanceFacts(options, { ...leaving, stopped: options.notes.hasStoppedToLeave() });
  const step = leaveStep(facts);
  if (step.action !== 'readCluster') return { step, seen: null };
  const view = await options.readClusterView(need);
  const decided = leaveStep({ ...facts, cluster: await readClusterFacts(options, view) });
  return { step: decided, seen: view.seen, ...(view.seen === null && view.code && { code: view.code }) };
}

async function nextStep(options: LeaveOptions, leaving: Leaving, need: Need): Promise<Step> {
  const { step, seen, code = 'other' } = await decide(options, leaving, need);
  if (step.action === 'store') return step.as === 'survivor' ? storeSurvivor(options) : store(options);
  if (step.action === 'copy') return leaveToBest(options, step.reason);
  options.reports.set('dormancy', []);
  if (step.action === 'backUp') leaving.backedUp = true;
  if (step.action === 'backUp' || (step.action === 'go' && step.backsUp)) await options.makeLastBackup();
  if (seen === null) return { ...step, code };
  if (step.action === 'drain') {
    leaving.drained = true;
    options.enter('leaving', step.reason);
    await drain(options, seen);
  }
  if (step.action !== 'handOver' && step.action !== 'remove') return step;
  const notes = { outside: foreignVoters(seen) };
  const taken = await options.turns.take('leave', (turn) => actInTurn(options, leaving, turn), notes);
  return taken.busy === null ? taken.result : { action: 'wait', reason: taken.busy };
}

async function drain(options: LeaveOptions, seen: ClusterState): Promise<void> {
  const { drain, record, log, clock = systemClock } = options;
  if (drain !== undefined) await clock.sleep(await drainMember({ drain, log }, seen));
  await awaitUnusedTarget(options, seen, (ms) => Promise.allSettled([clock.sleep(ms), record.noteLeaving()]));
}

/** Decides again with new facts, then acts. */
async function actInTurn(options: LeaveOptions, leaving: Leaving, turn: TurnInHand): Promise<Done<Step>> {
  const { identity, log, etcd = etcdOverHttp } = options;
  const { step, seen } = await decide(options, leaving, 'fresh');
  const wait = (reason: string): Done<Step> => ({ changed: false, result: { action: 'wait', reason } });
  if (seen !== null && step.action === 'handOver') {
    await handOver(step.to, { address: identity.address, version: seen.version, membership: etcd.membership, log });
    return { changed: false, result: step };
  }
  if (seen === null || step.action !== 'remove') return wait(step.reason);
  if (!(await removeOwn(options, step, seen, turn))) return wait('no other member answers a linearizable read');
  // The others may store the data and leave before they answer again. The data here is outdated from now on.
  return { changed: true, result: { action: 'go', reason: step.reason } };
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
