/** Reads the operation lock for duties that pause under it. */
import { getPauseReason, type PausingDuty } from '#model/rules/lockRules.ts';
import type { ClusterRecord } from '../../../clients/aws/record.ts';

/**
 * Returns why a duty pauses; null if it runs. A lock that cannot be read counts as held.
 * @param nowMs as `getPauseReason`
 */
export async function readPauseReason(
  duty: PausingDuty,
  record: Pick<ClusterRecord, 'readLock'>,
  nowMs?: number,
): Promise<string | null> {
  try {
    return getPauseReason(duty, await record.readLock(), nowMs);
  } catch (error) {
    return `the lock cannot be read: ${(error as Error).message}`;
  }
}
