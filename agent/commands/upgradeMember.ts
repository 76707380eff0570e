/**
 * Runs a member's step of an upgrade: drains it, hands over the leadership, restarts etcd with the new release, and
 * waits until all members are healthy. Each iteration decides from the current state, so that a restarted agent resumes
 * the step.
 */

import { sameStart } from '#etcd/record/start.ts';
import { Fault } from '#etcd/reports/faults.ts';
import { type StepDecision, stepDecision, stepTimeoutMs } from '#etcd/versions/upgradeStep.ts';
import { highestOf } from '#etcd/versions/versions.ts';
import { type RestartStep, restartMember } from '../duties/process/restartMember.ts';
import { type ClusterState, type ClusterView, isAlone } from '../duties/view/clusterView.ts';
import { judge } from '../duties/view/observe.ts';
import { dataSize } from '../host/etcdFiles.ts';
import type { UpgradedMember } from '../protocol.ts';
import { type CommandContext, requireLock } from './commandContext.ts';
import { gaveUpBefore, giveUp } from './restoreRelease.ts';
import {
  flawOf,
  logAndWait,
  ownHealth,
  type StepInput,
  type StepProgress,
  startedNow,
  swap,
  undrainMember,
  unlessUnknown,
} from './stepActions.ts';

/**
 * @throws Fault `UnsafeToStop` if the other members were not healthy in time (nothing was changed); `MemberNotUpgraded`
 * if this member did not become healthy; `MemberNotHealthy` if another member is not healthy afterwards; `StaleToken`
 * if the operation lost the lock; `ReleaseUnavailable`
 */
export async function upgradeMember(input: StepInput, context: CommandContext): Promise<UpgradedMember> {
  const progress: StepProgress = {
    handedOver: false,
    drained: false,
    failedSwaps: 0,
    stoppedAtMs: null,
    healthyAtMs: null,
    lastReason: '',
    flaw: null,
  };
  try {
    if (gaveUpBefore(input, context)) throw await giveUp(input, '', context);
    return await untilUpgraded(input, await context.install(input.version), progress, context);
  } catch (error) {
    // An earlier agent may also have drained it. If another operation has the lock, that operation undrains it.
    if (!context.isSuperseded()) await undrainMember(await context.readClusterView(), context);
    throw error;
  }
}

async function untilUpgraded(
  input: StepInput,
  binary: string,
  progress: StepProgress,
  context: CommandContext,
): Promise<UpgradedMember> {
  const { disk, identity, layout, supervisor } = context;
  const longestMs = stepTimeoutMs(input.timeoutMs, dataSize(layout.dataDir));
  // After a restart of the agent, the time of the stop is unknown, so the timeout starts again.
  const beganAtMs = performance.now();
  for (;;) {
    const deadline = (progress.stoppedAtMs ?? beganAtMs) + longestMs;
    const view = await context.readClusterView();
    const spec = disk.member();
    if (spec === null) throw new Fault('CommandFailed', `${identity.instanceId} is not a member`);
    const swapped = sameStart(startedNow(spec, context), input);
    const hopeless = supervisor.crashLooping ? 'it exits repeatedly' : progress.flaw;
    if (swapped && hopeless !== null) throw await giveUp(input, hopeless, context);
    if (context.isSuperseded()) await requireLock(context);
    const late = performance.now() > deadline;
    if (view.seen === null) {
      if (late) throw await tooLate(swapped, input, view.reason, context);
      if (!swapped && isDownAlone(view, context))
        await unlessUnknown(swapInTurn(input, binary, progress, context), progress, context);
      else await logAndWait(progress, view.reason, context);
      continue;
    }
    const decision = await decide(input, view.seen, progress, context);
    if (decision.action === 'done') return finished(input, view.seen, progress, context);
    if (decision.action === 'refuse') throw new Fault('UpgradeNotPossible', decision.reason);
    // The pending step explains best why the member did not get further.
    const waitsFor = decision.action === 'wait' ? decision.reason : progress.lastReason;
    if (late) throw await tooLate(swapped, input, waitsFor || 'the timeout was reached first', context);
    if (decision.action === 'wait') await logAndWait(progress, decision.reason, context);
    else if (decision.action === 'awaitHealthy') await ownHealth(input, deadline, progress, context);
    else await unlessUnknown(swapInTurn(input, binary, progress, context), progress, context);
  }
}

