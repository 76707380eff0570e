/** What the commands of AdoptCluster share. */

import type { AdoptionRecord } from '#model/record/adoption.ts';
import { Fault } from '#model/reports/faults.ts';
import { ownProgram, toRun } from '#model/reports/wayOut.ts';
import type { Aws } from '../clients/aws/aws.ts';
import type { ClusterRecord } from '../clients/aws/record.ts';
import type { OldAccess } from '../duties/certificates/oldAccess.ts';
import type { DnsWithOldNames } from '../duties/runtime/services/dns.ts';
import type { Transport } from '../duties/runtime/services/transport.ts';
import type { ClusterState } from '../duties/runtime/view/clusterView.ts';
import { describeError } from '../host/errors.ts';
import { poll } from '../host/poll.ts';
import { abandonedReason, type CommandContext, requireLock } from './commandContext.ts';

export interface AdoptionParts {
  readonly aws: Aws;
  readonly dns: DnsWithOldNames;
  readonly record: ClusterRecord;
  readonly transport: Transport;
  readonly oldAccess: OldAccess;
}

export type AdoptionContext = Omit<CommandContext, keyof AdoptionParts> & AdoptionParts;

type Deadline = { readonly timeoutMs: number };

/** Returns the record, as long as the operation holds the lock. Throws Fault `StaleToken`. */
export function requireAdoption(context: AdoptionContext): Promise<AdoptionRecord> {
  return retry('the DynamoDB table was not read', { timeoutMs: 60_000 }, context, async () => {
    return (await context.record.read('adoption')) ?? 'it contains no adoption';
  });
}

/**
 * Repeats an attempt until it returns a result instead of a reason. Errors count as reasons.
 * @param failure the beginning of the fault's message
 * @throws Fault `AdoptionStalled` with the last reason, or `StaleToken`
 */
export function retry<Result extends object>(
  failure: string,
  { timeoutMs }: Deadline,
  context: AdoptionContext,
  attempt: () => Promise<Result | string>,
): Promise<Result> {
  return poll(
    { everyMs: 1_000, withinMs: timeoutMs, sinceMs: context.receivedAtMs },
    () =>
      requireLock(context)
        .then<Result | string>(() => (context.isAbandoned() ? abandonedReason : attempt()))
        .catch((error: Error) => (error.name === 'StaleToken' ? Promise.reject(error) : describeError(error))),
    (why) =>
      new Fault('AdoptionStalled', `${failure} within ${timeoutMs / 1_000} s: ${why}`, {
        ways: [toRun('see what the instances wait for', ownProgram, 'status')],
      }),
  );
}

/** Does the same as `retry`, with the state of the cluster for each attempt. */
export function retryWithState<Result extends object>(
  failure: string,
  deadline: Deadline,
  context: AdoptionContext,
  attempt: (state: ClusterState) => Promise<Result | string>,
): Promise<Result> {
  return retry(failure, deadline, context, async () => {
    const view = await context.readClusterView();
    return view.state === null ? view.reason : attempt(view.state);
  });
}
