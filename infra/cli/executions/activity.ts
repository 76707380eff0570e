/** Reads what an execution is doing now, from the end of its history. */

import { type HistoryEvent, paginateGetExecutionHistory, type SFNClient } from '@aws-sdk/client-sfn';
import type { BakeTime } from '#model/record/alarmGate.ts';
import { nameAlarms } from '../../../tasks/cluster/decide/alarmStates.ts';
import { isBakeState, isPauseState } from '../../../workflows/states/stateNames.ts';
import type { Activity } from '../status/facts.ts';
import { pauseSeconds, stepOf } from '../upgrade/steps.ts';
import { startedExecution } from './nested.ts';

/** A state has up to five events for each attempt. */
const pageSize = 20;

export const describeBakeTime = ({ alarms }: BakeTime): string =>
  `the bake time, in which it watches ${nameAlarms(alarms)}`;

/**
 * Returns the running state of the innermost execution; null if it has entered none yet.
 * @param bake as in the lock
 */
export async function readActivity(
  states: SFNClient,
  executionArn: string,
  bake: BakeTime | undefined,
): Promise<Activity | null> {
  const events = await readLastState(states, executionArn);
  const nested = events[0] === undefined ? null : startedExecution(events[0]);
  if (nested !== null) return readActivity(states, nested, bake);
  const entered = events.find(isEntry);
  const step = entered && stepOf(entered);
  if (!step) return null;
  const endsAt = new Date(step.atMs + 1_000 * pauseSeconds(step)).toISOString();
  return {
    state: entered.stateEnteredEventDetails?.name ?? step.state,
    since: new Date(step.atMs).toISOString(),
    ...(isPauseState(step.state) && { timer: { text: 'the pause between two members', endsAt } }),
    ...(bake && isBakeState(step.state) && { timer: { text: describeBakeTime(bake), endsAt: bake.endsAt } }),
  };
}

const isEntry = ({ stateEnteredEventDetails }: HistoryEvent): boolean => stateEnteredEventDetails !== undefined;

/** Returns the newest events first, at least up to the entry of a state. */
async function readLastState(client: SFNClient, executionArn: string): Promise<readonly HistoryEvent[]> {
  const found: HistoryEvent[] = [];
  const input = { executionArn, reverseOrder: true, maxResults: pageSize };
  for await (const { events = [] } of paginateGetExecutionHistory({ client }, input)) {
    found.push(...events);
    if (events.some(isEntry)) break;
  }
  return found;
}
