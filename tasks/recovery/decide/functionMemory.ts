/** Estimates the memory and the storage with which the function restores data. Pure; sizes in bytes. */
import { type DataSize, mebibyte, sizeText } from '#model/data/volumeSpace.ts';

/** Node with the parts of the log that it holds, and an empty etcd. */
const baseBytes = 200 * mebibyte;
/** etcd reads its whole log at the start. 3.5.36 and 3.6.17 took 2.3 to 3.4 times its size to apply it (RssAnon). */
const perLogByte = 3;
/**
 * The database is only mapped, but its index takes about 330 bytes for each revision: a quarter with values of 1 kB.
 */
const perDatabaseByte = 0.25;
/** Of both memory and storage (Lambda guide: Lambda quotas). */
export const largestFunctionMiB = 10_240;
/** A release of etcd, and the two files of log that it preallocates. */
const baseStorageBytes = 256 * mebibyte;

/** Returns the storage for a restore, which writes the new log beside the old one. */
export function estimateStorageToRestore({ databaseBytes, logBytes }: DataSize): number {
  return baseStorageBytes + databaseBytes + 2 * logBytes;
}

/** Returns whether the log alone exhausts the memory, with less than the lowest measured need. */
export function isLogTooLarge({ logBytes }: DataSize, memoryBytes: number): boolean {
  return 2 * logBytes > memoryBytes;
}

/**
 * Returns the memory for a restore of data with values of 1 kB. Smaller values need more. It is in whole MiB, because
 * the random ids in a restored log change its size by a few bytes between a dry run and its execution.
 */
export function estimateMemoryToRestore({ databaseBytes, logBytes }: DataSize): number {
  const bytes = baseBytes + perLogByte * logBytes + perDatabaseByte * databaseBytes;
  return Math.ceil(bytes / mebibyte) * mebibyte;
}

/** Returns why the function may run out of memory; null if the estimate fits. */
export function describeMemoryShortage(size: DataSize, memoryBytes: number): string | null {
  const needed = estimateMemoryToRestore(size);
  if (needed <= memoryBytes) return null;
  const advised = Math.min(Math.ceil((1.25 * needed) / mebibyte), largestFunctionMiB);
  return `the data needs about ${sizeText(needed)} of memory, and the Lambda function has ${sizeText(memoryBytes)}: raise recoveryMemoryMiB to ${advised}`;
}
