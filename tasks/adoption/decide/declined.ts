/** Finds the part of a request that an execution of AdoptCluster has not carried out. Pure. */
import type { AdoptionRecord } from '#model/record/adoption.ts';
import type { AdoptionRequest } from '../tasks.ts';

const declinedConfirmation =
  'No old member was removed, because the members in "inUse" may still serve clients. Do not stop the old members: the quorum still needs them. Move these clients, and confirm again.';

const unrepeatedConfirmation =
  'No old member was removed, because "resume" does not repeat the confirmation of the halted execution. Do not stop the old members: the quorum still needs them. Confirm again.';

const stopThem =
  'Do not leave etcd running on the old hosts: it answers with old data, and can form an empty cluster. Stop it for good, or terminate them.';

/**
 * Returns sentences for the operator; null if all was done.
 * @param stillRunning why instances of the emptied old group may still run
 */
export function describeDeclinedPart(
  { phase, old, hadConfirmation }: Pick<AdoptionRecord, 'phase' | 'old' | 'hadConfirmation'>,
  { action, isConfirmed }: Pick<AdoptionRequest, 'action' | 'isConfirmed'>,
  stillRunning: string | null,
): string | null {
  if (isConfirmed && phase === 'serving') return declinedConfirmation;
  if (hadConfirmation && phase === 'serving') return unrepeatedConfirmation;
  if (action === 'finish' && old.group === undefined)
    return `No old instance was terminated, because the setting adopt names no stack or group. ${stopThem}`;
  return stillRunning && `The old members are removed, but their instances may still run: ${stillRunning}. ${stopThem}`;
}
