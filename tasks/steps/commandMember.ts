import type { FaultName } from '#model/reports/faults.ts';
import { readItem } from '../aws/record.ts';
import { watchMembers } from '../halts/continueAfterLoss.ts';
import { readInTime } from '../halts/readInTime.ts';
import { startUnderLock } from '../lock/lease.ts';

/** Together, they are shorter than the wait for the command itself. */
const usualDeliveryMs = 10_000;
const queryTimeoutMs = 20_000;

/**
 * As startUnderLock, for an upgrade, a rotation or a region change. Their states retry an unreachable member for
 * minutes, which would delay a recovery. So this asks the other members for their leader while the delivery is late.
 * @throws Fault as startUnderLock; `InstanceLost`, which no state retries, if the quorum is lost
 */
export const commandMember: typeof startUnderLock = async (task, instanceId, command) => {
  const started = startUnderLock(task, instanceId, command);
  const isUnreachable = started.then(
    () => false,
    (error: Error) => error.name === ('InstanceNotReachable' satisfies FaultName),
  );
  if ((await readInTime(isUnreachable, usualDeliveryMs)) === false) return started;
  try {
    const lock = await readInTime(readItem('lock'));
    if (lock) await watchMembers(task, lock, queryTimeoutMs);
  } catch (error) {
    // An agent that has the command finishes the state itself.
    if (await isUnreachable) throw error;
  }
  return started;
};
