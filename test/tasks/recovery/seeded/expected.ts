/** What a restore has to give, by the clients' view and the keys of the objects. It shares no rule with the tasks. */
import { type ArchivedBackupKey, type LogPartKey, parseBackupKey, parsePartKey } from '#model/formats/archive.ts';
import type { RestorePoint } from '#model/record/recoveryRecord.ts';
import type { SeenState } from './clients.ts';
import { parseDescription } from './damage.ts';
import type { History } from './history.ts';

export const listBackups = ({ objects }: History) => [...objects.keys()].flatMap((key) => parseBackupKey(key) ?? []);
export const listParts = ({ objects }: History) => [...objects.keys()].flatMap((key) => parsePartKey(key) ?? []);

/** Returns the states that are right. A time is exact within a second. */
export function listRightStates({ seen }: History, to: RestorePoint | null): readonly SeenState[] {
  if (to === null) return seen.slice(-1);
  if (typeof to !== 'string') return seen.filter(({ revision }) => revision === to.revision);
  const first = seen.findLastIndex(({ atMs }) => atMs < Date.parse(to) - 1_000);
  return seen.slice(Math.max(first, 0)).filter(({ atMs }) => atMs <= Date.parse(to) + 1_000);
}

/**
 * Returns whether the objects certainly have a state, so that it must not be refused.
 * @param lost key of the backup or the part that is damaged
 */
export function isInArchive(history: History, to: RestorePoint | null, lost?: string): boolean {
  const backups = listBackups(history).filter((backup) => isBefore(history, backup, to));
  const archive = backups.at(-1)?.archive;
  const parts = listParts(history).filter((part) => part.archive === archive);
  const needed = findNeededEntry(history, to, parts, archive === history.record.id);
  return backups.some((backup) => {
    if (backup.archive !== archive || backup.key === lost) return false;
    for (let index = backup.from + 1; index <= needed; index++)
      if (!parts.some(({ key, first, last }) => key !== lost && first <= index && index <= last)) return false;
    return true;
  });
}

/** Returns whether only its description shows that a backup has no write which the log lacks. */
export function isAheadOfRecord({ record }: History, key: string): boolean {
  const { from = 0, beganMs = 0 } = parseBackupKey(key) ?? {};
  return from > record.last.index && (record.quietUntil ?? '') < new Date(beganMs).toISOString();
}

function isBefore({ objects }: History, backup: ArchivedBackupKey, to: RestorePoint | null): boolean {
  if (to === null) return true;
  if (typeof to === 'string') return backup.atMs <= Date.parse(to);
  return parseDescription(objects, backup.key).lastRevision <= to.revision;
}

function findNeededEntry(history: History, to: RestorePoint | null, parts: readonly LogPartKey[], isLast: boolean) {
  const { last, quietUntil = '' } = history.record;
  if (to === null) return last.index;
  if (typeof to !== 'string') return listRightStates(history, to)[0]?.index ?? Infinity;
  // Only a later mark, or the record, shows that no write is missing before a time.
  return parts.find(({ atMs }) => atMs >= Date.parse(to))?.last ?? (isLast && to <= quietUntil ? last.index : Infinity);
}

/** Returns the revisions and times around a backup or a part. */
export function listEdges({ seen }: History, object: ArchivedBackupKey | LogPartKey): readonly RestorePoint[] {
  const indexes = 'from' in object ? [object.from, object.upTo] : [object.first, object.last];
  const revisions = indexes.flatMap((edge) => {
    const { revision = 2 } = seen.findLast(({ index }) => index <= edge) ?? {};
    return [revision - 1, revision, revision + 1];
  });
  const times = [-1, 0, 1, 1_001, 2_500].map((ms) => new Date(object.atMs + ms).toISOString());
  return [...[...new Set(revisions)].map((revision) => ({ revision })), ...times];
}
