/** Writes the `restore` commands that undo a deletion. */

import { decodeUtf8, encodeUtf8, isText } from '#model/reports/usersText.ts';
import type { Change } from '#storage/apply/apply.ts';
import { isOneKey, prefixRange, type Range, requestedRange, type Write } from '#storage/apply/requests.ts';
import { type Bucket, listBackups, readDescription } from '../../../../tasks/recovery/history/bucket.ts';
import type { Period, Stretch } from '../../../../tasks/recovery/history/log.ts';
import { type ClusterLocation, commandFor } from '../../shared/clusterLocation.ts';
import { shellWords } from '../../shared/text.ts';
import { clientText, isoText } from '../text.ts';
import type { Burst } from './bursts.ts';

export interface Undo {
  /** Puts back the keys that the request has deleted, as far as the history shows them. */
  readonly undo?: string;
  /** Puts back all keys that it has deleted. Absent if it can have deleted no others. */
  readonly undoAll?: string;
  /** Only reads the earlier keys: their lease is gone, or it is unknown what the request has deleted. */
  readonly read?: string;
}

/** Never with `--with-leases`: a lock that its owner has released is a deleted key too, and its lease can still exist. */
const put = '--put';

/** Returns a function that writes the commands for the request of a deletion. */
export async function prepareUndo(bucket: Bucket, location: ClusterLocation, shownKeys: Range) {
  const limits = await readRevisionLimits(bucket).catch(() => null);
  const restore = commandFor(location, 'restore');
  const shown = chooseScope(shownKeys);
  return ({ key, write, revision, request }: Change, when: Stretch): Undo => {
    const isUnique = revision !== null && revision <= (limits?.get(when.archive) ?? 0);
    if (request === undefined) {
      // The last mark of time before the deletion can lack the writes in between.
      const isExact = isUnique && when.revision !== undefined;
      const before = isExact ? `--revision ${revision - 1}` : `--to ${isoText(when.fromMs)}`;
      return { read: `${restore} ${chooseScope(write ?? requestedRange(key)).option} ${before}` };
    }
    // The period tells it from the same revision before or after a recovery.
    const period = isUnique ? '' : ` ${writePeriod({ fromMs: when.fromMs - 1, toMs: when.toMs + 1 })}`;
    const deletion = `--deleted-in-revision ${revision}${period} ${put}`;
    const isShown = ({ kind, key: first, end }: Write) =>
      kind !== 'delete' || (first >= shownKeys.key && end <= shownKeys.end);
    const undo = `${restore} ${shown.option} ${deletion}`;
    if (request.every(isShown)) return { undo };
    // No option selects just the keys that are shown.
    if (shown.isWider) return { undoAll: `${restore} ${deletion}` };
    return { undo, undoAll: `${restore} ${deletion}` };
  };
}

/** Returns whether a command for a period can select just the keys that are shown. */
export const canUndoBursts = (shownKeys: Range): boolean => !chooseScope(shownKeys).isWider;

/** Returns whether `--deleted-by` can name a client. */
export const canNameClient = (client: string): boolean => findTypablePrefix(client) === client;

export interface BurstUndo extends Period {
  /** Such as `31 deletions of cleaner`. */
  readonly what: string;
  readonly keys: number;
  readonly command: string;
}

/** Returns the command that undoes all deletions of a burst. */
export function writeBurstUndo(burst: Burst, location: ClusterLocation, shownKeys: Range): BurstUndo {
  const { client, fromMs, toMs, deletions, keys, needsClient } = burst;
  const sender = needsClient ? ` ${writeOption('--deleted-by', client)}` : '';
  const command = `${commandFor(location, 'restore')} ${chooseScope(shownKeys).option} ${writePeriod(burst)}${sender} ${put}`;
  const what = `${deletions} deletions${client === '' ? '' : ` of ${clientText(client)}`}`;
  return { fromMs, toMs, what, keys, command };
}

export const describeBurstUndo = ({ what, command }: BurstUndo): string => `undo all ${what}: ${command}`;

const writePeriod = ({ fromMs, toMs }: Period) => `--deleted-since ${isoText(fromMs)} --deleted-until ${isoText(toMs)}`;

/** @param bytes of a text */
function writeOption(name: string, bytes: string): string {
  return `${name}${bytes.startsWith('-') ? '=' : ' '}${shellWords([decodeUtf8(bytes)])}`;
}

/**
 * Returns for each archive the revision from which `restore` reads a later one; null if it cannot search by revision.
 * A recovery that could not raise the revisions uses them again.
 */
async function readRevisionLimits(bucket: Bucket): Promise<ReadonlyMap<string, number> | null> {
  const backups = await listBackups(bucket);
  const limits = new Map(backups.map(({ archive }) => [archive, Number.POSITIVE_INFINITY]));
  for (const [at, backup] of backups.entries()) {
    const next = backups[at + 1];
    if (next === undefined || next.archive === backup.archive) continue;
    const [own, later] = await Promise.all([readDescription(bucket, backup), readDescription(bucket, next)]);
    if ((later.lastRevision ?? 0) < (own.lastRevision ?? 0)) return null;
    limits.set(backup.archive, later.lastRevision ?? 0);
  }
  return limits;
}

/** The state of an execution has at most 256 KiB, with its input twice, and JSON can need six bytes for one of a key. */
const mostTypedBytes = 16_384;

function countCommonBytes(one: string, other: string): number {
  let count = 0;
  while (count < one.length && one[count] === other[count]) count++;
  return count;
}

/** Returns the longest prefix that `restore` takes in an option: UTF-8 without a zero byte. */
function findTypablePrefix(bytes: string): string {
  const [first = ''] = bytes.slice(0, mostTypedBytes).split('\0', 1);
  // Decoding replaces the first invalid bytes, so the common part ends within that character.
  let prefix = first.slice(0, countCommonBytes(first, encodeUtf8(decodeUtf8(first))));
  while (!isText(prefix)) prefix = prefix.slice(0, -1);
  return prefix;
}

/** Returns the narrowest key or prefix for `restore` that covers a range. */
function chooseScope(range: Range): { readonly option: string; readonly isWider: boolean } {
  // The end of a prefix's range differs from the prefix in the last byte.
  let prefix = findTypablePrefix(range.key.slice(0, countCommonBytes(range.key, range.end) + 1));
  while (prefixRange(prefix).end < range.end) prefix = findTypablePrefix(prefix.slice(0, -1));
  const isKey = isOneKey(range) && prefix === range.key;
  const isPrefix = [prefix, prefix || '\0'].includes(range.key) && prefixRange(prefix).end === range.end;
  const option = writeOption(isKey ? '--key' : '--prefix', prefix);
  return { option, isWider: !isKey && !isPrefix };
}
