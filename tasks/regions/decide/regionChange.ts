/** Plans a region change from the current members and the request. Pure. */

import { defaultTiming } from '#model/process/timing.ts';
import type { RegionChangeRecord } from '#model/record/record.ts';
import type { Wording } from '#model/reports/findings.ts';
import { toStart } from '#model/reports/wayOut.ts';
import type { GroupState } from '../../aws/group.ts';
import { toReports } from '../../cluster/decide/clusterFacts.ts';
import { stayingIds } from '../../cluster/decide/groupInstances.ts';
import { listCounts } from '../../cluster/decide/memberCounts.ts';
import { listedNames } from '../../cluster/decide/memberReports.ts';
import type { CheckedRegionChange, RegionChangePlan, RegionMembers } from '../tasks.ts';
import { buildLayout, describeLosses, selectUsed, whyLayoutIsRefused } from './regionLayout.ts';
import { findLayoutRefusal } from './regionRequest.ts';
import { listSteps, type StepFacts } from './regionSteps.ts';
import { describePlaces } from './summaries.ts';

export interface RegionChangeFacts extends StepFacts {
  /** ARN of the execution that plans. */
  readonly execution: string;
  readonly cluster: string;
  /** The deployed regions, the home region first. */
  readonly regions: readonly string[];
  readonly record: RegionChangeRecord | null;
  /** Whether a halted change still holds the lock. A recovery or `unlock` frees it, and leaves the record unfinished. */
  readonly holderEnded?: boolean;
  /** Present if the change gives up the region, which `groups` then lacks: the names of its members. */
  readonly givenUpMembers?: readonly string[];
}

export type RegionInstances = Pick<GroupState, 'region' | 'instances'>;

export type PlannedRegionChange =
  | { readonly verdict: 'planned'; readonly plan: RegionChangePlan }
  | { readonly verdict: 'refused'; readonly reasons: readonly Wording[] };

/** Plans a change. To abandon one, see planAbandonment. */
export function planRegionChange(facts: RegionChangeFacts, request: CheckedRegionChange): PlannedRegionChange {
  const { cluster, regions, groups, record, givenUpMembers } = facts;
  const { action } = request;
  const [home, ...others] = groups;
  if (home === undefined) return refused('the cluster has no region');
  const wanted = chooseTarget(request, record);
  if (typeof wanted === 'string') return refused(wanted);
  const other = others.find((group) => group.region === wanted.second);
  if (other === undefined && givenUpMembers === undefined)
    return refused(describeUnknownRegion(wanted.second, regions));
  const isHalted = isUnfinished(record) && record.second === wanted.second;
  if (isUnfinished(record) && !isHalted && facts.holderEnded) return refused(describeOtherChange(record));
  const layout = buildLayout({ home: home.region, ...wanted }, regions, groups);
  const refusal = findLayoutRefusal(request, listCounts(layout));
  if (refusal !== null)
    return refused(`the cluster would have ${describePlaces(layout)}, and ${refusal.field} ${refusal.message}`);
  // A recovery can have given up the remaining region, with which the halted change has counted.
  if (isHalted && layout.length < regions.length && whyLayoutIsRefused(listCounts(layout)) !== null)
    return refused({
      text: `another region was given up, so the halted change would end with ${describePlaces(layout)}, and writes would depend on ${wanted.second}`,
      ways: [toStart('abandon that change', 'MultiregionMigration', { action: 'abandon' })],
    });
  const enables = wanted.to.second > 0;
  const knownRoundTripMs = enables ? findKnownRoundTripMs(facts, request) : null;
  const from = countMembers(home, other, isHalted || givenUpMembers ? listedNames(toReports(facts.surveys)) : []);
  const change = {
    cluster,
    action,
    home: home.region,
    ...wanted,
    from,
    layout,
    ...(givenUpMembers && { givesUp: true as const, from: { ...from, second: givenUpMembers.length } }),
    ...(isHalted && { origin: record.from }),
    enables,
    ...(!enables && selectUsed(layout).length > 1 && { keepsTiming: true as const }),
    ...(knownRoundTripMs !== null && { knownRoundTripMs }),
    electionTimeoutMs: (facts.timing ?? defaultTiming).electionTimeoutMs,
  };
  const steps = listSteps(change, facts);
  const plan = {
    ...change,
    estimatedSeconds: steps.reduce((sum, { seconds }) => sum + seconds, 0),
    steps: steps.map(({ text }) => text),
    losses: describeLosses(layout, facts.settings?.copyRegion),
  };
  return { verdict: 'planned', plan };
}

/**
 * Returns the round trip that the same change has measured and accepted. Another measurement could differ by chance,
 * and all members would restart for it. A new request measures again.
 */
