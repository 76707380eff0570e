/**
 * Runs a member's step of an upgrade: drains it, hands over the leadership, restarts etcd with the new release, and
 * waits until all members are healthy. Each iteration decides from the current state, so that a restarted agent resumes
 * the step.
 */

import { drainAllowanceMs } from '#model/dns/propagation.ts';
import { sameStart } from '#model/record/start.ts';
import { Fault } from '#model/reports/faults.ts';
import { stepTimeoutMs, withDrainMs } from '#model/rules/deadlines.ts';
import type { StopRequest } from '#model/rules/stopping.ts';
import { getHopFacts } from '#model/versions/hops.ts';
import { decideUpgradeStep, type StepDecision } from '#model/versions/upgradeStep.ts';
import { findHighestVersion, isOlderMinor, parseMinor } from '#model/versions/versions.ts';
import { dataSize } from '#storage/dataDir.ts';
import { type ClusterState, type ClusterView, isAlone } from '../duties/runtime/view/clusterView.ts';
import { judge } from '../duties/runtime/view/observe.ts';
import { type RestartStep, restartMember } from '../duties/stopping/restartMember.ts';
import { toStopFacts } from '../duties/stopping/stopFacts.ts';
import type { UpgradedMember } from '../protocol.ts';
import { abandonedReason, type CommandContext, requireLock } from './commandContext.ts';
import { findEarlierFailure, giveUp } from './restoreRelease.ts';
import {
  awaitOwnHealth,
  findFlaw,
  getCurrentStart,
  logAndWait,
  logAndWaitOnError,
  reportWait,
  type StepInput,
  type StepProgress,
  swap,
  undrainMember,
} from './stepActions.ts';
import { deleteV2Keys } from './v2Store.ts';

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
    lastReason: null,
    flaw: null,
  };
  try {
    const failure = findEarlierFailure(input, context);
    if (failure !== null) throw await giveUp(input, failure, context);
    return await stepUntilUpgraded(input, await context.install(input.version), progress, context);
  } catch (error) {
    // An earlier agent may also have drained it. If another operation has the lock, that operation undrains it.
    if (!context.isSuperseded()) await undrainMember(await context.readClusterView(), context);
    throw error;
  } finally {
    reportWait(null, context);
  }
}

async function stepUntilUpgraded(
  input: StepInput,
  binary: string,
  progress: StepProgress,
  context: CommandContext,
): Promise<UpgradedMember> {
  const longestMs = stepTimeoutMs(input.timeoutMs, dataSize(context.layout.dataDir));
  // After a restart of the agent, the time of the stop is unknown, so the timeout starts again.
  const beganAtMs = performance.now();
  const drainUntilMs = beganAtMs + withDrainMs(longestMs);
  for (;;) {
    const deadline = (progress.stoppedAtMs ?? beganAtMs + allowanceForDrainsMs(progress)) + longestMs;
    const view = await context.readClusterView();
    const swapped = await isSwapped(input, progress, context);
    if (context.isSuperseded()) await requireLock(context);
    const late = performance.now() > deadline;
    const decision =
      view.state === null
        ? decideWithoutView(view.reason, !late && !swapped && isDownAlone(view, context))
        : await decide(input, view.state, progress, context);
    if (decision.action === 'done') return finish(input, view, progress, context);
    if (decision.action === 'refuse') throw new Fault('UpgradeNotPossible', decision.reason);
    if (late) throw await handleTimeout(swapped, input, describeWait(decision, progress), context);
    if (decision.action === 'wait') await logAndWait(progress, decision.reason, context);
    else if (decision.action === 'awaitHealthy') await awaitOwnHealth(input, deadline, progress, context);
    else await logAndWaitOnError(swapInTurn(input, binary, drainUntilMs, progress, context), progress, context);
  }
}

/** The timeout of a step does not include the wait for Route 53, by this member or by one that has the turn before it. */
function allowanceForDrainsMs({ drainMs = 0, hasWaitedForTurn }: StepProgress): number {
  return hasWaitedForTurn ? drainAllowanceMs : Math.min(drainMs, drainAllowanceMs);
}

/** Returns whether etcd was started as requested. Rolls it back and throws if it cannot become healthy that way. */
async function isSwapped(input: StepInput, { flaw }: StepProgress, context: CommandContext): Promise<boolean> {
  const spec = context.disk.member();
  if (spec === null) throw new Fault('CommandFailed', `${context.identity.instanceId} is not a member`);
  if (!sameStart(getCurrentStart(spec, context), input)) return false;
  const hopeless = context.supervisor.crashLooping ? 'it exits repeatedly' : flaw;
  if (hopeless !== null) throw await giveUp(input, hopeless, context);
  return true;
}

function decideWithoutView(reason: string, maySwap: boolean): StepDecision {
  return maySwap ? { action: 'swap' } : { action: 'wait', reason };
}

/** The pending step explains best why the member did not get further. */
function describeWait(decision: StepDecision, { lastReason }: StepProgress): string {
  return decision.action === 'wait' ? decision.reason : (lastReason ?? 'the timeout was reached first');
}

