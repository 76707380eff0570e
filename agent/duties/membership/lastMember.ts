/** Keeps an instance that may have the only copy of the data until another member or the bucket has it. */

import type { ReasonCode } from '#model/reports/reasons.ts';
import { hookTimeoutMs } from '#model/rules/deadHosts.ts';
import { answersReads } from '#model/rules/health.ts';
import { areAllOthersGone, type LeaveStep } from '#model/rules/leaveStep.ts';
import { describeError, logIfProgrammingError } from '../../host/errors.ts';
import { getGroupName, terminationHook } from '../../protocol.ts';
import type { AgentContext } from '../ground/context.ts';
import { mayHoldMember } from '../ground/disk.ts';

export type StepOutcome = Pick<LeaveStep, 'action' | 'reason'> & { readonly code?: ReasonCode };

/** An instance that was stopped can start with only seconds of its hook left. */
const lateRenewalMs = 5_000;
const renewHookEveryMs = 60_000;
/** With renewals (Auto Scaling guide, "Considerations and limitations for lifecycle hooks"). */
const longestHookMs = 100 * hookTimeoutMs;
/** For a usual drain, and the removal. */
const leavesWithinMs = 300_000;
/** Pause between two attempts to store the last copy. Each attempt stops etcd. */
const storeAgainMs = 15_000;

/**
 * Renews the lifecycle hook while this member cannot leave, since it may hold data that no other member has.
 * @param isLate whether the termination began before this agent started
 */
export function holdInstance(context: AgentContext, isLate = false): { end(): void; isHookEnding(): boolean } {
  const { disk, instances, identity, log, clock } = context;
  const beganAtMs = noteBeginning(context);
  let renewedAtMs = clock.awsMs();
  let isOver = false;
  void (async () => {
    for (let pauseMs = isLate ? lateRenewalMs : renewHookEveryMs; ; pauseMs = renewHookEveryMs) {
      await clock.sleep(pauseMs);
      if (isOver) return;
      if (!mayHoldMember(disk)) continue;
      try {
        await instances.renewLifecycleAction(getGroupName(identity.cluster), terminationHook, identity.instanceId);
        renewedAtMs = clock.awsMs();
      } catch (error) {
        log('lifecycle action not renewed', { error: describeError(error) }, 'warn');
      }
    }
  })();
  return {
    end() {
      isOver = true;
    },
    isHookEnding: () =>
      clock.awsMs() + leavesWithinMs >= Math.min(renewedAtMs + hookTimeoutMs, beganAtMs + longestHookMs),
  };
}

/** Returns when this agent or an earlier one began to leave, in epoch milliseconds. */
function noteBeginning({ notes, log, clock }: AgentContext): number {
  try {
    return notes.noteLeavingSince(clock.awsMs());
  } catch (error) {
    log('beginning of the termination not noted', { error: describeError(error) }, 'warn');
    return clock.awsMs();
  }
}

/** Stores the data of a member without a quorum whose peers are all terminated. A new instance starts with it. */
export async function storeSurvivor(context: AgentContext): Promise<StepOutcome> {
  const { notes, observe, others: findOthers } = context;
  const listed = (await observe()).status.members ?? notes.voters() ?? [];
  return storeLastMember(context, async () => areAllOthersGone(await findOthers(listed, 'fresh')));
}

/** Uploads a copy of the data, which another member stores for the next start. */
export async function leaveToBetterMember({ storeCopy, clock }: AgentContext, reason: string): Promise<StepOutcome> {
  const key = await storeCopy().catch(async (error: Error) => {
    await clock.sleep(storeAgainMs);
    throw error;
  });
  return { action: 'go', reason: `${reason}. A copy of the data here is in ${key}` };
}

/**
 * Stores the data of the last member. The instance stays until that has succeeded.
 * @param isLast called again while this member's etcd is stopped
 */
export async function storeLastMember(context: AgentContext, isLast = () => isUnwanted(context)): Promise<StepOutcome> {
  const { dormancy, observe, reports, identity, enter, clock } = context;
  enter('leaving', 'no other member is left: uploading the data to the bucket');
  try {
    // Without a quorum, clients can have seen writes that this member lacks.
    const outcome = await dormancy.store(isLast, answersReads((await observe()).status));
    if (outcome === 'wanted')
      return {
        action: 'wait',
        reason: 'the desired capacity is no longer 0: this member serves until others have joined',
      };
    if (outcome === 'behind') return await leaveCopy(context);
    reports.set('dormancy', []);
    return { action: 'go', reason: 'the data of the cluster is stored for its next start' };
  } catch (error) {
    const why = describeError(error);
    const text = `${identity.instanceId} holds the last copy of the data, which is not stored in the bucket: ${why}`;
    reports.set('dormancy', [{ text, heading: 'last-copy-not-stored' }]);
    await clock.sleep(storeAgainMs);
    return { action: 'wait', reason: text };
  }
}

/** The operator decides how the cluster continues. */
async function leaveCopy({ identity, record, storeCopy }: AgentContext): Promise<StepOutcome> {
  const key = await storeCopy();
  const reason = `the archive has newer writes than ${identity.instanceId}. Its data is in ${key}. Start RecoverCluster`;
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
