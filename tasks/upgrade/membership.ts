import { readRotation } from '../aws/record.ts';
import type { Handler } from '../operations.ts';
import { renewLease } from '../shared/lease.ts';
import { readOwnRecord } from '../shared/operationRecord.ts';
import { chooseJoinStart, planAdmission } from './decide/admission.ts';

/** Allows instances to join while the lock is held, and sets the release with which they start. */
export const allowJoiningAs: Handler<'allowJoiningAs'> = async (input) => {
  const { execution, token, hop } = input;
  const as = chooseJoinStart(hop);
  await renewLease(input, (lock) => ({ ...lock, allowsJoining: true, joinAs: as }));
  const [record, rotation] = await Promise.all([readOwnRecord('upgrade', token), readRotation()]);
  return { execution, token, upgradesLater: as.version !== hop.to, ...planAdmission(hop, record, rotation) };
};

/** Prevents instances from joining until the lock is released. */
export const stopJoining: Handler<'stopJoining'> = async (input) => {
  await renewLease(input, ({ allowsJoining: _, joinAs: __, ...closed }) => closed);
  return { closed: true };
};
