/** Reads the operation lock for duties that pause under it. */
import { type PausingDuty, pauseReason } from '#model/rules/lockRules.ts';
import type { ClusterRecord } from '../../clients/aws/record.ts';

/**
 * Returns why a duty pauses; null if it runs. A lock that cannot be read counts as held.
 * @param nowMs as `pauseReason`
 */
export async function readPauseReason(
  duty: PausingDuty,
  record: Pick<ClusterRecord, 'readLock'>,
  nowMs?: number,
): Promise<string | null> {
  try {
    return pauseReason(duty, await record.readLock(), nowMs);
  } catch (error) {
    return `the lock cannot be read: ${(error as Error).message}`;
  }
}
