/** Tests the data of an undo before the members that serve are stopped. */
import type { StoredMemberData } from '#model/record/recoveryRecord.ts';
import { Fault } from '#model/reports/faults.ts';
import { chooseBestCopy } from './decide/recoveryPlan.ts';
import { type Contents, testStoredData } from './restored.ts';
import { FunctionTooSmall } from './workspace.ts';

/**
 * Restores the copies in the order in which the recovery tries them, until one takes a write.
 * @returns why they were not tested if the function is too small, as a clause. The instances can be large enough
 * @throws Fault `PreflightFailed` if none does
 */
export async function testBestCopy(copies: readonly StoredMemberData[]): Promise<Contents | string | null> {
  const failures: string[] = [];
  let left = copies;
  for (
    let copy = chooseBestCopy(null, left, null);
    copy?.etcdVersion != null;
    copy = chooseBestCopy(null, left, null)
  ) {
    const { member, key, sha256, etcdVersion, v2Api } = copy;
    try {
      return await testStoredData({ key, sha256, etcdVersion, v2Api });
    } catch (error) {
      if (isFunctionTooSmall(error as Error)) return (error as Error).message.slice(0, 300);
      failures.push(`${member}: ${(error as Error).message}`);
      left = left.filter((other) => other.member !== member);
    }
  }
  if (failures.length === 0) return null;
  throw new Fault(
    'PreflightFailed',
    `the replaced data cannot be restored, so nothing was changed: ${failures.join('; ')}`,
  );
}

/** A lack of storage, of memory or of time (agent/restore/runAlone.ts). */
function isFunctionTooSmall(error: Error): boolean {
  const signs = /ENOSPC|was ended by SIG|did not apply the restored log within/i;
  return error instanceof FunctionTooSmall || signs.test(error.message);
}
