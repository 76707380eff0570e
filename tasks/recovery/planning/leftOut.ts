/** Finds out which writes the cluster does not have after a recovery. */
import type { LogPart, LogPartKey, Mark } from '#model/formats/archive.ts';
import type { RecoveringRecord, RestorePoint } from '#model/record/recoveryRecord.ts';
import { isOfClients } from '#storage/wal/entries.ts';
import { type LogRecord, parseEntryPlace } from '#storage/wal/records.ts';
import { healthKeys } from '../../../agent/clients/etcd/etcdClient.ts';
import { fallBackTo } from '../../../agent/host/errors.ts';
import { readDescription, readPart } from '../archive/archive.ts';
import type { ArchivedState } from '../decide/archivedState.ts';
import type { CheckedRecovery } from '../tasks.ts';

/**
 * Returns the earlier state that a recovery restores: for an undo the last recovery, otherwise the archived state of
 * the request. Null: it restores the newest state.
 */
export function findEarlierState(
  from: RecoveringRecord['from'],
  archived: ArchivedState | null,
  recovering: RecoveringRecord | null,
  to: RestorePoint | null,
): ArchivedState | RecoveringRecord | null {
  if (from !== null) return recovering;
  return to === null ? null : archived;
}

/**
 * Returns how many writes the archive has after an earlier state, accurate to a few seconds.
 * @param archivedWrites number of writes in the whole archive
 * @param state of the archive, or before the last recovery
 * @param to as requested
 * @returns null if no earlier state is restored
 */
export async function estimateLaterWrites(
  archivedWrites: number,
  state: ArchivedState | RecoveringRecord | null,
  to: RestorePoint | null,
): Promise<number | null> {
  if (state === null) return null;
  if ('writes' in state) return archivedWrites - (state.leftOut?.archived ?? state.writes);
  const last = state.parts.at(-1);
  if (last === undefined) return archivedWrites - (await readDescription(state.backup.key)).writes;
  const part = await readPart(last);
  const isRestored = ({ atMs, revision = 0 }: Mark) =>
    typeof to === 'string' ? atMs <= Date.parse(to) : revision <= (to?.revision ?? 0);
  const until = Math.max(part.marks.findLast(isRestored)?.index ?? last.first - 1, state.backup.upTo);
  return countWritesFromPart(part, archivedWrites, until);
}

/**
 * Returns how many writes the archive has after an entry; null if the state has no log.
 * @param archivedWrites number of writes in the whole archive
 */
export async function countWritesAfter(
  archivedWrites: number,
  { parts }: ArchivedState,
  until: number,
): Promise<number | null> {
  const key = parts.find(({ last }) => last >= until) ?? parts.at(-1);
  return key === undefined ? null : countWritesFromPart(await readPart(key), archivedWrites, until);
}

function countWritesFromPart({ entries, writes }: LogPart, archivedWrites: number, until: number): number {
  const isLeftOut = (entry: LogRecord) => parseEntryPlace(entry).index > until && isOfClients(entry, healthKeys);
  return archivedWrites - writes + entries.filter(isLeftOut).length;
}

/** Returns until when the restored state was the newest one. */
export function findNewestUntilMs(
  { to }: Pick<CheckedRecovery, 'to'>,
  archived: ArchivedState | null,
  undone: RecoveringRecord | null,
): number {
  if (undone?.endedAt !== undefined) return Date.parse(undone.endedAt);
  return to === null || archived === null ? Date.now() : archived.atMs;
}

/** Returns the rate of clients' writes in the last part of the log; null if it is unknown. */
export async function readWritesPerSecond(state: ArchivedState | null): Promise<number | null> {
  // A damaged part must not prevent a recovery.
  const read = (part: LogPartKey) => readPart(part).catch(fallBackTo(undefined));
  const [before, last] = await Promise.all((state?.parts.slice(-2) ?? []).map(read));
  const seconds = ((last?.marks.at(-1)?.atMs ?? 0) - (before?.marks.at(-1)?.atMs ?? 0)) / 1_000;
  return before === undefined || last === undefined ? null : (last.writes - before.writes) / Math.max(seconds, 1);
}