/** Leaves a healthy member as it is: the upgrade stops because of another one. */
async function handleTimeout(swapped: boolean, input: StepInput, why: string, context: CommandContext): Promise<Fault> {
  const { identity, observe } = context;
  if (!swapped) return new Fault('UnsafeToStop', `${identity.instanceId} was not stopped: ${why}`);
  const { verdict } = judge(await observe(), { version: input.version });
  if (verdict !== 'healthy') return giveUp(input, `it was not healthy in time: ${why}`, context);
  return new Fault(
    'MemberNotHealthy',
    `${identity.instanceId} runs etcd ${input.version} and is healthy, but the operation cannot continue: ${why}`,
  );
}

/** Returns whether this is the only member and its etcd is down. Restarting it cannot make anything worse. */
function isDownAlone(view: ClusterView, { supervisor }: CommandContext): boolean {
  return view.state === null && isAlone(view) && (supervisor.pid === null || supervisor.crashLooping);
}

async function decide(
  input: StepInput,
  state: ClusterState,
  progress: StepProgress,
  context: CommandContext,
): Promise<StepDecision> {
  const { disk, identity, observe } = context;
  const spec = disk.member();
  const own = state.members.find(({ name }) => name === identity.instanceId);
  if (spec === null || own === undefined)
    return { action: 'wait', reason: `no healthy member lists ${identity.instanceId}` };
  const observation = await observe();
  progress.flaw = findFlaw(observation);
  const health = judge(observation, { version: input.version });
  const runs = getCurrentStart(spec, context);
  // Before the swap, the old release is no reason for a wait.
  if (health.verdict !== 'healthy' && sameStart(runs, input)) progress.lastReason = health.reasons.join('; ');
  const { handedOver } = progress;
  const reported = [...state.peers.map(({ clusterVersion }) => clusterVersion), observation.status.clusterVersion];
  if (!sameStart(runs, input) && context.isAbandoned()) return { action: 'wait', reason: abandonedReason };
  return decideUpgradeStep({
    ownId: own.id,
    runs,
    wanted: input,
    // An answered linearizable read proves that it has caught up. `own.healthy` proves that the other members reach it.
    ownHealthy: health.verdict === 'healthy' && own.healthy,
    members: state.members,
    leaderId: state.leaderId,
    clusterVersion: findHighestVersion(reported),
    handedOver,
  });
}

/** Checks the lock and the cluster again in the turn, right before each change. */
async function swapInTurn(
  input: StepInput,
  binary: string,
  drainUntilMs: number,
  progress: StepProgress,
  context: CommandContext,
): Promise<void> {
  async function next(): Promise<{ view: ClusterView; step: RestartStep }> {
    await requireLock(context);
    const view = await context.readClusterView();
    const decision =
      view.state === null
        ? decideWithoutView(view.reason, isDownAlone(view, context))
        : await decide(input, view.state, progress, context);
    if (decision.action !== 'wait') reportWait(null, context);
    const facts = { ...toStopFacts(view, context.identity.instanceId), isDown: isDownAlone(view, context) };
    return { view, step: toRestartStep(decision, { purpose: 'operationStep', facts }) };
  }
  await writeV3KeyIfNeeded(input, context);
  const restart = {
    purpose: 'upgrade',
    next,
    drainUntilMs,
    async restart() {
      await deleteLateV2Keys(input, context);
      await swap(input, binary, progress, context);
    },
    awaitHealthy: (deadlineMs: number) => awaitOwnHealth(input, deadlineMs, progress, context),
  };
  const reason = await restartMember(restart, progress, context);
  if (reason !== null) await logAndWait(progress, reason, context);
}

/** A member that is not healthy is restarted without the write, because its step may repair it. */
async function writeV3KeyIfNeeded({ version }: StepInput, context: CommandContext): Promise<void> {
  const runs = context.disk.member()?.version ?? version;
  const minor = parseMinor(version);
  if (minor === null || !isOlderMinor(runs, version) || getHopFacts(minor).v3Key === undefined) return;
  if (judge(await context.observe(), { version: runs }).verdict !== 'healthy') return;
  await context.writeOwnKey();
}

/** A client that still writes creates its keys again, until the last member has stopped serving the v2 API. */
async function deleteLateV2Keys({ deletesV2Keys }: StepInput, context: CommandContext): Promise<void> {
  const spec = context.disk.member();
  if (!deletesV2Keys || spec?.v2Api !== true) return;
  if (judge(await context.observe(), { version: spec.version }).verdict === 'healthy') await deleteV2Keys(context);
}

function toRestartStep(decision: StepDecision, stop: StopRequest): RestartStep {
  if (decision.action === 'swap') return { action: 'restart', stop };
  if (decision.action === 'handOver') return { ...decision, stop };
  return { action: 'wait', reason: 'reason' in decision ? decision.reason : 'it already runs as requested' };
}

async function finish(
  { version }: StepInput,
  view: ClusterView,
  { handedOver, stoppedAtMs, healthyAtMs }: StepProgress,
  context: CommandContext,
): Promise<UpgradedMember> {
  const { identity, receivedAtMs } = context;
  const nowMs = performance.now();
  await undrainMember(view, context);
  return {
    member: identity.instanceId,
    version,
    handedOver,
    downMs: stoppedAtMs === null ? 0 : Math.round((healthyAtMs ?? nowMs) - stoppedAtMs),
    waitedMs: Math.round(performance.now() - receivedAtMs),
  };
}
