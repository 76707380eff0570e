/** Says what an execution does, as far as only its plan shows that: an upgrade can also be a downgrade or a rollback. Pure. */

import type { HistoryEvent } from '@aws-sdk/client-sfn';
import { parseVersion } from '#model/versions/versions.ts';
import { describeLayouts as describePlannedLayouts } from '../../../tasks/regions/decide/summaries.ts';
import type { RegionChangePlan } from '../../../tasks/regions/tasks.ts';
import { describeEnd, directionWords, findDirection, isIdle } from '../../../tasks/upgrade/decide/direction.ts';
import type { Hop, UpgradePlan } from '../../../tasks/upgrade/tasks.ts';
import { stateNames } from '../../../workflows/states/stateNames.ts';
import { stepOf } from '../../cli/upgrade/steps.ts';

/** Returns a title such as `Downgrade from 3.7.4 to 3.6.17`, or null for another execution. */
export function purposeOf(events: readonly HistoryEvent[]): string | null {
  const plan = findPlan(events);
  if (plan !== undefined && isIdle(plan)) return `Nothing to do: all members run ${plan.to}`;
  if (plan !== undefined) return plan.hops.length === 0 ? null : titleOf(plan, plan.hops[0]);
  const first = events.find((event) => event.stateEnteredEventDetails !== undefined);
  const hop = (first && stepOf(first)?.data.hop) as Partial<Hop> | null | undefined;
  return hop ? titleOf(hop, hop) : null;
}

/** Returns what to show for the state `Cluster upgraded`, such as `Cluster rolled back`; null without the plan of an upgrade. */
export function endOf(events: readonly HistoryEvent[]): string | null {
  const plan = findPlan(events);
  return plan === undefined ? null : describeEnd(plan);
}

function findPlan(events: readonly HistoryEvent[]): UpgradePlan | undefined {
  const planned = events.find((event) => event.stateExitedEventDetails?.name === stateNames.planUpgrade);
  return (planned && stepOf(planned)?.data.plan) as UpgradePlan | undefined;
}

/** An input that an operator has typed can have any value as its `hop`. */
function titleOf({ from, to }: Partial<Pick<Hop, 'from' | 'to'>>, firstHop: Partial<Hop> | undefined): string | null {
  if (typeof from !== 'string' || typeof to !== 'string' || !parseVersion(from) || !parseVersion(to)) return null;
  const direction = findDirection({ from, to, kind: firstHop?.kind });
  return from === to && direction !== 'rollback' ? null : `${directionWords[direction].noun} from ${from} to ${to}`;
}

/** Returns `3 + 0 to 2 + 1` for an execution of MultiregionMigration; null without a plan that moves members. */
export function describeLayouts(events: readonly HistoryEvent[]): string | null {
  const planned = events.find((event) => event.stateExitedEventDetails && stepOf(event)?.data.plan);
  const plan = (planned && stepOf(planned)?.data.plan) as RegionChangePlan | undefined;
  if (plan === undefined || plan.action === 'abandon') return null;
  return describePlannedLayouts(plan);
}
