/** Follows an execution and the nested executions that it starts, one at a time. */
import type { HistoryEvent, SFNClient } from '@aws-sdk/client-sfn';
import { type Ended, executionReader, historyOf } from './follow.ts';

/**
 * Waits until the execution has ended. Calls `see` with every event. Events of a nested execution come directly after
 * the event that started it, because the outer execution continues only after the nested one has ended.
 * @param see `nested`: whether the event belongs to a nested execution
 * @param changed as in `followExecution`
 */
export async function followNested(
  states: SFNClient,
  executionArn: string,
  see: (event: HistoryEvent, nested: boolean) => void,
  changed: () => Promise<void>,
): Promise<Ended> {
  const readUpdate = executionReader(states, executionArn);
  let inner: ReturnType<typeof executionReader> | null = null;
  const readNested = async (): Promise<void> => {
    for (const event of (await inner?.())?.events ?? []) see(event, true);
  };
  for (;;) {
    const { events, ...ended } = await readUpdate();
    for (const event of events) {
      await readNested();
      inner = null;
      see(event, false);
      const started = startedExecution(event);
      if (started !== null) inner = executionReader(states, started);
    }
    await readNested();
    if (ended.status !== 'RUNNING') return ended;
    await changed();
  }
}

/** Returns the ARN of the nested execution that a Task has started, or null for any other event. */
export function startedExecution({ taskSubmittedEventDetails: details }: HistoryEvent): string | null {
  if (details?.resourceType !== 'states' || !details.resource?.startsWith('startExecution.sync')) return null;
  const output: unknown = JSON.parse(details.output ?? 'null');
  if (typeof output !== 'object' || output === null || !('ExecutionArn' in output)) return null;
  return typeof output.ExecutionArn === 'string' ? output.ExecutionArn : null;
}

/** Returns the ARNs of the executions that one has started, the oldest first. */
export async function listNested(states: SFNClient, executionArn: string): Promise<readonly string[]> {
  const history = await historyOf(states, executionArn).catch((error: Error) => {
    if (error.name === 'ExecutionDoesNotExist') return [];
    throw error;
  });
  return history.flatMap((event) => startedExecution(event) ?? []);
}
