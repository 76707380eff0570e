/** Warns of data and write rates for which backups are expensive, or cannot be tested. Pure. */
import { calculateLogBytesPerBackup } from '#model/data/backups.ts';
import { mebibyte, sizeOfBackup } from '#model/data/volumeSpace.ts';
import {
  estimateMemoryToRestore,
  estimateStorageToRestore,
  largestFunctionMiB,
} from '../../../../tasks/recovery/decide/functionMemory.ts';
import { bytesText, durationText } from '../../shared/text.ts';
import { type BackupSizes, type StatusFacts, toWarning, type Warning } from '../facts.ts';

const dayMs = 86_400_000;
/** With the default `restoreDays`, that costs about 85 dollars a month (docs/sizing.md). */
const expensiveBytesPerDay = 250 * 1024 * mebibyte;
/** A shorter time shows a burst, and not the rate. */
const rateKnownAfterMs = 120_000;

export function warnOfSize({ backupSizes, at }: StatusFacts): readonly Warning[] {
  if (backupSizes === undefined) return [];
  return [...warnOfUntestableBackup(backupSizes), ...warnOfFrequentBackups(backupSizes, Date.parse(at))];
}

function warnOfUntestableBackup(backup: BackupSizes): readonly Warning[] {
  // All of a backup from before 1.1 would count as log.
  if (backup.databaseBytes === undefined) return [];
  const size = sizeOfBackup(backup);
  const neededBytes = Math.max(estimateMemoryToRestore(size), estimateStorageToRestore(size));
  if (neededBytes <= largestFunctionMiB * mebibyte) return [];
  const text = `the last backup has ${bytesText(size.databaseBytes)} of database and at least ${bytesText(size.logBytes)} of WAL, which is too much for a Lambda function. TestRestore and restore can fail, while recover works. After a bulk load, make another backup once etcd has taken a raft snapshot`;
  return [toWarning('large-backups', text)];
}

function warnOfFrequentBackups({ at, bytes, logBytesSince }: BackupSizes, nowMs: number): readonly Warning[] {
  const sinceMs = nowMs - Date.parse(at);
  if (sinceMs < rateKnownAfterMs || logBytesSince <= 0) return [];
  const everyMs = (sinceMs * calculateLogBytesPerBackup(bytes)) / logBytesSince;
  const bytesPerDay = (bytes * dayMs) / everyMs;
  if (bytesPerDay < expensiveBytesPerDay) return [];
  const text = `at the write rate since the last backup, a backup of ${bytesText(bytes)} is due every ${durationText(everyMs)}. That adds up to ${bytesText(bytesPerDay)} a day to the archive. If the rate lasts, lower restoreDays or split the data between clusters`;
  return [toWarning('large-backups', text)];
}
