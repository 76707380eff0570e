import { setTimeout as sleep } from 'node:timers/promises';
import type { RegionChangeRecord } from '#model/record/record.ts';
import { describeError } from '../../agent/host/errors.ts';
import { withSummary } from '../executions/decide/withSummary.ts';
import { renewLease } from '../lock/lease.ts';
import { readOwnRecord } from '../lock/operationRecord.ts';
import type { Handler } from '../operations.ts';
import { summarizeResult } from './decide/summaries.ts';
import { findUnjoinedInstances } from './decide/unjoined.ts';
import { endRegionChange } from './finishRegionChange.ts';
import { readMembership, terminateUnjoined } from './terminateUnjoined.ts';

/** Part of the 85 s that the task has. An agent has 45 s to answer. */
const timeoutMs = 60_000;

/** Ends a halted change. Members stay where they are. This must work in every state of the members and regions. */
export const handler: Handler<'abandonRegionChange'> = async (input) => {
  const { execution, token } = input;
  await renewLease(input);
  const record = await readOwnRecord('regions', token);
  const next = await removeUnjoined(execution, record);
  const report = { ...(await endRegionChange(record, execution, 'abandoned')), abandoned: true, done: [], next };
  return withSummary(report, summarizeResult(report));
};

/**
 * Removes instances that were launched but have not joined. They would join once the lock is free, without measured
 * round trips.
 */
async function removeUnjoined(execution: string, record: RegionChangeRecord): Promise<readonly string[]> {
  const deadline = Date.now() + timeoutMs;
  const isLate = () => Date.now() > deadline;
  const late = sleep(timeoutMs, undefined, { ref: false }).then(() => {
    throw new Error(`no response within ${timeoutMs / 1000} s`);
  });
  const cleanUp = async () => {
    const { groups, listed } = await readMembership(execution, record);
    await terminateUnjoined(findUnjoinedInstances(groups, listed, record), isLate);
  };
  try {
    // An unreachable region must not prevent the operator from abandoning the change.
    await Promise.race([cleanUp(), late]);
    return [];
  } catch (error) {
    return [
      `check that the desired capacity of each region's Auto Scaling group equals its number of members, because this could not be verified: ${describeError(error)}`,
    ];
  }
}