function findKnownRoundTripMs(
  { execution, record, timing }: RegionChangeFacts,
  { action }: CheckedRegionChange,
): number | null {
  if (record === null || timing === null) return null;
  const isSameChange = action === 'resume' || action === 'rollBack' || record.execution === execution;
  const { roundTripMs, writtenAt } = timing;
  const isAccepted = roundTripMs > 0 && roundTripMs <= record.maxRoundTripMs;
  return isSameChange && isAccepted && writtenAt >= record.beganAt ? roundTripMs : null;
}

/**
 * Plans to abandon a halted change. It needs no answer from members or regions, so that it works in every state of
 * them.
 * @param left groups, if an ended execution left the lock behind and the record has no unfinished change; otherwise
 * null
 */
export function planAbandonment(
  cluster: string,
  record: RegionChangeRecord | null,
  left: { readonly groups: readonly RegionInstances[] } | null,
): RegionChangePlan | null {
  const common = { cluster, action: 'abandon', enables: false, steps: [abandoned], losses: [] } as const;
  if (isUnfinished(record)) {
    const { home, second, from, to, maxRoundTripMs } = record;
    return { ...common, home, second, from, to, maxRoundTripMs };
  }
  const [home, other] = left?.groups ?? [];
  if (home === undefined || other === undefined) return null;
  const current = countMembers(home, other);
  return { ...common, home: home.region, second: other.region, from: current, to: current, maxRoundTripMs: 0 };
}

/** @param listed names in the member lists, to leave out instances that have not joined. Empty: all count */
function countMembers(
  home: RegionInstances,
  other: RegionInstances | undefined,
  listed: readonly string[] = [],
): RegionMembers {
  const count = (group: RegionInstances) =>
    stayingIds([group]).filter((id) => listed.length === 0 || listed.includes(id)).length;
  return { home: count(home), second: other ? count(other) : 0 };
}

/** Only such a change can be resumed or rolled back. */
export function isUnfinished(record: RegionChangeRecord | null): record is RegionChangeRecord {
  return record !== null && record.endedAt === undefined;
}

type Wanted = Pick<RegionChangeRecord, 'second' | 'to' | 'maxRoundTripMs'>;

/** Returns the target from the request or from the halted change, or a reason why there is none. */
function chooseTarget(request: CheckedRegionChange, record: RegionChangeRecord | null): Wanted | string {
  const { action, region, homeMembers, secondMembers, maxRoundTripMs } = request;
  if (action === 'add' || action === 'leave')
    return { second: region, to: { home: homeMembers, second: secondMembers }, maxRoundTripMs };
  if (!isUnfinished(record))
    return `there is no halted region change to ${action === 'rollBack' ? 'roll back' : action}`;
  const { second, from, to } = record;
  return { second, to: action === 'rollBack' ? from : to, maxRoundTripMs: record.maxRoundTripMs };
}

function refused(...reasons: Wording[]): PlannedRegionChange {
  return { verdict: 'refused', reasons };
}

export function describeUnknownRegion(region: string, regions: readonly string[]): string {
  const known = regions.join(', ');
  const second = regions.length < 2 ? '' : `name ${regions.slice(1).join(' or ')}, or `;
  return `${region} is not a second region of this cluster, whose regions are ${known}: ${second}set etcd-appliance.regions and deploy the stacks first`;
}

/** The record has room for one change, and its instances that have not joined would join without a measurement. */
function describeOtherChange({ second }: RegionChangeRecord): string {
  return `the change of ${second} has halted, and must end before another region changes: resume it, roll it back or abandon it`;
}

const abandoned = 'The members stay where they are, and the lock is released.';

export interface ChangeBegun {
  readonly execution: string;
  readonly token: number;
  /** ISO 8601 */
  readonly now: string;
}

/** Returns the record of a new, resumed or reversed change. A reversed one keeps the original numbers of members. */
export function buildBegunChange(
  before: RegionChangeRecord | null,
  plan: RegionChangePlan,
  { execution, token, now }: ChangeBegun,
): RegionChangeRecord {
  const { cluster, home, second, to, maxRoundTripMs } = plan;
  const resumes = isUnfinished(before) && before.second === second;
  const from: RegionMembers = resumes ? before.from : plan.from;
  return {
    cluster,
    item: 'regions',
    token,
    execution,
    home,
    second,
    from,
    maxRoundTripMs,
    to: plan.action === 'abandon' && resumes ? before.to : to,
    ...(plan.givesUp && { givesUp: plan.givesUp }),
    beganAt: resumes ? before.beganAt : now,
  };
}
