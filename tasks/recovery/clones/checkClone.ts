/** Waits for the first member of a clone, which can find that the chosen backup is damaged. */
import { isDormant } from '#model/record/dormant.ts';
import { stepTimeoutMs } from '#model/rules/deadlines.ts';
import { isRejectedClone } from '#model/rules/recovery.ts';
import { memberHealthyTimeoutMs } from '../../aws/environment.ts';
import { readItem } from '../../aws/record.ts';
import type { Handler } from '../../operations.ts';

/** Stops waiting when a member's time is over. The wait for its health then reports the agent's reason. */
export const handler: Handler<'checkClone'> = async () => {
  const [dormant, recovering] = await Promise.all([readItem('dormant'), readItem('recovering')]);
  if (!isDormant(dormant) || dormant.data.base === undefined) return { isLoading: false, isUnusable: false };
  if (isRejectedClone(dormant)) return { isLoading: false, isUnusable: true };
  const attempts = 1 + (dormant.notLoaded ?? 0);
  const deadlineMs =
    Date.parse(recovering?.endedAt ?? '') + attempts * stepTimeoutMs(memberHealthyTimeoutMs(), dormant.data.bytes);
  return { isLoading: Date.now() < deadlineMs, isUnusable: false };
};
