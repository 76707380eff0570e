/** The tasks with which an operation continues after it has lost an instance (workflows/parts/continueAfterLoss.ts). */

import type { LockRecord } from '#model/record/record.ts';
import { Fault } from '#model/reports/faults.ts';
import { type Finding, formatFinding, joinFindings } from '#model/reports/findings.ts';
import { longestSilenceSeconds } from '#model/rules/deadlines.ts';
import { holdsLock, isEstablishedRegion } from '#model/rules/lockRules.ts';
import { fallBackTo } from '../../agent/host/errors.ts';
import { buildWait } from '../advice/decide/wayOut.ts';
import { type GroupState, readGroups } from '../aws/group.ts';
import { audit, readItem } from '../aws/record.ts';
import { homeRegion } from '../aws/regions.ts';
import {
  chooseCheckSeconds,
  describeLost,
  describeSilent,
  listSilent,
  mayContinueAfter,
  strengthProblems,
  whyPlanIsStale,
  whyReleaseHasFailed,
} from '../cluster/decide/fullStrength.ts';
import { stayingIds } from '../cluster/decide/groupInstances.ts';
import { isMajorityLost, listLeaderless } from '../cluster/decide/lostQuorum.ts';
import type { MemberReport } from '../cluster/decide/memberReports.ts';
import { failIfSwitchedOff, readLost } from '../cluster/lostInstances.ts';
import { describeMembers, retryTransientProblems } from '../cluster/queryAgents.ts';
import { readFailure } from '../executions/readFailure.ts';
import { renewLease } from '../lock/lease.ts';
import type { Handler } from '../operations.ts';
import type { Caught, LockHolder } from '../sharedTasks.ts';

interface LossFacts {
  /** When the agents were queried, in epoch milliseconds. */
  readonly askedAtMs: number;
  readonly groups: readonly GroupState[];
  /** Also of terminating instances, which can still vote. */
  readonly reports: readonly MemberReport[];
  /** The instances with which the operation counts. */
  readonly expected: readonly string[];
  readonly silent: readonly string[];
  /** Those of the expected and the silent instances that AWS reports as lost. */
  readonly lost: readonly string[];
  /** As `whyReleaseHasFailed`. */
  readonly crash: Finding | null;
}

interface LossQuery {
  /** Members that were silent when the wait began. */
  readonly earlierSilent?: readonly string[] | undefined;
  /** For the agents' answers. */
  readonly timeoutMs?: number | undefined;
}

async function readLossFacts(
  { execution }: LockHolder,
  lock: LockRecord,
  { earlierSilent = [], timeoutMs }: LossQuery = {},
): Promise<LossFacts> {
  const [groups, upgrade] = await Promise.all([
    readGroups(),
    lock.purpose === 'RollingUpgrade' ? readItem('upgrade') : null,
  ]);
  const askedAtMs = Date.now();
  const instanceIds = groups.flatMap(({ instances }) => instances.map(({ instanceId }) => instanceId));
  const reports = await describeMembers(instanceIds, execution, timeoutMs);
  const expected = [...new Set([...(lock.instances ?? []), ...earlierSilent])];
  const silent = listSilent(reports, expected);
  const lost = await readLost([...new Set([...expected, ...silent])], groups);
  return { askedAtMs, groups, reports, expected, silent, lost, crash: whyReleaseHasFailed(reports, upgrade?.current) };
}

/** Longer than an election, also with the timing for two regions. */
const electionMs = 30_000;

function reportLostQuorum(why: string): Fault {
  const ways = [buildWait('see whether the members can return, or the cluster needs a recovery')];
  return new Fault('InstanceLost', `the cluster has no quorum: ${why}`, { code: 'no-quorum', ways });
}

/** @throws Fault `InstanceLost` if the quorum is lost: a recovery needs the lock; or as failIfSwitchedOff */
async function requireQuorum({ execution }: LockHolder, facts: LossFacts): Promise<void> {
  const { askedAtMs, groups, reports, expected, lost } = facts;
  failIfSwitchedOff(groups);
  if (isMajorityLost(reports, lost, expected)) throw reportLostQuorum(describeLost(lost));
  if (listLeaderless(reports).length === 0) return;
  const answering = reports.filter(({ description }) => description !== null).map(({ instanceId }) => instanceId);
  const leaderless = await retryTransientProblems(
    async () => {
      const passing = listLeaderless(await describeMembers(answering, execution));
      return { answer: passing, passing };
    },
    askedAtMs + electionMs - Date.now(),
  );
  if (leaderless.length > 0) throw reportLostQuorum(`there is no leader for ${leaderless.join(', ')}`);
}

/**
 * Checks the members while an operation only lets time pass. A failed read throws nothing.
 * @returns as `whyReleaseHasFailed`
 * @throws Fault as requireQuorum
 */
export async function watchMembers(holder: LockHolder, lock: LockRecord, timeoutMs?: number): Promise<Finding | null> {
  const facts = await readLossFacts(holder, lock, { timeoutMs }).catch(fallBackTo(null));
  if (facts?.crash === null) await requireQuorum(holder, facts);
  return facts?.crash ?? null;
}

