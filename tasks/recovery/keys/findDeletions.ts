/** Replays a period of the log, and keeps each deleted key as it was right before its last deletion. */
import { sizeText } from '#model/data/volumeSpace.ts';
import type { ArchivedBackupKey } from '#model/formats/archive.ts';
import type { Damage } from '#model/record/recoveryRecord.ts';
import type { Change } from '#storage/apply/apply.ts';
import { overlap, type Range } from '#storage/apply/requests.ts';
import { functionMemoryBytes } from '../../aws/environment.ts';
import type { Bucket } from '../history/bucket.ts';
import { compareEveryMs, readChanges } from '../history/changes.ts';
import type { Note, Period } from '../history/log.ts';
import { getTimeLeftMs } from '../restoring/functionTime.ts';
import { FunctionTooSmall } from '../restoring/workspace.ts';

/** Keys, values and names have one character for each byte. */
export interface DeletionSearch {
  readonly bucket: Bucket;
  readonly backups: readonly ArchivedBackupKey[];
  readonly period: Period;
  readonly range: Range;
  /** Absent: all clients. */
  readonly client?: string | undefined;
  /** Selects the one request that made this revision. Absent: all requests. */
  readonly revision?: number | undefined;
  /** Also searches the log between the backup and the period. */
  readonly beginsWithBackup?: boolean;
}

export interface DeletedKey {
  readonly value: string;
  /** As in a `Change`. */
  readonly lease: string;
  /** It was deleted at some time between these two marks, which can lie outside the searched period. */
  readonly when: Period;
}

export interface Deletions {
  readonly keys: ReadonlyMap<string, DeletedKey>;
  /** How many requests can have deleted further keys: their outcome is unknown. */
  readonly attempted: number;
  /** How many requests of the v2 API can have deleted keys. The replay does not know their values. */
  readonly v2Requests: number;
  /** How many keys have ended with their lease. */
  readonly leaseEnds: number;
  readonly notes: readonly Note[];
  /** The backups that the replay could not read. */
  readonly unreadable: readonly Damage[];
}

/** V8 needs about this much for an entry of a map with two strings. */
const entryBytes = 200;

/**
 * The first replay keeps all values of the range. If they do not fit into the memory, it only finds the deleted keys,
 * and a second one keeps the values of these.
 * @throws FunctionTooSmall
 */
export async function findDeletions(search: DeletionSearch): Promise<Deletions> {
  // The replay and the parts of the log need memory too.
  const mostBytes = functionMemoryBytes() / 4;
  const { range } = search;
  const first = await replay(search, (key) => key >= range.key && key < range.end, mostBytes);
  if (first.hasValues || first.keys.size === 0) return first;
  const second = await replay(search, (key) => first.keys.has(key), mostBytes);
  if (second.hasValues) return { ...first, keys: second.keys };
  throw createSizeFailure(mostBytes);
}

function createSizeFailure(mostBytes: number): Error {
  return new FunctionTooSmall(
    `the deleted keys take more than ${sizeText(mostBytes)}: use a longer prefix or a shorter period, or raise recoveryMemoryMiB`,
  );
}

async function replay(
  { bucket, backups, period, range, client, revision, beginsWithBackup }: DeletionSearch,
  isWanted: (key: string) => boolean,
  mostBytes: number,
): Promise<Deletions & { readonly hasValues: boolean }> {
  const keys = new Map<string, DeletedKey>();
  const notes: Note[] = [];
  const unreadable: Damage[] = [];
  const counts = { attempted: 0, v2Requests: 0, leaseEnds: 0 };
  /** The keys of one stretch share it. The stretch itself would keep its entries in memory. */
  let when = period;
  /** The newest value of each wanted key; null once they have exceeded the limit. */
  let values: Map<string, string> | null = new Map();
  let heldBytes = 0;
  /** The first change in the searched revision, or after it. */
  let reached = null as { readonly isExact: boolean; readonly when: Period } | null;
  const measure = (key: string, value?: string) => (value === undefined ? 0 : entryBytes + key.length + value.length);

  function keepValue(key: string, value: Buffer): void {
    if (values === null || !isWanted(key)) return;
    const text = value.toString('latin1');
    heldBytes += measure(key, text) - measure(key, values.get(key));
    values.set(key, text);
    if (heldBytes > mostBytes) values = null;
  }

  function noteRevision(change: Change, stretch: Period): void {
    if (revision !== undefined && (change.revision ?? 0) >= revision)
      reached ??= { isExact: change.revision === revision, when: stretch };
  }

  function noteChange(change: Change, { fromMs, toMs }: Period): void {
    const { kind, outcome, key, write, isV2 } = change;
    noteRevision(change, { fromMs, toMs });
    if (kind !== 'delete' && kind !== 'lease-end') return;
    if (when.fromMs !== fromMs || when.toMs !== toMs) when = { fromMs, toMs };
    const isOfClient = client === undefined || change.client === client;
    const isInRange = write !== null && overlap(write, range);
    // The log does not name the clients of the v2 API.
    if (isV2 && isInRange) counts.v2Requests++;
    else if (outcome === 'attempted' && isOfClient && isInRange) counts.attempted++;
    if (outcome === 'applied' && isWanted(key))
      noteRemoval(change, isOfClient && (revision ?? change.revision) === change.revision);
  }

  function noteRemoval({ kind, key, lease }: Change, isSelected: boolean): void {
    const value = values?.get(key);
    values?.delete(key);
    if (isSelected && kind === 'lease-end') counts.leaseEnds++;
    const isUndone = isSelected && kind === 'delete';
    heldBytes -= measure(key, isUndone ? keys.get(key)?.value : value);
    if (isUndone) keys.set(key, { value: value ?? '', lease, when });
    if (keys.size * entryBytes > mostBytes) throw createSizeFailure(mostBytes);
  }

  async function requireTime(): Promise<void> {
    if (getTimeLeftMs() > 0) return;
    throw new FunctionTooSmall(
      'the Lambda function cannot read the whole WAL of the period in time: use shorter periods',
    );
  }

  await readChanges(
    { bucket },
    period,
    {
      value: keepValue,
      change: noteChange,
      ...(beginsWithBackup && { earlierChange: noteChange }),
      note: (note) => notes.push(note),
      skipped: ({ key }, { message }) => unreadable.push({ key, reason: message }),
      drained: requireTime,
      // Two further comparisons of the revisions show whether the replay was right.
      hasEnough: ({ fromMs }) => reached !== null && fromMs > reached.when.toMs + 2 * compareEveryMs,
    },
    backups,
  );
  const found = { keys, ...counts, notes, unreadable, hasValues: values !== null };
  if (!reached?.isExact) return found;
  // What the archive lacks of other requests does not matter.
  const { fromMs, toMs } = reached.when;
  const doubts = notes.filter((note) => note.kind === 'diverged' && note.fromMs <= toMs && note.toMs >= fromMs);
  return { ...found, attempted: 0, v2Requests: 0, notes: doubts };
}
