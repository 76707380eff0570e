/** The operations of executions: start, describe, list, read the history, stop, redrive. */
import { randomUUID } from 'node:crypto';
import type * as sdk from '@aws-sdk/client-sfn';
import { AwsError, type Operation } from '../wire/service.ts';
import type { Engine } from './engine.ts';
import type { ExecutionRow } from './executionStore.ts';
import { historyEvent } from './history.ts';
import { machineOf } from './machineOperations.ts';
import { whyNotRedrivable } from './redrive.ts';
import { startExecution } from './starting.ts';

export function executionOperations(engine: Engine): Record<string, Operation> {
  const { store } = engine;

  function executionOf(arn = ''): ExecutionRow {
    if (!/^arn:aws[a-z-]*:states:[a-z0-9-]+:\d{12}:execution:[^:]+:[^:]+$/.test(arn)) {
      throw new AwsError('InvalidArn', `Invalid Arn: '${arn}' is not the ARN of an execution`);
    }
    const row = store.get(arn);
    if (row === undefined) throw new AwsError('ExecutionDoesNotExist', `Execution Does Not Exist: '${arn}'`);
    return row;
  }

  function redrivesOf({ arn }: Pick<ExecutionRow, 'arn'>): Pick<sdk.ExecutionListItem, 'redriveCount' | 'redriveDate'> {
    const redrives = store.redrives(arn);
    const last = redrives.at(-1);
    return { redriveCount: redrives.length, ...(last && { redriveDate: new Date(last.at) }) };
  }

  return {
    StartExecution({ stateMachineArn, name = randomUUID(), input = '{}' }: sdk.StartExecutionInput) {
      const { arn } = machineOf(engine, stateMachineArn);
      const row = startExecution(engine, { stateMachineArn: arn, name, input });
      return { executionArn: row.arn, startDate: new Date(row.started) };
    },
    DescribeExecution({ executionArn }: sdk.DescribeExecutionInput) {
      const row = executionOf(executionArn);
      const { output, error, cause } = row;
      const redriveStatusReason = whyNotRedrivable(store, row);
      return {
        ...summary(row),
        ...redrivesOf(row),
        redriveStatus: redriveStatusReason === null ? 'REDRIVABLE' : 'NOT_REDRIVABLE',
        ...(redriveStatusReason !== null && { redriveStatusReason }),
        input: row.input,
        ...(output !== null && { output }),
        ...(error !== null && { error }),
        ...(cause !== null && { cause }),
      };
    },
    DescribeStateMachineForExecution({ executionArn }: sdk.DescribeStateMachineForExecutionInput) {
      const { machineArn, machineName, definition, roleArn, started } = executionOf(executionArn);
      return { stateMachineArn: machineArn, name: machineName, definition, roleArn, updateDate: new Date(started) };
    },
    ListExecutions({ stateMachineArn, statusFilter, ...request }: sdk.ListExecutionsInput) {
      const { arn } = machineOf(engine, stateMachineArn);
      const { limit, after = 0 } = pageOf(request);
      const rows = store.list(arn, statusFilter, limit + 1, after);
      const more = rows.length > limit && { nextToken: tokenFor(after + limit) };
      return { executions: rows.slice(0, limit).map((row) => ({ ...summary(row), ...redrivesOf(row) })), ...more };
    },
    /**
     * Pages start after an event id rather than at an offset, because the history grows at the end where reversed pages
     * begin.
     */
    GetExecutionHistory(input: sdk.GetExecutionHistoryInput) {
      const { arn } = executionOf(input.executionArn);
      const { limit, after } = pageOf(input);
      const found = store.events(arn, input.reverseOrder ?? false, limit + 1, after);
      const last = found.length > limit ? found[limit - 1] : undefined;
      const events = found.slice(0, limit).map(historyEvent);
      // Stored events have no region.
      for (const { taskScheduledEventDetails: details } of events) if (details) details.region = arn.split(':')[3];
      return { events, ...(last && { nextToken: tokenFor(last.id) }) };
    },
    RedriveExecution({ executionArn, clientToken }: sdk.RedriveExecutionInput) {
      const row = executionOf(executionArn);
      const repeated = store.redrives(row.arn).find((earlier) => earlier.clientToken === clientToken);
      if (repeated !== undefined) return { redriveDate: new Date(repeated.at) };
      const reason = whyNotRedrivable(store, row);
      if (reason !== null) throw new AwsError('ExecutionNotRedrivable', reason);
      engine.redrive(row, clientToken ?? null);
      return { redriveDate: redrivesOf(row).redriveDate };
    },
    StopExecution({ executionArn, error, cause }: sdk.StopExecutionInput) {
      const { arn } = executionOf(executionArn);
      engine.abort(arn, error, cause);
      return { stopDate: new Date(executionOf(arn).stopped ?? 0) };
    },
  };
}

const summary = (row: Pick<ExecutionRow, 'arn' | 'machineArn' | 'name' | 'status' | 'started' | 'stopped'>) => ({
  executionArn: row.arn,
  stateMachineArn: row.machineArn,
  name: row.name,
  status: row.status,
  startDate: new Date(row.started),
  ...(row.stopped !== null && { stopDate: new Date(row.stopped) }),
});

interface PageRequest {
  readonly maxResults?: number | undefined;
  readonly nextToken?: string | undefined;
}

const tokenFor = (position: number): string => Buffer.from(String(position)).toString('base64');

/**
 * Returns the length of a page (100 if `maxResults` is 0 or absent), and the position after which it starts; undefined
 * for the first page. Throws AwsError InvalidToken, ValidationException.
 */
function pageOf({ maxResults = 0, nextToken }: PageRequest): { limit: number; after?: number } {
  if (maxResults < 0 || maxResults > 1_000)
    throw new AwsError('ValidationException', `maxResults is ${maxResults}; allowed: 0 to 1000`);
  const limit = maxResults || 100;
  if (nextToken === undefined) return { limit };
  const after = Number(Buffer.from(nextToken, 'base64').toString());
  if (after > 0) return { limit, after };
  throw new AwsError('InvalidToken', `Invalid Token: '${nextToken}'`);
}
