/** Decides which of several backups continues, and which one counts as the last. Pure. */
import { type BackupRecord, isRequested, type LastBackup, type RunningBackup } from './backups.ts';

/** Without a renewal for this long, another member may begin. */
export const claimMs = 30_000;
export const renewClaimEveryMs = 5_000;

/** S3 can take "several minutes" to combine the parts (API reference: CompleteMultipartUpload). */
const longestPatienceMs = 600_000;
/** The rate of a very slow link: 100 kB a second. */
const slowBytesPerMs = 100;

export interface ClaimFacts {
  readonly record: BackupRecord | null;
  readonly own: RunningBackup;
  /** Epoch milliseconds by AWS's clock. */
  readonly nowMs: number;
}

function isOwnClaim({ record, own }: Omit<ClaimFacts, 'nowMs'>): boolean {
  return record?.running?.member === own.member && record.running.at === own.at;
}

function isClaimedByOther(facts: ClaimFacts): boolean {
  return (facts.record?.busyUntilMs ?? 0) > facts.nowMs && !isOwnClaim(facts);
}

/**
 * Returns what a running backup does about its claim. The more it has sent, the longer it may wait for S3. Of two backups
 * that make progress, the further one keeps the claim, so that they do not end each other in turns.
 * @param idleMs since the upload last took data
 */
export function decideClaimStep(facts: ClaimFacts, idleMs: number): 'renew' | 'letLapse' | 'giveWay' {
  const { record, own } = facts;
  const isBehind = own.bytes <= (record?.running?.bytes ?? 0);
  if (isClaimedByOther(facts) && isBehind) return 'giveWay';
  const patienceMs = Math.min(2 * renewClaimEveryMs + own.bytes / slowBytesPerMs, longestPatienceMs);
  return idleMs <= patienceMs ? 'renew' : 'letLapse';
}

/**
 * Returns the item after a backup has ended; null if it stays as it is. A complete backup counts without the claim too.
 * @param made absent if it is not complete
 */
export function planClaimEnd(
  facts: ClaimFacts,
  made?: LastBackup,
): Pick<BackupRecord, 'last' | 'busyUntilMs' | 'running'> | null {
  const { last, busyUntilMs = 0, running } = facts.record ?? {};
  // A time in the future is that of a clock that was wrong.
  const isNewest = made && (last === undefined || last.at <= made.at || Date.parse(last.at) > facts.nowMs);
  if (!isNewest) return isOwnClaim(facts) ? { ...(last && { last }), busyUntilMs: 0 } : null;
  if (!isClaimedByOther(facts)) return { last: made, busyUntilMs: 0 };
  return { last: made, busyUntilMs, ...(running && { running }) };
}

export interface UseFacts {
  /** ISO 8601: when the running backup began. */
  readonly at: string;
  /** Whether nothing waits for it. */
  readonly isRoutine: boolean;
  readonly hasArchiveEnded: boolean;
  /** Whether the last backup of this member gave way too. */
  readonly hasGivenWay: boolean;
  /** Whether the cluster still needs a backup. */
  readonly isNeeded: boolean;
  /** As in the item `backup-request`. */
  readonly requestedAt?: string | undefined;
}

/** Returns why a running backup can no longer serve; null if it continues. */
export function whyBackupIsUseless(facts: UseFacts): string | null {
  if (!facts.isNeeded) return 'another backup is complete';
  if (facts.isRoutine && isRequested(facts, facts.requestedAt)) return 'a newer backup is requested';
  // If one archive ends after the other, a backup without its log is better than none.
  return facts.hasArchiveEnded && !facts.hasGivenWay ? 'its archive has ended' : null;
}
