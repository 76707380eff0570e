/** Reads what the sources know of writes that the chosen data lacks. decide/loss.ts compares. */

import { pMapIterable } from 'p-map';
import type { LastBackup } from '#model/data/backups.ts';
import { getRecordedCoverage } from '#model/data/coverage.ts';
import { compareWithNotes, type LateArchive } from '#model/data/overdueWrites.ts';
import type { ArchiveRecord, LogPart, LogPartKey } from '#model/formats/archive.ts';
import { type DataEnd, type LogEnd, lacksEntry } from '#model/record/logEnd.ts';
import { changesData, isOfClients } from '#storage/wal/entries.ts';
import { parseEntryPlace } from '#storage/wal/records.ts';
import { healthKeys } from '../../../agent/clients/etcd/etcdClient.ts';
import { fallBackTo } from '../../../agent/host/errors.ts';
import { listPresences, type RecordPlace, readItem } from '../../aws/record.ts';
import { limitPartsInMemory, listPartsAfter, readClusterToken, readDescription, readPart } from '../archive/archive.ts';
import { openUsableArchive } from '../archive/usableArchive.ts';
import { type ArchivedState, getLastArchivedIndex, parseBackupKeys } from '../decide/archivedState.ts';
import { hasWritesOf } from '../decide/backupChoice.ts';
import {
  type ArchiveLoss,
  addLateArchive,
  type CountedPart,
  compareWithLog,
  compareWithMembers,
  joinLosses,
  type LogFacts,
  type Loss,
  lacksPart,
  type UnusedData,
} from '../decide/loss.ts';
import { isOlderThanLastStart } from '../decide/recoveryPlan.ts';
import type { NewestArchived } from './newestArchived.ts';

export interface LossSources {
  readonly archived: NewestArchived;
  /** The item `archive`; null for the archive of another cluster. */
  readonly record: ArchiveRecord | null;
  readonly unused?: readonly UnusedData[];
  /** ISO 8601: when the cluster last started from stored data. The archive before that has another log. */
  readonly resumedAt?: string | undefined;
  /** The bucket with the archive of another cluster. */
  readonly bucket?: string | undefined;
  /** The record of that cluster; absent if it is not known. */
  readonly sourceRecord?: RecordPlace | undefined;
}

export interface FoundLoss {
  /** The writes that a source knows of, and that the chosen data lacks; null if there are none. */
  readonly loss: Loss | null;
  /** ISO 8601: no source shows whether the data has all writes after this time. Absent without an archive. */
  readonly unknownSince?: string;
}

interface ComparedData {
  /** Null unless the chosen data is a state of the archive. */
  readonly state: ArchivedState | null;
  readonly end: DataEnd | null;
  /** The newest one. */
  readonly backup: KnownBackup | null;
}

/**
 * Compares the chosen data with all sources.
 * @param chosen the newest state of the archive, the data with which the cluster last started, or a member's log
 */
export async function readLoss(chosen: 'archive' | 'lastStart' | DataEnd, sources: LossSources): Promise<FoundLoss> {
  const { archived, resumedAt, bucket } = sources;
  const sinceMs = resumedAt === undefined ? 0 : Date.parse(resumedAt);
  const record = sources.record !== null && Date.parse(sources.record.at) >= sinceMs ? sources.record : null;
  const state = chosen === 'archive' && !isOlderThanLastStart(archived.state, sources) ? archived.state : null;
  const end = typeof chosen === 'object' ? chosen : state && getEndOfState(state, record);
  const backup = await readNewestBackup(bucket, sinceMs);
  const compared = { state, end, backup };
  const late = await readLateArchive(compared, { ...sources, record }, sinceMs);
  const loss = addLateArchive(await readStoredLoss(compared, { ...sources, record }), late);
  return { loss, ...(late.untilMs > 0 && { unknownSince: new Date(late.untilMs).toISOString() }) };
}

