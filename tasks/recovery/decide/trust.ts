/**
 * Decides whether the newest state in the bucket is the newest one of the cluster, for RecoverCluster, RestoreKeys,
 * clones and TestRestore. The state of a time is only found if the log reaches that time (restorePlan.ts), and that of
 * a revision is verified by its restore. Pure.
 */
import { parseBackupKey, parsePartKey } from '#model/formats/archive.ts';
import type { Finding } from '#model/reports/findings.ts';
import { type ArchivedState, getLastArchivedIndex } from './archivedState.ts';
import { toRestoreEarlier } from './refusalWays.ts';

/** How far the cluster has archived its log, whatever is left of it in the bucket. */
export interface ArchiveEnd {
  readonly archive: string;
  /** Raft index of the last entry. */
  readonly index: number;
  /** Epoch milliseconds. */
  readonly atMs: number;
  /** Whether this archive is that of another cluster id than the state: a recovery has replaced the data since. */
  readonly isOfSuccessor: boolean;
}

/**
 * What shows whether a state is complete. It is read before the state: otherwise, a part that is stored in between
 * would count as missing.
 */
export interface Evidence {
  /** Null: the archive has no log. */
  readonly end: ArchiveEnd | null;
  /** How long writes have waited for their upload. Absent: that does not matter to the caller. */
  readonly behindMs?: number | 'unknown' | undefined;
  /** Key of an object without which the state ends earlier. */
  readonly damagedObject?: string | undefined;
  /** Whether the bucket is the replica in another region. */
  readonly isCopy?: boolean;
}

export interface Flaw {
  /** `replaced`: the state is complete, but a recovery has replaced it, and the new cluster has no backup yet. */
  readonly kind: 'incomplete' | 'replaced' | 'late';
  /** What is wrong, as the beginning of a message. */
  readonly problem: string;
  /** ISO 8601: the newest time that can be restored instead. */
  readonly reached: string;
  /** ISO 8601: until when writes are known to be missing. */
  readonly until: string;
  /** Set if no object is missing: the later writes wait for the first backup after a gap. */
  readonly hasBegunAgain?: true;
}

/** The newest state is always some seconds old. After this time, the alarm `ArchiveLate` starts. */
const lateMs = 60_000;
/** S3 copies objects to another region in any order, most of them within 15 minutes (S3 guide: Replication). */
const copiedWithinMs = 900_000;

const formatTime = (atMs: number) => new Date(atMs).toISOString();

/** Returns why the newest state may lack writes; null if it can be trusted. */
export function findFlaw(state: ArchivedState, evidence: Evidence, nowMs: number): Flaw | null {
  const { end, behindMs = 0, damagedObject, isCopy = false } = evidence;
  const reachedMs = Math.max(state.backup.atMs, state.parts.at(-1)?.atMs ?? 0);
  const buildFlaw = (kind: Flaw['kind'], problem: string, untilMs = end?.atMs ?? nowMs): Flaw => {
    // A backup can be complete after the next archive has begun. Nothing then shows when the missing writes end.
    return { kind, problem, reached: formatTime(reachedMs), until: formatTime(untilMs < reachedMs ? nowMs : untilMs) };
  };
  const damagedMs =
    damagedObject === undefined ? 0 : (parseBackupKey(damagedObject) ?? parsePartKey(damagedObject))?.atMs;
  const knownUntilMs = Math.max(end?.atMs ?? 0, damagedMs ?? 0);
  const isBeingCopied = isCopy && knownUntilMs - reachedMs <= copiedWithinMs;
  if (damagedObject !== undefined && !isBeingCopied)
    return buildFlaw('incomplete', `the object ${damagedObject} in the bucket is damaged`, knownUntilMs || nowMs);
  if (behindMs === 'unknown')
    return buildFlaw('late', 'no agent reports whether newer writes wait for the archive', nowMs);
  if (behindMs > lateMs)
    return buildFlaw('late', `the archive lacks the writes since ${formatTime(nowMs - behindMs)}`, nowMs);
  if (isBeingCopied) return null;
  const { archive } = state.backup;
  if (state.endsAtGap || (end?.archive === archive && end.index > getLastArchivedIndex(state)))
    return buildFlaw('incomplete', `the archived WAL lacks the entry ${getLastArchivedIndex(state) + 1}`);
  if (end === null || end.archive <= archive) return null;
  // The same cluster begins another archive only if etcd has deleted entries before they were archived.
  if (!end.isOfSuccessor) {
    const problem = `the archived WAL lacks the entry ${getLastArchivedIndex(state) + 1}, and continues only after a gap`;
    return { ...buildFlaw('incomplete', problem), hasBegunAgain: true };
  }
  return buildFlaw('replaced', 'the cluster was recovered, and has no backup of its new data yet');
}

const remedies: Readonly<Record<Flaw['kind'], string>> = {
  incomplete: 'Restore the object, or make a new backup (docs/runbook.md#archive-damaged)',
  replaced: 'Wait for the backup',
  late: 'Wait for the archive (docs/runbook.md#archive-late)',
};

/** Returns the refusal of a state with a flaw. */
export function describeFlaw({ kind, problem, reached, until, hasBegunAgain }: Flaw): Finding {
  const remedy = hasBegunAgain ? 'Wait for the next backup (docs/runbook.md#archive-has-gaps)' : remedies[kind];
  const text = `${problem}, so writes from ${reached} to ${until} may be missing. ${remedy}`;
  return { text, ways: [toRestoreEarlier(reached)] };
}
