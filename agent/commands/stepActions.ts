/** The actions of a member's upgrade step; `upgradeMember.ts` decides which one is next. */

import { setTimeout as sleep } from 'node:timers/promises';
import { type MemberSpec, toStart, withStart } from '#model/process/arguments.ts';
import type { Start } from '#model/record/start.ts';
import { Fault } from '#model/reports/faults.ts';
import { describeMissingHttp2 } from '#model/rules/health.ts';
import type { ClusterView } from '../duties/runtime/view/clusterView.ts';
import { judge, type Observation } from '../duties/runtime/view/observe.ts';
import type { RestartProgress } from '../duties/stopping/restartMember.ts';
import { describeError } from '../host/errors.ts';
import { stepRemedy } from '../protocol.ts';
import type { CommandContext } from './commandContext.ts';
import { swapEtcd } from './swapEtcd.ts';
import { createWaitLog } from './waitLog.ts';

const pollMs = 100;
/** Pause between two checks of the other members. */
const waitMs = 500;
/** Shorter waits are usual after the restart of another member. */
const waitReportedAfterMs = 3_000;
const mostFailedSwaps = 3;

/** How the member has to run. */
export interface StepInput extends Start {
  /** Time to become healthy, in milliseconds. The time for reading its data is added. */
  readonly timeoutMs: number;
  /** Whether the v2 keys are deleted right before etcd stops. */
  readonly deletesV2Keys?: boolean;
}

export interface StepProgress extends RestartProgress {
  failedSwaps: number;
  /** Monotonic clock. */
  stoppedAtMs: number | null;
  /** When it first answered a read and a write with the new release. */
  healthyAtMs: number | null;
  /** The last reason for waiting; null if the step has not waited. */
  lastReason: string | null;
  /** Result of `findFlaw` for the last observation. */
  flaw: string | null;
}

/** Reports what the step waits for; null ends the wait. */
export function reportWait(reason: string | null, { reports }: CommandContext): void {
  reports.setWait(stepRemedy, reason, waitReportedAfterMs);
}

/** Waits for a condition that can change. Logs each reason once. */
export async function logAndWait(progress: StepProgress, reason: string, context: CommandContext): Promise<void> {
  if (progress.lastReason !== reason) context.log('restart waits', { reason });
  reportWait(reason, context);
  progress.lastReason = reason;
  await sleep(waitMs);
}

/** Returns how this member's etcd was started. */
export function getCurrentStart(spec: MemberSpec, { transport }: CommandContext): Start {
  return { ...toStart(spec), read: transport.read(spec.version).started };
}

/** Polls this member alone until it is healthy. The other members are checked again afterwards. */
export async function awaitOwnHealth(
  { version }: StepInput,
  deadline: number,
  progress: StepProgress,
  { observe, supervisor, log }: CommandContext,
): Promise<void> {
  const logWait = createWaitLog(log);
  while (performance.now() < deadline && !supervisor.crashLooping && progress.flaw === null) {
    await sleep(pollMs);
    const observation = await observe();
    progress.flaw = findFlaw(observation);
    const health = judge(observation, { version });
    if (health.verdict === 'healthy') {
      progress.healthyAtMs ??= performance.now();
      return;
    }
    logWait(health.reasons.join('; '));
  }
}

/** Returns why a release can never become healthy; null if waiting may help. */
export function findFlaw({ status }: Observation): string | null {
  return status.offersHttp2 === false ? describeMissingHttp2(status.name) : null;
}

/** Retries after any error but a Fault: without an answer from AWS, it is unknown whether the step may continue. */
export async function logAndWaitOnError(
  work: Promise<void>,
  progress: StepProgress,
  context: CommandContext,
): Promise<void> {
  await work.catch((error: Error) => {
    if (error instanceof Fault) throw error;
    return logAndWait(progress, describeError(error), context);
  });
}

export async function swap(
  input: StepInput,
  binary: string,
  progress: StepProgress,
  context: CommandContext,
): Promise<void> {
  const { disk, log } = context;
  const before = disk.member();
  if (before === null) return;
  const after = { ...withStart(before, input, context.transport.files), clusterState: 'existing' as const };
  log('changing how etcd runs', { from: toStart(before), to: toStart(after) });
  // A second attempt does not get more time.
  progress.stoppedAtMs ??= performance.now();
  const note = () => {
    disk.keepPreviousMember(before);
    disk.keepMember(after);
  };
  const how = {
    from: before,
    to: after,
    binary,
    what: 'changed',
    why: `a step of ${input.read === undefined ? 'an upgrade' : 'an operation'}`,
    note,
  } as const;
  await swapEtcd(how, context).catch((error: Error) => countFailedSwap(error, progress, context));
}

/** Gives up after the third failure. Throws Fault `CommandFailed`. */
function countFailedSwap(error: Error, progress: StepProgress, { identity }: CommandContext): never {
  progress.failedSwaps++;
  if (progress.failedSwaps < mostFailedSwaps) throw error;
  throw new Fault(
    'CommandFailed',
    `etcd on ${identity.instanceId} was not restarted as requested, and runs as before: ${describeError(error)} (tried ${mostFailedSwaps} times)`,
  );
}

/** Puts the member back into the client DNS records. After a failure, the leader's agent does it. */
export async function undrainMember({ state }: ClusterView, { undrain, log }: CommandContext): Promise<void> {
  if (state === null) return;
  await undrain(state).catch((error: Error) =>
    log('member not put back into the client DNS records', { error: describeError(error) }, 'warn'),
  );
}