/** @param startedMs when the cluster last started from stored data; 0 if it never has */
async function readLateArchive(
  { state, end, backup }: ComparedData,
  { record, bucket, sourceRecord }: LossSources,
  startedMs: number,
): Promise<LateArchive> {
  // Notes that cannot be read leave the loss unknown, and must not keep the cluster down.
  const hasRecord = bucket === undefined || sourceRecord !== undefined;
  const notes = hasRecord ? await listPresences(sourceRecord).catch(fallBackTo(null)) : null;
  const description = backup?.description ?? undefined;
  const recordedMs = record === null ? 0 : getRecordedCoverage(record, description).untilMs;
  const archivedUntilMs = Math.max(startedMs, recordedMs || 0, state?.atMs ?? 0);
  // The archive has only committed entries, so its index decides.
  const committed = state && { lastTerm: Infinity, lastIndex: getLastArchivedIndex(state) };
  return compareWithNotes(committed ?? end, {
    notes,
    clusterId: record?.clusterId ?? description?.clusterId ?? undefined,
    archivedUntilMs,
  });
}

/** Returns the lacking writes that the archive or the data of a member has; null if there are none. */
async function readStoredLoss({ state, end, backup }: ComparedData, sources: LossSources): Promise<Loss | null> {
  const { archived, record, unused = [] } = sources;
  // For a state of the archive, the flaw has judged all objects in the bucket already.
  const flaw = state && archived.flaw;
  const isBackupOpen = backup !== null && backup.from > (end?.lastIndex ?? 0) && (state === null || !backup.isListed);
  const isLogOpen = state === null || flaw !== null;
  if (!isBackupOpen && !isLogOpen && unused.length === 0) return null;

  const log = await readLogFacts(end, record?.id ?? backup?.archive, sources);
  const ofLog = isLogOpen ? compareWithLog(end, log) : null;
  const losses: ArchiveLoss[] = ofLog === null ? [] : [ofLog];
  if (flaw !== null) losses.push({ writes: 0, isCounted: ofLog !== null, untilMs: Date.parse(flaw.until) });
  if (isBackupOpen && !isInLog(backup, log)) losses.push({ writes: 0, isCounted: false, untilMs: backup.beganMs });
  return joinLosses(describeArchiveLoss(losses, archived), compareWithMembers(end, unused, log));
}

/** @param archive id of the newest one; undefined if the cluster has none */
async function readLogFacts(
  end: LogEnd | null,
  archive: string | undefined,
  { archived, record, bucket }: LossSources,
): Promise<LogFacts> {
  const clusterToken = archived.state?.backup.key.split('/')[1] ?? (await readClusterToken());
  const parts = archive === undefined ? [] : await listPartsAround(end, { clusterToken, archive, bucket });
  return { record, parts, ...(await countParts(parts, end, bucket)) };
}

function describeArchiveLoss(losses: readonly ArchiveLoss[], { problem, remedy }: NewestArchived): Loss | null {
  if (losses.length === 0) return null;
  return {
    problem: problem ?? 'the newest backup is missing in the bucket',
    until: new Date(Math.max(...losses.map(({ untilMs }) => untilMs))).toISOString(),
    writes: Math.max(...losses.map(({ writes }) => writes)),
    isCounted: losses.every(({ isCounted }) => isCounted),
    isKnown: true,
    remedy,
  };
}

/** The key of a backup has no term. With that of the archive's end, the index decides. */
export function getEndOfState(state: ArchivedState, record: ArchiveRecord | null): LogEnd {
  return {
    lastTerm: state.parts.at(-1)?.term ?? record?.last.term ?? Infinity,
    lastIndex: getLastArchivedIndex(state),
  };
}

interface KnownBackup {
  readonly archive: string;
  /** It has this entry, and the writes before this time in epoch milliseconds. */
  readonly from: number;
  readonly beganMs: number;
  /** Whether the bucket has its description. */
  readonly isListed: boolean;
  /** Null if it is damaged. */
  readonly description: LastBackup | null;
}

