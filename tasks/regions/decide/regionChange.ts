/** Plans a region change from the current members and the request. Pure. */

import type { RegionChangeRecord } from '#model/record/record.ts';
import { type GroupState, stayingInstances } from '../../shared/decide/group.ts';
import type { CheckedRegionChange, RegionChangePlan, RegionMembers } from '../tasks.ts';
import {
  applyMove,
  countToleratedFailures,
  describeLosses,
  listMoves,
  type Move,
  whyLayoutIsRefused,
} from './regionLayout.ts';

export interface RegionChangeFacts {
  readonly cluster: string;
  /** Groups of all regions, the home region first. */
  readonly groups: readonly GroupState[];
  readonly record: RegionChangeRecord | null;
}

export type PlannedRegionChange =
  | { readonly verdict: 'planned'; readonly plan: RegionChangePlan }
  | { readonly verdict: 'refused'; readonly reasons: readonly string[] };

/** Plans a change. To abandon one, see planAbandonment. */
export function planRegionChange(facts: RegionChangeFacts, request: CheckedRegionChange): PlannedRegionChange {
  const { cluster, groups, record } = facts;
  const { action } = request;
  const [home, ...others] = groups;
  if (home === undefined) return refused('the cluster has no region');
  const wanted = chooseTarget(request, record);
  if (typeof wanted === 'string') return refused(wanted);
  const other = others.find((group) => group.region === wanted.second);
  if (other === undefined) return refused(notDeployed(wanted.second, groups));
  const from = countMembers(home, other);
  return { verdict: 'planned', plan: completePlan({ cluster, action, home: home.region, ...wanted, from }) };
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
  left: Pick<RegionChangeFacts, 'groups'> | null,
): RegionChangePlan | null {
  const common = { cluster, action: 'abandon', enables: false, steps: [abandoned], losses: [] } as const;
  if (record !== null && record.endedAt === undefined) {
    const { home, second, from, to, maxRoundTripMs } = record;
    return { ...common, home, second, from, to, maxRoundTripMs };
  }
  const [home, other] = left?.groups ?? [];
  if (home === undefined || other === undefined) return null;
  const current = countMembers(home, other);
  return { ...common, home: home.region, second: other.region, from: current, to: current, maxRoundTripMs: 0 };
}

function countMembers(home: GroupState, other: GroupState): RegionMembers {
  return { home: stayingInstances(home).length, second: stayingInstances(other).length };
}

type Wanted = Pick<RegionChangeRecord, 'second' | 'to' | 'maxRoundTripMs'>;

/** Returns the target from the request or from the halted change, or a reason why there is none. */
function chooseTarget(request: CheckedRegionChange, record: RegionChangeRecord | null): Wanted | string {
  const { action, region, homeMembers, secondMembers, maxRoundTripMs } = request;
  if (action === 'add' || action === 'leave') {
    const to = { home: homeMembers, second: secondMembers };
    const against = whyLayoutIsRefused(to);
    return against === null ? { second: region, to, maxRoundTripMs } : `secondMembers ${against}`;
  }
  if (record === null || record.endedAt !== undefined)
    return `there is no halted region change to ${action === 'rollBack' ? 'roll back' : action}`;
  const { second, from, to } = record;
  return { second, to: action === 'rollBack' ? from : to, maxRoundTripMs: record.maxRoundTripMs };
}

function refused(...reasons: string[]): PlannedRegionChange {
  return { verdict: 'refused', reasons };
}

function notDeployed(region: string, groups: readonly GroupState[]): string {
  const known = groups.map((group) => group.region).join(', ');
  return `${region} is not a second region of this cluster, whose regions are ${known}: set etcd-appliance.regions and deploy the stacks first`;
}

type Planned = Omit<RegionChangePlan, 'steps' | 'losses' | 'enables'>;

function completePlan(change: Planned): RegionChangePlan {
  const { home, second, from, to } = change;
  const enables = to.second > 0;
  const steps = [...describePreparation(change, enables), ...describeMoves(change)];
  const end = to.second === 0 && from.second > 0 ? [backToOne] : [];
  return { ...change, enables, steps: [...steps, ...end], losses: describeLosses(to, home, second) };
}

const abandoned = 'The members stay where they are, and the lock is released.';
const backToOne =
  "Restart the members one by one with etcd's default heartbeat interval and election timeout, because all are in one region again. Members with etcd before 3.5 keep the current values.";

/** Stated because another product replaced all instances twice for this. */
const converted =
  'No instance has to be replaced first: running agents read the regions from the cluster record, and the peer URLs already contain private addresses.';

function describePreparation({ second, from }: Planned, enables: boolean): readonly string[] {
  if (!enables) return [];
  return [
    converted,
    ...(from.second > 0 ? [] : [`Enable ${second}: launch an instance there. It does not join yet.`]),
    'Measure the round trips between the regions, from both sides.',
    'Restart members one by one if their heartbeat interval and election timeout do not match. No instance is replaced.',
  ];
}

function describeMoves({ home, second, from, to }: Planned): readonly string[] {
  let current: RegionMembers = from;
  return listMoves(from, to).map((move: Move) => {
    current = applyMove(current, move);
    const region = move.where === 'home' ? home : second;
    const left = `${current.home + current.second} members, ${countToleratedFailures(current)} of which may fail.`;
    return move.what === 'add'
      ? `Add a member in ${region}: ${left}`
      : `Remove a member in ${region} and terminate its instance: ${left}`;
  });
}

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
  const resumes = before !== null && before.endedAt === undefined;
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
    beganAt: resumes ? before.beganAt : now,
  };
}

/** Returns the steps after which the deployed settings match the cluster. */
export function listNextSteps({
  home,
  second,
  to,
}: Pick<RegionChangeRecord, 'home' | 'second' | 'to'>): readonly string[] {
  if (to.second === 0)
    return [
      `delete the stack of ${second} and the peering stack, while the settings still contain both regions: disable termination protection, then run npx cdk destroy (docs/deleting.md#delete-one-of-two-regions)`,
      `then remove etcd-appliance.regions from the settings, set etcd-appliance.members to ${to.home}, move other fields of the home region such as vpcId beside it, and deploy`,
    ];
  const regions = JSON.stringify([
    { region: home, members: to.home },
    { region: second, members: to.second },
  ]);
  return [
    `set etcd-appliance.regions to ${regions}, so that the next deployment matches the cluster. Keep the other fields of each region, such as vpcId`,
  ];
}
