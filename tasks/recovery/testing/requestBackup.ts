/** The tasks of TestRestore that make a backup due: after a failed test, and for an operator. */

import { isDormant } from '#model/record/dormant.ts';
import { Fault } from '#model/reports/faults.ts';
import { environment } from '../../aws/environment.ts';
import { putBackupRequest, putRestoreTest, readItem } from '../../aws/record.ts';
import { toFailure } from '../../executions/decide/explainError.ts';
import type { Handler } from '../../operations.ts';
import type { Caught } from '../../sharedTasks.ts';
import { restoreTestInput } from '../decide/restoreTestRequest.ts';

/** Characters of the cause in the record. This keeps the status short, and the execution has the whole cause. */
const longestCause = 500;

export function shortenCause(failure: Caught): string {
  return toFailure(failure).text.slice(0, longestCause);
}

/**
 * Records a failed test until one succeeds, and requests a backup. That does not depend on the objects that the test
 * has read.
 */
export const recordFailedTest: Handler<'recordFailedTest'> = async ({ failure }) => {
  const at = new Date().toISOString();
  const before = await readItem('restore-test');
  const failed = { at, cause: shortenCause(failure) };
  await putRestoreTest({ ...before, cluster: environment('CLUSTER'), item: 'restore-test', failure: failed });
  await putBackupRequest(at);
  return { at };
};

/** Agents read the request every 10 s. The rest allows for an election, or a restart of the agent. */
const beginsWithinMs = 120_000;

/** @throws Fault `InvalidInput`; `PreflightFailed` if the cluster has no members */
export const requestBackup: Handler<'requestBackup'> = async ({ request }) => {
  if (!restoreTestInput.read(request).backup) return { isAwaited: false };
  if (isDormant(await readItem('dormant')))
    throw new Fault('PreflightFailed', 'the cluster has no members that can make a backup. Its data is in the bucket');
  const requestedAt = new Date().toISOString();
  await putBackupRequest(requestedAt);
  return { isAwaited: true, requestedAt, untilMs: Date.now() + beginsWithinMs };
};

/** @throws Fault `BackupFailed` if no member is making the backup */
export const checkBackup: Handler<'checkBackup'> = async ({ backup: { requestedAt = '', untilMs = 0 } }) => {
  const { last, busyUntilMs = 0 } = (await readItem('backup')) ?? {};
  if (last !== undefined && last.at >= requestedAt) return { isAwaited: false, requestedAt, key: last.key };
  const nowMs = Date.now();
  if (nowMs < busyUntilMs) return { isAwaited: true, requestedAt, untilMs: nowMs + beginsWithinMs };
  if (nowMs <= untilMs) return { isAwaited: true, requestedAt, untilMs };
  throw new Fault(
    'BackupFailed',
    `no member has made the backup that was requested at ${requestedAt}. The request stays pending`,
  );
};