/** The item `backup` still knows of one whose description was deleted. */
async function readNewestBackup(bucket: string | undefined, sinceMs: number): Promise<KnownBackup | null> {
  const { listBackupKeys } = await openUsableArchive({ bucket }, { usesDoubtful: true });
  const recorded = bucket === undefined ? (await readItem('backup'))?.last : undefined;
  const listed = parseBackupKeys(await listBackupKeys()).at(-1);
  const recordedMs = Date.parse(recorded?.at ?? '');
  if (recorded !== undefined && recordedMs >= Math.max(sinceMs, listed?.beganMs ?? 0))
    return {
      archive: recorded.archive,
      from: recorded.raftIndex,
      beganMs: recordedMs,
      isListed: listed?.beganMs === recordedMs,
      description: recorded,
    };
  if (listed === undefined || listed.beganMs < sinceMs) return null;
  return { ...listed, isListed: true, description: await readDescription(listed.key, bucket).catch(fallBackTo(null)) };
}

/** Returns whether the archived log has each write of a backup, so that its count includes them. */
function isInLog(backup: KnownBackup, { record, parts, revision }: LogFacts): boolean {
  if (backup.from <= Math.max(record?.last.index ?? 0, parts.at(-1)?.last ?? 0)) return true;
  const quietUntilMs = record?.quietUntil === undefined ? 0 : Date.parse(record.quietUntil);
  return hasWritesOf(backup, backup.description, { quietUntilMs, revision: record?.quietRevision ?? revision });
}

/** A leader that was cut off has entries that were replaced, so the list may have to begin far before its end. */
const entriesBack = [1_000, 100_000, Number.POSITIVE_INFINITY];

/** Returns the parts from the last one that the data has to the newest. A week has too many to list them all. */
export async function listPartsAround(
  end: LogEnd | null,
  { clusterToken, archive, bucket }: { clusterToken: string; archive: string; bucket: string | undefined },
): Promise<readonly LogPartKey[]> {
  let parts: readonly LogPartKey[] = [];
  for (const back of entriesBack) {
    const from = Math.max(0, (end?.lastIndex ?? 0) - back);
    parts = await listPartsAfter(clusterToken, { archive, from }, bucket);
    const lastPresent = parts.findLastIndex((part) => !lacksPart(end, part));
    if (lastPresent >= 0) return parts.slice(lastPresent);
    if (from === 0) break;
  }
  return parts;
}

/** Of a longer list, only these and the last one are read. Compactions in the others then count as writes. */
const mostReadParts = 64;

async function countParts(parts: readonly LogPartKey[], end: LogEnd | null, bucket: string | undefined) {
  const selected = parts.filter((_, position) => position < mostReadParts || position === parts.length - 1);
  // A part that cannot be read leaves the number unknown, and must not keep the cluster down.
  const read = async (key: LogPartKey) => ({ key, part: await readPart(key, bucket).catch(fallBackTo(null)) });
  const counted = new Map<string, CountedPart>();
  let revision: number | null = null;
  for await (const { key, part } of pMapIterable(selected, read, limitPartsInMemory(16))) {
    if (part === null) continue;
    counted.set(key.key, countPart(key, part, end));
    revision = part.marks.findLast((mark) => mark.revision !== undefined)?.revision ?? revision;
  }
  return { counted, revision };
}

function countPart({ first }: LogPartKey, { writes, entries }: LogPart, end: LogEnd | null): CountedPart {
  const missing = entries.filter((entry) => lacksEntry(end, parseEntryPlace(entry)));
  const lacking = missing.filter((entry) => isOfClients(entry, healthKeys));
  const harmless = lacking.filter((entry) => !changesData(entry, healthKeys));
  return {
    writes,
    lacking: lacking.length,
    harmless: harmless.map((entry) => parseEntryPlace(entry).index),
    continuesChosen: missing.length < entries.length || first - 1 === end?.lastIndex,
  };
}
