/**
 * Measures etcd's log by the names of its files, without reading them. Each full file has the same size, and its name
 * has the index of its first entry (storage/wal/records.ts). Pure; sizes in bytes.
 */
import { mebibyte } from '../data/volumeSpace.ts';
import { calculateCatchUpBytes, type LogBound, usualCatchUpEntries, usualRequestBytes } from './logBound.ts';

export interface LogFileName {
  readonly sequence: number;
  readonly index: number;
}

export interface LargeEntry {
  readonly bytes: number;
  /** When entries of this size last filled the memory for catching up, in epoch milliseconds. */
  readonly atMs: number;
  /** Of the lower count for this size (logBurst.ts). Absent once etcd has started with it. */
  readonly state?: 'pending' | 'cancelled';
}

export type LargeEntries = readonly LargeEntry[];

/** What an agent remembers. Times are epoch milliseconds. */
export interface LogLoad {
  /** Consecutive files up to the newest one, also those that etcd has deleted. */
  readonly files: readonly LogFileName[];
  readonly largeEntries: LargeEntries;
  /** When a raft snapshot last had a large v2 store; null: not recently. */
  readonly largeV2StoreAtMs: number | null;
}

export const noLogLoad: LogLoad = { files: [], largeEntries: [], largeV2StoreAtMs: null };

/** The files of a member, as they are now. */
export interface LogOnVolume {
  /** Oldest first. */
  readonly files: readonly LogFileName[];
  /** Of the newest raft snapshot; 0 without one. */
  readonly snapshotBytes: number;
}

/** etcd: wal.SegmentSizeBytes */
export const fileBytes = 64_000_000;
/** etcd keeps five files (max-wals), of which the newest is not full. */
const fullFilesOnVolume = 4;
/** More than a day, so that a daily job restarts nothing. */
export const calmHours = 26;
/** Without keys, a v2 store has the members and its last 1,000 events: up to about 500 kB. */
const largeV2StoreBytes = mebibyte;

/**
 * Returns the load with what is on the volume now.
 * @param memoryBytes of the instance
 */
export function followLoad(before: LogLoad, log: LogOnVolume, memoryBytes: number, nowMs: number): LogLoad {
  const isRecent = (atMs: number) => Math.abs(nowMs - atMs) < calmHours * 3_600_000;
  const files = continueFiles(before.files, log.files).slice(-Math.ceil(memoryBytes / fileBytes) - 1);
  const hasNewFile = files.at(-1)?.index !== before.files.at(-1)?.index;
  const bytes = hasNewFile ? measureLargeEntries(files, memoryBytes) : null;
  const earlier = before.largeEntries.filter((one) => isRecent(one.atMs) && one.bytes !== bytes);
  const isAllowedFor = before.largeEntries.some((one) => one.state === undefined && one.bytes >= (bytes ?? 0));
  const state = isAllowedFor ? {} : { state: 'pending' as const };
  // In whole hours, since each change is written to the disk.
  const storeAtMs = log.snapshotBytes > largeV2StoreBytes ? nowMs - (nowMs % 3_600_000) : before.largeV2StoreAtMs;
  return {
    files,
    largeEntries: bytes === null ? earlier : [...earlier, { bytes, atMs: nowMs, ...state }],
    largeV2StoreAtMs: storeAtMs !== null && isRecent(storeAtMs) ? storeAtMs : null,
  };
}

/** Forgets the known files if the log does not continue them: it is that of other data, or the agent has missed some. */
function continueFiles(known: readonly LogFileName[], onVolume: readonly LogFileName[]): readonly LogFileName[] {
  const [oldest] = onVolume;
  const at = known.findIndex(({ sequence, index }) => sequence === oldest?.sequence && index === oldest.index);
  return [...known.slice(0, Math.max(at, 0)), ...onVolume];
}

/** Returns how many full files the entries for catching up may take. */
export function countFittingFiles(memoryBytes: number): number {
  return Math.max(1, Math.round(calculateCatchUpBytes(memoryBytes) / fileBytes));
}

/**
 * Returns the size of the entries if fewer than the usual catch-up entries have filled their memory; otherwise null. It
 * is rounded up in steps of four, so that a changing load causes few restarts.
 */
function measureLargeEntries(files: readonly LogFileName[], memoryBytes: number): number | null {
  const fitting = countFittingFiles(memoryBytes);
  const indexes = files.slice(-fitting - 1).map(({ index }) => index);
  const fullFiles = indexes.length - 1;
  // Files that the agent has not seen count as like those that it has.
  const lacksEarlier = files[0]?.sequence !== 0 && fullFiles >= fullFilesOnVolume;
  if (fullFiles < fitting && !lacksEarlier) return null;
  const measureSince = (at: number) => (indexes.at(-1) ?? 0) - (indexes.at(at) ?? 0);
  const averageEntries = measureSince(0) / fullFiles;
  if (averageEntries * fitting >= usualCatchUpEntries) return null;
  // The oldest file can still have the small entries from before the load.
  const entryBytes = fileBytes / Math.max(1, Math.min(averageEntries, measureSince(-2)));
  return usualRequestBytes * 4 ** Math.ceil(Math.log2(entryBytes / usualRequestBytes) / 2);
}

/** What the first start of a new member takes over from the other agents. */
export interface SharedLoad {
  /** Absent while clients write small values. */
  readonly largeEntries?: LargeEntries;
  /** Absent while the v2 store is small. */
  readonly largeV2StoreAtMs?: number;
}

export function shareLoad({ largeEntries: all, largeV2StoreAtMs }: LogLoad): SharedLoad {
  const largeEntries = all.filter(({ state }) => state !== 'cancelled');
  return { ...(largeEntries.length > 0 && { largeEntries }), ...(largeV2StoreAtMs !== null && { largeV2StoreAtMs }) };
}

/** Returns the load with what another member has seen: for each size, the latest time. */
export function inheritLoad(load: LogLoad, { largeEntries = [], largeV2StoreAtMs }: SharedLoad): LogLoad {
  const all = [...load.largeEntries, ...largeEntries].sort((a, b) => a.atMs - b.atMs);
  return {
    ...load,
    largeEntries: [...new Map(all.map((one) => [one.bytes, one])).values()],
    largeV2StoreAtMs: load.largeV2StoreAtMs ?? largeV2StoreAtMs ?? null,
  };
}

export function summarizeLoad(load: LogLoad): Pick<LogBound, 'largeEntryBytes' | 'hasLargeV2Store'> {
  const sizes = shareLoad(load).largeEntries?.map(({ bytes }) => bytes) ?? [];
  return {
    largeEntryBytes: sizes.length === 0 ? null : Math.max(...sizes),
    hasLargeV2Store: load.largeV2StoreAtMs !== null,
  };
}

/** How large a member's log is. Only full files count, so each size can be up to 128 MB too low. */
export interface LogSize {
  /** What the next start of etcd loads into memory. */
  readonly toLoadBytes: number;
  /** That, and the entries for catching up. */
  readonly keptBytes: number;
  /** Of the instance. */
  readonly memoryBytes: number;
  /** Whether the setting `boundLog` is on. */
  readonly isBounded: boolean;
}

export function measureLog(
  { files }: LogLoad,
  snapshotIndex: number,
  catchUpEntries: number,
): Pick<LogSize, 'toLoadBytes' | 'keptBytes'> {
  const measureAfter = (index: number) => files.slice(0, -1).filter((file) => file.index >= index).length * fileBytes;
  return { toLoadBytes: measureAfter(snapshotIndex), keptBytes: measureAfter(snapshotIndex - catchUpEntries) };
}