/** Returns whether AWS reports a loss after which the operation can continue. It waits for no silent agent. */
export async function isLossReported(lock: LockRecord, caught: Caught): Promise<boolean> {
  const failure = await readFailure(caught);
  if (!mayContinueAfter(failure, lock)) return false;
  if (failure.error === 'InstanceLost') return true;
  const groups = await readGroups();
  return whyPlanIsStale(await readLost(lock.instances ?? [], groups), groups) !== null;
}

interface FoundLoss {
  readonly what: string;
  /** Whether members are silent, and AWS reports no loss. It notices a dead host only after minutes. */
  readonly isSuspected: boolean;
  readonly facts: LossFacts;
}

/** Returns the loss that explains a failure; null if the failure halts the operation. */
async function readLoss(holder: LockHolder, lock: LockRecord, caught: Caught): Promise<FoundLoss | null> {
  const failure = await readFailure(caught);
  if (!mayContinueAfter(failure, lock) || failure.code === 'no-quorum') return null;
  const facts = await readLossFacts(holder, lock);
  if (facts.crash !== null) return null;
  const stale = whyPlanIsStale(facts.lost, facts.groups);
  if (stale !== null) return { what: stale, isSuspected: false, facts };
  if (facts.silent.length > 0) return { what: describeSilent(facts.silent), isSuspected: true, facts };
  return failure.error === 'InstanceLost' ? { what: 'a member is being replaced', isSuspected: false, facts } : null;
}

/**
 * Decides whether the operation continues after a failure. It leaves the lease of one that halts as it is.
 * @throws Fault as requireQuorum
 */
export const findLoss: Handler<'findLoss'> = async (input) => {
  const { execution, token, failure, waitSeconds, pauseSeconds = 0 } = input;
  const lock = await readItem('lock');
  const found = lock !== null && holdsLock(lock, token) ? await readLoss(input, lock, failure) : null;
  if (found === null) return { continues: false };
  const { what, isSuspected, facts } = found;
  await requireQuorum(input, facts);
  await renewLease(input);
  const at = new Date().toISOString();
  await audit({ at, who: execution, what: 'operation waits for full strength', why: what }, `loss-${token}`);
  const getTimeAfter = (seconds: number): string => new Date(facts.askedAtMs + seconds * 1_000).toISOString();
  return {
    summary: `The operation waits until all members are healthy voters, and then plans again, because ${what}. The agents replace a lost member themselves: remove none by hand.`,
    continues: true,
    what,
    beganAt: at,
    deadline: getTimeAfter((isSuspected ? longestSilenceSeconds : 0) + pauseSeconds + waitSeconds),
    pausesUntil: getTimeAfter(pauseSeconds),
    ...(isSuspected && { silence: { members: facts.silent, until: getTimeAfter(longestSilenceSeconds) } }),
    replans: (lock?.replans ?? 0) + 1,
  };
};

const isOver = (time: string): boolean => Date.now() >= Date.parse(time);

/**
 * Returns what the operation waits for before it plans again.
 * @throws Fault `InstanceLost` or `InstanceNotReachable` once it has waited long enough; `MemberNotHealthy` if the new
 * release crashes; or as requireQuorum
 */
export const checkStrength: Handler<'checkStrength'> = async (input) => {
  const { what, deadline, pausesUntil, silence } = input.loss;
  const lock = await renewLease(input);
  const facts = await readLossFacts(input, lock, { earlierSilent: silence?.members });
  if (facts.crash !== null) throw new Fault('MemberNotHealthy', facts.crash);
  await requireQuorum(input, facts);
  // The only instance of a new region that is not measured yet may not join.
  const groups = facts.groups.filter(
    ({ region }) => lock.allowsJoining || isEstablishedRegion(lock, region, homeRegion()),
  );
  const reports = facts.reports.filter(({ instanceId }) => stayingIds(groups).includes(instanceId));
  const problems = strengthProblems(groups, reports, lock.purpose === 'RollingUpgrade');
  const waitSeconds = chooseCheckSeconds(input.loss, Date.now());
  if (problems.length === 0) {
    const isPausing = !isOver(pausesUntil);
    return {
      isFull: !isPausing,
      waitsFor: isPausing ? [`the pause between two members ends at ${pausesUntil}`] : [],
      waitSeconds,
    };
  }
  if (silence !== undefined && facts.lost.length === 0 && isOver(silence.until))
    throw new Fault(
      facts.silent.length > 0 ? 'InstanceNotReachable' : 'MemberNotHealthy',
      joinFindings(problems, 'the cluster has not returned to full redundancy, and AWS reports no lost instance: '),
      { member: facts.silent[0] },
    );
  if (isOver(deadline))
    throw new Fault(
      'InstanceLost',
      joinFindings(problems, `${what}, and the cluster has not returned to full redundancy: `),
    );
  return { isFull: false, waitsFor: problems.map(formatFinding), waitSeconds };
};
