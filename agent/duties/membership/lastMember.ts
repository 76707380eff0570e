/** Keeps an instance that may have the only copy of the data until another member or the bucket has it. */

import type { ReasonCode } from '#model/reports/reasons.ts';
import { answersReads } from '#model/rules/health.ts';
import { areAllOthersGone, type LeaveStep, type StoreNotes } from '#model/rules/leaveStep.ts';
import { describeError, logIfProgrammingError } from '../../host/errors.ts';
import { getGroupName, terminationHook } from '../../protocol.ts';
import type { AgentContext, LeavingContext } from '../runtime/context.ts';
import { mayHoldMember } from '../runtime/disk.ts';

export type StepOutcome = Pick<LeaveStep, 'action' | 'reason'> & { readonly code?: ReasonCode };

/** An instance that was stopped can start with only seconds of its hook left. */
const lateRenewalMs = 5_000;
const renewHookEveryMs = 60_000;
/** Pause between two attempts to store the last copy. Each attempt stops etcd. */
const storeAgainMs = 15_000;

/**
 * Renews the lifecycle hook while this member cannot leave. An expired hook shows that an instance has no working agent.
 * @param isLate whether the termination began before this agent started
 */
export function holdInstance(context: AgentContext, isLate = false): { end(): void } {
  const { disk, instances, identity, log, clock } = context;
  let isOver = false;
  void (async () => {
    for (let pauseMs = isLate ? lateRenewalMs : renewHookEveryMs; ; pauseMs = renewHookEveryMs) {
      await clock.sleep(pauseMs);
      if (isOver) return;
      if (!mayHoldMember(disk)) continue;
      try {
        await instances.renewLifecycleAction(getGroupName(identity.cluster), terminationHook, identity.instanceId);
      } catch (error) {
        log('lifecycle action not renewed', { error: describeError(error) }, 'warn');
      }
    }
  })();
  return {
    end() {
      isOver = true;
    },
  };
}

/** Stores the data of this member for the next start of the cluster. */
export function storeData(
  context: LeavingContext,
  step: Extract<LeaveStep, { action: 'store' }>,
): Promise<StepOutcome> {
  const { action, as, reason, ...notes } = step;
  if (as === 'survivor') return storeSurvivor(context, notes);
  // The stored data decides, whatever the capacity is: a quorum of kept instances must not continue beside it.
  return storeLastMember(context, async () => as === 'kept' || isUnwanted(context), notes);
}

/** Stores the data of a member without a quorum whose peers are all terminated. */
async function storeSurvivor(context: LeavingContext, storeNotes: StoreNotes): Promise<StepOutcome> {
  const { notes, observe, others: findOthers } = context;
  const listed = (await observe()).status.members ?? notes.voters() ?? [];
  return storeLastMember(context, async () => areAllOthersGone(await findOthers(listed, 'fresh')), storeNotes);
}

/**
 * Stores the data of the last member. The instance stays until that has succeeded.
 * @param isLast called again while this member's etcd is stopped
 */
async function storeLastMember(
  context: LeavingContext,
  isLast: () => Promise<boolean>,
  notes: StoreNotes,
): Promise<StepOutcome> {
  const { dormancy, observe, reports, identity, enter, clock } = context;
  enter('leaving', 'no other member is left: uploading the data to the bucket');
  try {
    // Without a quorum, clients can have seen writes that this member lacks.
    const outcome = await dormancy.store(isLast, answersReads((await observe()).status), notes);
    if (outcome === 'wanted')
      return {
        action: 'wait',
        reason: 'the desired capacity is no longer 0: this member serves until others have joined',
      };
    const { instanceId } = identity;
    if (outcome === 'behind') return await leaveCopy(context, `the archive has newer writes than ${instanceId}`);
    if (outcome === 'differs') return await leaveCopy(context, `${instanceId} has other data than the majority had`);
    reports.set('dormancy', []);
    return { action: 'go', reason: 'the final backup of the cluster is uploaded for its next start' };
  } catch (error) {
    const why = describeError(error);
    const text = `${identity.instanceId} is the last member with the data, and has not uploaded the final backup: ${why}`;
    reports.set('dormancy', [{ text, heading: 'last-copy-not-stored', member: identity.instanceId }]);
    await clock.sleep(storeAgainMs);
    return { action: 'wait', reason: text };
  }
}

/** The operator decides how the cluster continues. */
async function leaveCopy({ identity, record, storeCopy }: AgentContext, cause: string): Promise<StepOutcome> {
  const key = await storeCopy();
  const reason = `${cause}. Its data is in ${key}. Only a recovery starts the cluster again`;
  await record
    .audit({ event: 'membership', what: `${identity.instanceId} was the last member, and left`, why: reason })
    .catch(logIfProgrammingError);
  return { action: 'go', reason };
}

/**
 * Runs while this member's etcd is stopped.
 * @throws Error if it is unknown
 */
async function isUnwanted({ readClusterView }: AgentContext): Promise<boolean> {
  const view = await readClusterView('fresh');
  if (view.state === null && view.unwanted === undefined) throw new Error(view.reason);
  return view.state === null && view.unwanted === true;
}
