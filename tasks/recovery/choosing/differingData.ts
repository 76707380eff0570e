/** The data of a member that was found to differ is the last choice of a recovery, and as doubtful as its backups. */
import { describeDifferingData } from '#model/data/memberData.ts';
import type { RecoveringRecord } from '#model/record/recoveryRecord.ts';
import { judgeDoubts } from '../decide/doubtfulData.ts';
import { findLastSoundTime } from './missingState.ts';

/**
 * Returns the warnings for a recovery that has only the data of these members; none if the list is empty.
 * @throws DoubtfulData unless the request accepts that
 */
export async function judgeDifferingData(
  members: readonly string[],
  { ignore, damaged }: Pick<RecoveringRecord, 'ignore' | 'damaged'>,
): Promise<readonly string[]> {
  if (members.length === 0) return [];
  const soundAt = await findLastSoundTime(Date.now(), { damaged });
  return judgeDoubts([{ kind: 'doubtful', text: describeDifferingData(members), soundAt }], ignore);
}
