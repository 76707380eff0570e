/**
 * Makes one backup under the claim in the item `backup`, so that duties and operations do not upload the same data at
 * the same time. model/data/backupClaim.ts decides.
 */
import { claimMs, decideClaimStep, planClaimEnd, renewClaimEveryMs } from '#model/data/backupClaim.ts';
import type { BackupRecord, LastBackup, RunningBackup } from '#model/data/backups.ts';
import type { ClusterRecord } from '../../clients/aws/record.ts';
import { describeError, logIfProgrammingError } from '../../host/errors.ts';
import { repeatDuring } from '../../host/repeatDuring.ts';
import { backUpAndMark, type DoubtAccess } from './doubts.ts';
import type { Packing } from './makeBackup.ts';

export interface ClaimAccess extends DoubtAccess {
  readonly record: DoubtAccess['record'] & Pick<ClusterRecord, 'replaceBackup'>;
}

/** The backup has stopped, because another one serves better. That is no fault of its member. */
export class BackupGaveWay extends Error {
  override readonly name = 'BackupGaveWay';
}

export interface ClaimedBackupOptions extends Packing {
  readonly timeoutMs: number;
  /** Returns why the backup can no longer serve; null if it can. Absent: it never gives way. */
  readonly readWhyUseless?: () => Promise<string | null>;
}

export interface BackupClaim {
  /** Claims the backup, unless the item has changed since it was read. Returns whether it has. */
  take(recorded: BackupRecord | null): Promise<boolean>;
  /**
   * Makes the backup, and renews the claim meanwhile. A failure ends the claim.
   * @throws BackupGaveWay, but never once all data is read; as `makeArchivedBackup`
   */
  backUp(options: ClaimedBackupOptions): Promise<LastBackup>;
  /**
   * Records the backup, and ends the claim. Can be repeated.
   * @throws Error if the record does not answer
   */
  end(made: LastBackup): Promise<void>;
}

/** Only the renewals of one other member can get in between. */
const writeAttempts = 3;

export function createBackupClaim(access: ClaimAccess, isPaced = false): BackupClaim {
  const { identity, record, clock, log } = access;
  let own: RunningBackup = {
    member: identity.instanceId,
    at: new Date(clock.preciseMs()).toISOString(),
    bytes: 0,
    ...(isPaced && { isPaced }),
  };
  let progressAtMs = clock.monotonicMs();
  let whyGivingWay: string | null = null;

  const readFacts = async () => ({ record: await record.read('backup'), own, nowMs: clock.preciseMs() });

  function take(recorded: BackupRecord | null): Promise<boolean> {
    const last = recorded?.last && { last: recorded.last };
    return record.replaceBackup(recorded, { ...last, busyUntilMs: clock.preciseMs() + claimMs, running: own });
  }

  async function renew({ readWhyUseless }: ClaimedBackupOptions): Promise<void> {
    const facts = await readFacts();
    const step = decideClaimStep(facts, clock.monotonicMs() - progressAtMs);
    if (step === 'renew' && whyGivingWay === null) await take(facts.record);
    if (readWhyUseless === undefined) return;
    whyGivingWay = step === 'giveWay' ? 'another member is further with its backup' : await readWhyUseless();
  }

  async function* followProgress(blocks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const block of blocks) {
      if (whyGivingWay !== null) throw new BackupGaveWay(whyGivingWay);
      own = { ...own, bytes: own.bytes + block.length };
      progressAtMs = clock.monotonicMs();
      yield block;
    }
  }

  async function end(made?: LastBackup): Promise<void> {
    for (let attempt = 0; attempt < writeAttempts; attempt++) {
      const facts = await readFacts();
      const after = planClaimEnd(facts, made);
      if (after === null || (await record.replaceBackup(facts.record, after))) return;
    }
    throw new Error('the item `backup` was changed concurrently');
  }

  async function backUp(options: ClaimedBackupOptions): Promise<LastBackup> {
    const through: Packing['through'] = (blocks) => followProgress(options.through?.(blocks) ?? blocks);
    const logFailure = (error: Error) =>
      log('claim of the backup not renewed', { error: describeError(error) }, 'warn');
    try {
      const backup = backUpAndMark(access, options.timeoutMs, { ...options, through });
      return await repeatDuring(backup, renewClaimEveryMs, () => renew(options).catch(logFailure));
    } catch (error) {
      // The claim also lapses by itself.
      await end().catch(logIfProgrammingError);
      throw error;
    }
  }

  return { take, backUp, end };
}
