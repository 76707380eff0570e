/**
 * Restores the old release on a member that did not become healthy with the new one, if the cluster version still
 * allows it.
 */

import { type MemberSpec, withStart } from '#model/process/arguments.ts';
import { type Start, sameStart } from '#model/record/start.ts';
import { Fault } from '#model/reports/faults.ts';
import { redact } from '#model/reports/logLines.ts';
import { whyNoWayBack } from '#model/versions/hops.ts';
import type { TurnInHand } from '../duties/runtime/membershipTurns.ts';
import { judge } from '../duties/runtime/view/observe.ts';
import { toStopFacts } from '../duties/stopping/stopFacts.ts';
import { describeError, fallBackTo } from '../host/errors.ts';
import { attempts, poll } from '../host/poll.ts';
import { type CommandContext, requireLock } from './commandContext.ts';
import { getCurrentStart } from './stepActions.ts';
import { type EtcdSwap, swapEtcd } from './swapEtcd.ts';

const healthyWithinMs = 60_000;
/** Time for the other members to be a quorum, for the turn, and for retries of the record. */
const untilSafe = { everyMs: 1_000, withinMs: 300_000 };
const pollMs = 200;
/** How much of etcd's log the error message contains, in characters. */
const shownCharacters = 1_500;

/**
 * Returns why this operation already gave up this release, if its agent exited while it restored the old one; null if
 * it has not.
 */
export function findEarlierFailure(start: Start, { disk, fencingToken }: CommandContext): string | null {
  const failed = disk.failedSwap();
  return failed?.fencingToken === fencingToken && sameStart(failed.start, start) ? failed.why : null;
}

/**
 * Restores the old release if that is safe. Returns the fault to throw, with the cause, the release that runs now, and
 * the end of etcd's log.
 */
export async function giveUp(start: Start, wrong: string, context: CommandContext): Promise<Fault> {
  const { identity, disk, supervisor, fencingToken, log } = context;
  const before = findEarlierFailure(start, context);
  // Redacted before it is cut: a cut could separate a secret value from the label by which it is found.
  const lastLines = redact(await supervisor.lastOutput().catch(fallBackTo('')))
    .trim()
    .slice(-shownCharacters);
  const why = before ?? `${wrong}; the last lines of etcd's log: ${lastLines}`;
  try {
    disk.noteFailedSwap({ start, fencingToken, why });
  } catch (error) {
    // The disk is full. If the agent exits now, the next one tries the release once more.
    log('failed release not recorded', { error: describeError(error) }, 'error');
  }
  const outcome = await restoreRelease(start, context).catch(
    (error: Error) => `the old release was not restored: ${describeError(error)}`,
  );
  return new Fault(
    'MemberNotUpgraded',
    `${identity.instanceId} did not become healthy with etcd ${start.version}; ${outcome}. Cause: ${why}`,
  );
}

async function restoreRelease(failed: Start, context: CommandContext): Promise<string> {
  const { identity, disk, supervisor } = context;
  const runs = disk.member();
  const previous = disk.previousMember();
  if (runs === null || previous === null) return 'no previous release is recorded';
  const closed = whyNoWayBack(failed.version, previous.version);
  if (closed !== null) return `it was not rolled back, since ${closed}`;
  if (sameStart(getCurrentStart(runs, context), failed)) await swapWhenSafe(runs, previous, context);
  const { version } = disk.member() ?? previous;
  for await (const _ of attempts({ everyMs: pollMs, withinMs: healthyWithinMs, isStrict: true })) {
    if (supervisor.crashLooping) break;
    if (judge(await context.observe(), { version }).verdict === 'healthy')
      return `it runs ${version} again and is healthy`;
  }
  if (!refusesDowngrade.test(await supervisor.lastOutput().catch(fallBackTo(''))))
    return `${identity.instanceId} was rolled back to ${version} and is not healthy yet`;
  // A single member raised the cluster version itself before it failed.
  await swapWhenSafe(previous, withStart(previous, failed, context.transport.files), context);
  return `the cluster version has changed, so etcd ${version} can no longer start: the member runs ${failed.version}`;
}

/** etcd's error if its data has a newer cluster version (membership: mustDetectDowngrade; 2.x to 3.7). */
const refusesDowngrade = /cannot be downgraded|invalid downgrade/i;

/** Restarts etcd without a drain, since the member is not healthy. */
export async function swapWhenSafe(
  from: MemberSpec,
  to: MemberSpec,
  context: CommandContext,
  options: Pick<EtcdSwap, 'mayLackQuorum'> = {},
): Promise<void> {
  const binary = await context.install(to.version);
  const next = { ...to, clusterState: 'existing' as const };
  const note = () => context.disk.keepMember(next);
  await runWhenSafe(context, async (turn) => {
    context.log('rolling back to the old release', { from: from.version, to: next.version }, 'error');
    turn.check();
    await swapEtcd(
      { from, to: next, binary, what: 'rolled back', why: 'it did not become healthy', note, ...options },
      context,
    );
  });
}

/**
 * Retries while AWS does not answer. Does not retry once the work has started.
 * @throws Fault `StaleToken`; Error if the others were not a quorum without this member in time, or another agent had
 * the turn
 */
async function runWhenSafe(context: CommandContext, work: (turn: TurnInHand) => Promise<void>): Promise<void> {
  let hasBegun = false;
  const attempt = async (): Promise<string | null> => {
    const taken = await context.turns.take('rolled back', async (turn) => {
      await requireLock(context);
      const unsafe = await whyUnsafeNow(context);
      if (unsafe !== null) return { changed: false, result: unsafe };
      hasBegun = true;
      await work(turn);
      return { changed: false, result: null };
    });
    return taken.busy ?? taken.result;
  };
  await poll(untilSafe, () =>
    attempt().catch((error: Error) => {
      if (hasBegun || error instanceof Fault) throw error;
      return describeError(error);
    }),
  );
}

async function whyUnsafeNow(context: CommandContext): Promise<string | null> {
  const { readClusterView, supervisor, identity, interventions } = context;
  const view = await readClusterView();
  const isDown = supervisor.pid === null || supervisor.crashLooping;
  return interventions.clearStop({ purpose: 'rollback', facts: { ...toStopFacts(view, identity.instanceId), isDown } });
}
