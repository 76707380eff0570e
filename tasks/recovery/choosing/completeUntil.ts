/** Finds a time up to which data has every acknowledged write. A source that cannot be read only makes it earlier. */

import { exactMs } from '#model/data/timeline.ts';
import type { ArchiveRecord } from '#model/formats/archive.ts';
import { type LogEnd, lacksEntry } from '#model/record/logEnd.ts';
import type { RecoveringRecord, StoredMemberData } from '#model/record/recoveryRecord.ts';
import type { EntryPlace } from '#storage/wal/records.ts';
import { fallBackTo } from '../../../agent/host/errors.ts';
import { listPresences, readItem } from '../../aws/record.ts';
import { maySilentBeQuorum } from '../../cluster/decide/silentVoters.ts';
import { readClusterToken, readTimeline } from '../archive/archive.ts';
import { readVoterLists } from '../cluster/readVoters.ts';
import type { ArchivedState } from '../decide/archivedState.ts';
import { listPartsAround } from './readLoss.ts';

/** Data with this entry has every write that was acknowledged before this time, in epoch milliseconds. */
interface Proof extends EntryPlace {
  readonly untilMs: number;
}

/** A note has a sample of the last seconds, and its member can have been replaced as the leader just before. */
const noteLagMs = 15_000;

/**
 * Returns the time for a state of the archive, in epoch milliseconds: that of the last mark that it has.
 * @param until raft index of its last entry; null: all entries
 * @throws DamagedObject
 */
export async function readStateCompleteMs(
  state: ArchivedState,
  until: number | null,
  bucket?: string,
): Promise<number> {
  const { backup, parts, atMs } = state;
  for (const part of parts.toReversed()) {
    const mark = (await readTimeline(part, bucket)).marks.findLast(({ index }) => index <= (until ?? Infinity));
    if (mark !== undefined) return Math.min(atMs, Math.max(backup.beganMs, mark.atMs - (mark.tookMs ?? 0)));
  }
  return backup.beganMs;
}

/**
 * Returns a function that returns the time for a log of the old cluster, in epoch milliseconds. Its members must have
 * stopped, and the new cluster must not have started.
 */
export async function readCompleteness(
  { resumedAt }: Pick<RecoveringRecord, 'resumedAt'>,
  copies: readonly StoredMemberData[],
): Promise<(end: LogEnd) => Promise<number>> {
  const stoppedMs = Date.now();
  const stopped = copies.map(({ member }) => ({ instanceId: member, description: null, problem: '' }));
  const lists = await readVoterLists(stopped).catch(fallBackTo([]));
  const names = lists.flat().map(({ name }) => name);
  const startedMs = Date.parse(resumedAt ?? (await readItem('bootstrap'))?.createdAt ?? '') || 0;
  const archive = await readItem('archive');
  // The records from before the last start are those of another log.
  const record = archive !== null && Date.parse(archive.at) >= startedMs ? archive : null;
  const noted = await readNotedProofs(startedMs, record);

  /** Each acknowledged write is in the logs of a quorum. */
  function hasAllWrites(end: LogEnd): boolean {
    const included = copies.filter(({ log }) => log && !lacksEntry(end, { term: log.lastTerm, index: log.lastIndex }));
    const others = names.filter((name) => !included.some(({ member }) => member === name));
    return lists.length > 0 && !maySilentBeQuorum(lists, others);
  }

  return async (end) => {
    // The members of a halted recovery can have run again since their data was stored.
    const isOutdated = [...noted, ...(record === null ? [] : [record.last])].some((entry) => lacksEntry(end, entry));
    if (!isOutdated && hasAllWrites(end)) return stoppedMs;
    const proofs = [...noted, ...(record === null ? [] : await readArchivedProofs(end, record))];
    return Math.max(startedMs, ...proofs.filter((proof) => !lacksEntry(end, proof)).map(({ untilMs }) => untilMs));
  };
}

async function readNotedProofs(startedMs: number, record: ArchiveRecord | null): Promise<readonly Proof[]> {
  const notes = await listPresences().catch(fallBackTo([]));
  return notes.flatMap(({ at, progress }) => {
    const isOwn = Date.parse(at) >= startedMs && progress?.clusterId === (record?.clusterId ?? progress?.clusterId);
    return progress?.leads && isOwn
      ? { term: progress.term, index: progress.commit, untilMs: Date.parse(at) - noteLagMs }
      : [];
  });
}

/** The index of a mark was read up to a second before its time. */
async function readArchivedProofs(end: LogEnd, { id, last, at, quietUntil }: ArchiveRecord): Promise<readonly Proof[]> {
  if (!lacksEntry(end, last)) return [{ ...last, untilMs: Date.parse(quietUntil ?? at) - exactMs }];
  const place = { clusterToken: await readClusterToken(), archive: id, bucket: undefined };
  const [part] = await listPartsAround(end, place).catch(fallBackTo([]));
  return part === undefined ? [] : [{ term: part.term, index: part.last, untilMs: part.atMs - exactMs }];
}
