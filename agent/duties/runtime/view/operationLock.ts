/** Reads the operation lock for duties that pause under it. */
import { getPauseReason, type InterveningDuty, type PausingDuty } from '#model/rules/lockRules.ts';
import type { ClusterRecord } from '../../../clients/aws/record.ts';
import { describeError } from '../../../host/errors.ts';
import type { AgentBasics } from '../basics.ts';

/**
 * Returns why a duty pauses; null if it runs. A lock that cannot be read counts as held.
 * @param nowMs as `getPauseReason`
 */
export function readPauseReason(
  duty: Exclude<PausingDuty, InterveningDuty>,
  record: Pick<ClusterRecord, 'read'>,
  nowMs?: number,
): Promise<string | null> {
  return readLockReason(duty, record, nowMs);
}

/** As `readPauseReason`, for the duties that the operator's pause stops too. */
export async function readInterventionPauseReason(
  duty: InterveningDuty,
  { record, interventions, clock }: Pick<AgentBasics, 'record' | 'interventions' | 'clock'>,
): Promise<string | null> {
  return (await readLockReason(duty, record, clock.awsMs())) ?? interventions.readObstacle(duty);
}

async function readLockReason(
  duty: PausingDuty,
  record: Pick<ClusterRecord, 'read'>,
  nowMs?: number,
): Promise<string | null> {
  try {
    return getPauseReason(duty, await record.read('lock'), nowMs);
  } catch (error) {
    return `the lock cannot be read: ${describeError(error)}`;
  }
}
