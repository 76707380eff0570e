/** The field `summary` of a region change's plan, steps and result. It is for a person who reads the console. Pure. */

import type { OperationStep } from '#model/record/record.ts';
import { describeInstance } from '../../advice/decide/haltSummary.ts';
import { listCounts } from '../../cluster/decide/memberCounts.ts';
import type { CheckedRegionChange, Layout, RegionChangePlan, RegionChangeReport, Timing } from '../tasks.ts';
import { findStart, hasQuorumAtHome, listSurvivals, placeMembers, selectUsed } from './regionLayout.ts';

/** Returns `a, b and c`. */
export const listInWords = (items: readonly string[], last = 'and'): string =>
  [items.slice(0, -1).join(', '), ...items.slice(-1)].filter(Boolean).join(` ${last} `);

/** Returns `2 + 1`: the members of each region. */
export const describeLayout = (layout: Layout): string => listCounts(layout).join(' + ');

/** Returns `3 + 0 to 2 + 1`, also if the change is resumed. */
export function describeLayouts(plan: RegionChangePlan): string {
  return [findStart(plan), plan.to].map((members) => describeLayout(placeMembers(members, plan))).join(' to ');
}

/** Returns `2 members in eu-west-1 and 1 in eu-central-1`. */
export function describePlaces(layout: Layout): string {
  return listInWords(
    layout.map(({ region, members }, index) =>
      index === 0
        ? `${members} ${members === 1 ? 'member' : 'members'} in ${region}`
        : `${members || 'none'} in ${region}`,
    ),
  );
}

/** Returns the places of the members at the end of a change. */
export const describeTarget = (change: RegionChangePlan | RegionChangeReport): string =>
  describePlaces(placeMembers(change.to, change));

/** Returns a sentence on the losses that the cluster survives; none if all members are in one region. */
function describeSurvival(layout: Layout): readonly string[] {
  const used = selectUsed(layout);
  const survivals = listSurvivals(listCounts(used));
  const listRegions = (isSurvived: boolean): string =>
    listInWords(
      used.filter((_, index) => survivals[index] === isSurvived).map(({ region }) => region),
      'or',
    );
  if (!survivals.includes(true)) return [];
  if (!survivals.includes(false)) return ['It survives the loss of any one region.'];
  return [`It survives the loss of ${listRegions(true)}, but not that of ${listRegions(false)}.`];
}

/** Returns a sentence if the leader at home needs a member of another region for each write; otherwise none. */
export function describeCrossing(layout: Layout): readonly string[] {
  if (hasQuorumAtHome(listCounts(layout))) return [];
  return [
    'Each write crosses regions, and takes at least one round trip longer, because the home region is no quorum by itself.',
  ];
}

function describeConsequences(change: RegionChangePlan | RegionChangeReport): readonly string[] {
  const layout = placeMembers(change.to, change);
  return [...describeSurvival(layout), ...describeCrossing(layout)];
}

export const describeMinutes = (seconds: number): string => `about ${Math.max(1, Math.round(seconds / 60))} min`;

const verbs = { add: 'migrate', leave: 'migrate', resume: 'resume the migration of', rollBack: 'roll back' } as const;

/** Returns the title of a plan, which begins with a verb. */
export function describeIntention(plan: RegionChangePlan): string {
  const { cluster, action, estimatedSeconds } = plan;
  if (action === 'abandon') return 'release the lock, and leave the members where they are';
  const duration = estimatedSeconds ? `, in ${describeMinutes(estimatedSeconds)} on AWS` : '';
  return `${verbs[action]} cluster ${cluster} from ${describeLayouts(plan)} members${duration}`;
}

export function summarizePlan(plan: RegionChangePlan, { dryRun }: CheckedRegionChange): string {
  const begin = dryRun ? 'Dry run: nothing is changed. Without "dryRun", this execution would' : 'This execution will';
  return [
    `${begin} ${describeIntention(plan)}.`,
    ...(plan.action === 'abandon'
      ? []
      : [`The cluster then has ${describeTarget(plan)}.`, ...describeConsequences(plan)]),
    ...(plan.clientNeeds ? ['Clients need a route to each region: see clientNeeds.'] : []),
    ...describeWarnings(plan.warnings),
  ].join(' ');
}

const describeWarnings = (warnings: readonly string[] = []): readonly string[] =>
  warnings.map((warning) => `Warning: ${warning}.`);

export function describeTiming({
  roundTripMs,
  electionTimeoutMs,
  heartbeatIntervalMs,
}: Omit<Timing, 'members'>): string {
  const measured = roundTripMs > 0 ? `The measured round trip between the regions is ${roundTripMs} ms. ` : '';
  return `${measured}The election timeout is ${electionTimeoutMs} ms, and the heartbeat interval ${heartbeatIntervalMs} ms.`;
}

export function summarizeTiming(timing: Omit<Timing, 'members'>, plan: RegionChangePlan | undefined): string {
  return `${describeTiming(timing)} ${describeRestarts(timing.electionTimeoutMs, plan)}`;
}

function describeRestarts(electionTimeoutMs: number, plan: RegionChangePlan | undefined): string {
  if (plan !== undefined && plan.electionTimeoutMs !== electionTimeoutMs)
    return `The members restart one by one, because their election timeout was ${plan.electionTimeoutMs} ms.`;
  // A change can have halted during the restarts.
  if (plan === undefined || plan.origin !== undefined) return 'Only members that lack these values restart.';
  return 'Both are unchanged, so no member restarts for them.';
}

export function summarizeMove(step: OperationStep | null, plan: RegionChangePlan): string {
  if (step === null) return `All members have moved: the cluster has ${describeTarget(plan)}.`;
  const verb = step.change === 'joins' ? 'adds' : 'removes';
  return `This step ${verb} ${describeInstance(step)}, as ${step.position} from ${describeLayouts(plan)}.`;
}

export function summarizeResult(report: RegionChangeReport): string {
  const { cluster, abandoned, timing, warnings } = report;
  if (abandoned) return `The migration of cluster ${cluster} is abandoned. The members stay where they are.`;
  return [
    `Cluster ${cluster} has ${describeTarget(report)}.`,
    ...describeConsequences(report),
    ...(timing ? [describeTiming(timing)] : []),
    ...describeWarnings(warnings),
  ].join(' ');
}
