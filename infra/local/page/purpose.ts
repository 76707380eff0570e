/** Says what an execution does, as far as only its plan shows that: an upgrade can also be a downgrade or a rollback. Pure. */

import type { HistoryEvent } from '@aws-sdk/client-sfn';
import { parseVersion } from '#model/versions/versions.ts';
import { describeLayouts as describePlannedLayouts } from '../../../tasks/regions/decide/summaries.ts';
import type { RegionChangePlan } from '../../../tasks/regions/tasks.ts';
import { describeEnd, directionWords, findDirection, isIdle } from '../../../tasks/upgrade/decide/direction.ts';
import type { Hop, UpgradePlan } from '../../../tasks/upgrade/tasks.ts';
import { stateNames } from '../../../workflows/states/stateNames.ts';
import { stepOf } from '../../cli/upgrade/steps.ts';
import type { ExecutionView } from './views.ts';

type Purpose = Pick<ExecutionView, 'purpose' | 'goesBack'>;
const noPurpose: Purpose = { purpose: null };

/** Returns a title such as `Downgrade from 3.7.4 to 3.6.17`, or null for another execution. */
export function purposeOf(events: readonly HistoryEvent[]): Purpose {
  const plan = findPlan(events);
  if (plan !== undefined && isIdle(plan)) return { purpose: `Nothing to do: all members run ${plan.to}` };
  if (plan !== undefined) return plan.hops.length === 0 ? noPurpose : titleOf(plan, plan.hops[0]);
  const first = events.find((event) => event.stateEnteredEventDetails !== undefined);
  const hop = (first && stepOf(first)?.data.hop) as Partial<Hop> | null | undefined;
  return hop ? titleOf(hop, hop) : noPurpose;
}

/** Returns what to show for the state `Cluster upgraded`, such as `Cluster rolled back`; null without the plan of an upgrade. */
export function endOf(events: readonly HistoryEvent[]): { readonly result: string; readonly isIdle?: true } | null {
  const plan = findPlan(events);
  return plan === undefined ? null : { result: describeEnd(plan), ...(isIdle(plan) && { isIdle: true }) };
}

function findPlan(events: readonly HistoryEvent[]): UpgradePlan | undefined {
  const planned = events.find((event) => event.stateExitedEventDetails?.name === stateNames.planUpgrade);
  return (planned && stepOf(planned)?.data.plan) as UpgradePlan | undefined;
}

/** An input that an operator has typed can have any value as its `hop`. */
function titleOf({ from, to }: Partial<Pick<Hop, 'from' | 'to'>>, firstHop: Partial<Hop> | undefined): Purpose {
  if (typeof from !== 'string' || typeof to !== 'string' || !parseVersion(from) || !parseVersion(to)) return noPurpose;
  const direction = findDirection({ from, to, kind: firstHop?.kind });
  if (from === to && direction !== 'rollback') return noPurpose;
  const purpose = `${directionWords[direction].noun} from ${from} to ${to}`;
  return { purpose, ...(direction !== 'upgrade' && { goesBack: true }) };
}

/** Returns `3 + 0 to 2 + 1` for an execution of MultiregionMigration; null without a plan that moves members. */
export function describeLayouts(events: readonly HistoryEvent[]): string | null {
  const planned = events.find((event) => event.stateExitedEventDetails && stepOf(event)?.data.plan);
  const plan = (planned && stepOf(planned)?.data.plan) as RegionChangePlan | undefined;
  if (plan === undefined || plan.action === 'abandon') return null;
  return describePlannedLayouts(plan);
}
