/** Follows an execution through the Step Functions API and reports its steps. */
import {
  DescribeExecutionCommand,
  type HistoryEvent,
  paginateGetExecutionHistory,
  type SFNClient,
} from '@aws-sdk/client-sfn';
import { findExplanation } from '../../../tasks/executions/decide/explainError.ts';
import type { Explanation } from '../../../tasks/sharedTasks.ts';
import { stateNames, withoutPosition } from '../../../workflows/states/stateNames.ts';

/** After a failure, it has the fields of its explanation, unless no state has explained it. */
export interface Ended extends Partial<Omit<Explanation, 'summary'>> {
  readonly status: string;
}

/** Status of an execution, and its new events. */
export interface ExecutionUpdate extends Ended {
  /** Events since the previous call, oldest first. */
  readonly events: readonly HistoryEvent[];
}

/** Returns a function that reads the status and the new events of an execution. */
export function executionReader(states: SFNClient, executionArn: string): () => Promise<ExecutionUpdate> {
  let lastEventId = 0;
  let lastInput: string | undefined;
  return async () => {
    // The status is read first. If it shows the end, the history already contains the last event.
    const { status = 'UNKNOWN', error, cause } = await states.send(new DescribeExecutionCommand({ executionArn }));
    const events = await eventsAfter(states, executionArn, lastEventId);
    lastEventId = events.at(-1)?.id ?? lastEventId;
    lastInput = findLastInput(events) ?? lastInput;
    const { text, code, member, ways, finding } = (status === 'FAILED' && findExplanation(lastInput, error)) || {};
    const present = Object.entries({ error, cause, text, code, member, ways, finding }).filter(([, value]) => value);
    return { status, ...Object.fromEntries(present), events };
  };
}

/**
 * Waits until the execution has ended. Calls `say` with a line for every state that it enters.
 * @param changed resolves when the execution may have changed, or after a pause
 */
export async function followExecution(
  states: SFNClient,
  executionArn: string,
  say: (line: string) => void,
  changed: () => Promise<void>,
): Promise<Ended> {
  const readUpdate = executionReader(states, executionArn);
  for (;;) {
    const { events, ...ended } = await readUpdate();
    for (const line of events.flatMap(lineOf)) say(line);
    if (ended.status !== 'RUNNING') return ended;
    await changed();
  }
}

/** Returns the input of the last state that these events enter. */
export function findLastInput(events: readonly HistoryEvent[]): string | undefined {
  return events.findLast((event) => event.stateEnteredEventDetails)?.stateEnteredEventDetails?.input;
}

/** Returns all events of the execution, oldest first. */
export function historyOf(states: SFNClient, executionArn: string): Promise<readonly HistoryEvent[]> {
  return eventsAfter(states, executionArn, 0);
}

/**
 * Returns events with a greater id than `lastEventId`, oldest first. It reads pages from the end, so that the cost depends on
 * the number of new events and not on the length of the history.
 */
async function eventsAfter(
  states: SFNClient,
  executionArn: string,
  lastEventId: number,
): Promise<readonly HistoryEvent[]> {
  const newestFirst: HistoryEvent[] = [];
  const input = { executionArn, reverseOrder: true, maxResults: pageSize };
  for await (const { events = [] } of paginateGetExecutionHistory({ client: states }, input)) {
    newestFirst.push(...events);
    if (events.some(({ id = 0 }) => id <= lastEventId + 1)) break;
  }
  return newestFirst.filter(({ id = 0 }) => id > lastEventId).reverse();
}

/** A step has three to five events, so one page is usually enough. */
const pageSize = 50;

/** Not reported, because loops enter these states repeatedly. */
const quiet = new Set(['WaitStateEntered', 'ChoiceStateEntered']);

/** Returns the line for a state that is entered, or none. */
export function lineOf(event: HistoryEvent): string[] {
  const name = withoutPosition(event.stateEnteredEventDetails?.name ?? '');
  if (name === '' || quiet.has(event.type ?? '')) return [];
  const input = event.stateEnteredEventDetails?.input;
  // The state also enables a third region.
  if (name === stateNames.enableRegion)
    return [`Enable the region ${JSON.parse(input ?? '{}').plan?.second ?? ''}`.trim()];
  const member = memberIn(input);
  return [member === null ? name : `${name}: ${member}`];
}

function memberIn(input: string | undefined): string | null {
  const parsed: unknown = JSON.parse(input ?? 'null');
  if (typeof parsed !== 'object' || parsed === null || !('member' in parsed)) return null;
  const member = parsed.member;
  if (typeof member === 'string') return member;
  return typeof member === 'object' && member !== null && 'name' in member ? String(member.name) : null;
}
