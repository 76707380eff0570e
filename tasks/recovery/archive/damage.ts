/** Repeats a restore without the objects of the archive that turn out to be damaged. */
import type { Damage } from '#model/record/recoveryRecord.ts';
import { Fault } from '#model/reports/faults.ts';
import { describeDamage } from '../decide/backupChoice.ts';

/** Reasons are stored in the record, and shown in one line. */
const longestReason = 400;

/** A backup or a part of the log is missing or damaged, or etcd rejects it. */
export class DamagedObject extends Error {
  override readonly name = 'DamagedObject';
  readonly damage: Damage;

  /** @param key of a part, or of a backup's description */
  constructor(key: string, cause: Error) {
    super(`${key}: ${cause.message}`, { cause });
    this.damage = { key, reason: cause.message.slice(0, longestReason) };
  }
}

/** Keeps the list far below the 256 KB of a state's output. */
const mostDamaged = 100;
/** A function has 15 minutes, and one that times out reports no cause. */
const beginsAttemptsForMs = 600_000;

/**
 * Runs `attempt` until it meets no further damaged object. It passes its argument on to `findState`, which then chooses
 * without these objects, or refuses.
 * @param known what earlier tasks or new members have found
 * @throws Fault `PreflightFailed` if too many objects are damaged to try them all
 */
export async function avoidDamage<Result>(
  attempt: (damaged: readonly Damage[]) => Promise<Result>,
  known: readonly Damage[] = [],
): Promise<Result> {
  const beganMs = performance.now();
  let damaged = known;
  for (;;) {
    try {
      return await attempt(damaged);
    } catch (error) {
      if (!(error instanceof DamagedObject) || damaged.some(({ key }) => key === error.damage.key)) throw error;
      damaged = [...damaged, error.damage];
    }
    if (damaged.length > mostDamaged || performance.now() - beganMs > beginsAttemptsForMs)
      throw new Fault(
        'PreflightFailed',
        `the Lambda function cannot try further objects of the archive: ${describeDamage(damaged)}. Delete these objects and start again, or choose an earlier time`,
      );
  }
}

/** Handles a rejection: returns null for a damaged object, and throws any other error again. */
export function ignoreDamage(error: Error): null {
  if (error instanceof DamagedObject) return null;
  throw error;
}

/** Returns the damage of a backup that a new member has rejected. */
export function describeRejectedBackup(key: string): Damage {
  return { key, reason: 'the new members could not load it, and their logs have the reason' };
}