async function tooLate(swapped: boolean, input: StepInput, why: string, context: CommandContext): Promise<Fault> {
  if (swapped) return notUpgraded(input, why, context);
  return new Fault('UnsafeToStop', `${context.identity.instanceId} was not stopped: ${why}`);
}

/** Leaves a healthy member as it is: the upgrade stops because of another one. */
async function notUpgraded(input: StepInput, why: string, context: CommandContext): Promise<Fault> {
  const { identity, observe } = context;
  const { verdict } = judge(await observe(), { version: input.version });
  if (verdict !== 'healthy') return giveUp(input, `it was not healthy in time: ${why}`, context);
  return new Fault(
    'MemberNotHealthy',
    `${identity.instanceId} runs etcd ${input.version} and is healthy, but the operation cannot continue: ${why}`,
  );
}

/** Returns whether this is the only member and its etcd is down. Restarting it cannot make anything worse. */
function isDownAlone(view: ClusterView, { supervisor }: CommandContext): boolean {
  return view.seen === null && isAlone(view) && (supervisor.pid === null || supervisor.crashLooping);
}

async function decide(
  input: StepInput,
  seen: ClusterState,
  progress: StepProgress,
  context: CommandContext,
): Promise<StepDecision> {
  const { disk, identity, observe } = context;
  const spec = disk.member();
  const own = seen.members.find(({ name }) => name === identity.instanceId);
  if (spec === null || own === undefined)
    return { action: 'wait', reason: `no healthy member lists ${identity.instanceId}` };
  const observation = await observe();
  progress.flaw = flawOf(observation);
  const health = judge(observation, { version: input.version });
  const runs = startedNow(spec, context);
  // Before the swap, the old release is no reason for a wait.
  if (health.verdict !== 'healthy' && sameStart(runs, input)) progress.lastReason = health.reasons.join('; ');
  const { handedOver } = progress;
  const reported = [...seen.peers.map(({ clusterVersion }) => clusterVersion), observation.seen.clusterVersion];
  return stepDecision({
    ownId: own.id,
    runs,
    wanted: input,
    // An answered linearizable read proves that it has caught up. `own.healthy` proves that the other members reach it.
    ownHealthy: health.verdict === 'healthy' && own.healthy,
    members: seen.members,
    leaderId: seen.leaderId,
    clusterVersion: highestOf(reported),
    handedOver,
  });
}

/** Checks the lock and the cluster again in the turn, right before each change. */
async function swapInTurn(
  input: StepInput,
  binary: string,
  progress: StepProgress,
  context: CommandContext,
): Promise<void> {
  async function next(): Promise<{ view: ClusterView; step: RestartStep }> {
    await requireLock(context);
    const view = await context.readClusterView();
    if (view.seen === null) {
      const isSafe = isDownAlone(view, context);
      return { view, step: isSafe ? { action: 'restart' } : { action: 'wait', reason: view.reason } };
    }
    return { view, step: restartStepOf(await decide(input, view.seen, progress, context)) };
  }
  const restart = {
    purpose: 'upgrade',
    next,
    restart: () => swap(input, binary, progress, context),
    awaitHealthy: (deadlineMs: number) => ownHealth(input, deadlineMs, progress, context),
  };
  const reason = await restartMember(restart, progress, context);
  if (reason !== null) await logAndWait(progress, reason, context);
}

function restartStepOf(decision: StepDecision): RestartStep {
  if (decision.action === 'swap') return { action: 'restart' };
  if (decision.action === 'handOver') return decision;
  return { action: 'wait', reason: 'reason' in decision ? decision.reason : 'it already runs as requested' };
}

async function finished(
  { version }: StepInput,
  seen: ClusterState,
  { handedOver, stoppedAtMs, healthyAtMs }: StepProgress,
  context: CommandContext,
): Promise<UpgradedMember> {
  const { identity, receivedAtMs } = context;
  const now = performance.now();
  await undrainMember({ seen }, context);
  return {
    member: identity.instanceId,
    version,
    handedOver,
    downMs: stoppedAtMs === null ? 0 : Math.round((healthyAtMs ?? now) - stoppedAtMs),
    waitedMs: Math.round(performance.now() - receivedAtMs),
  };
}
