/** Writes the `restore` commands that undo a deletion. */

import type { Change } from '#storage/apply/apply.ts';
import { isOneKey, prefixRange, type Range, requestedRange } from '#storage/apply/requests.ts';
import { type Bucket, listBackups, readDescription } from '../../../../tasks/recovery/history/bucket.ts';
import type { Stretch } from '../../../../tasks/recovery/history/log.ts';
import { type ClusterLocation, commandFor } from '../../shared/clusterLocation.ts';
import { shellWords } from '../../shared/text.ts';
import { clientText, decodeUtf8, escapeAsHex, isoText, isText, unprintable } from '../text.ts';
import type { Burst } from './bursts.ts';

export interface Undo {
  /** Puts back the deleted keys that were asked for, and all of the request if it deleted a wider range. */
  readonly undo?: string;
  readonly undoAll?: string;
  /** Prints the key. It cannot be put back without its lease. */
  readonly read?: string;
}

/** Returns a function that writes the commands for a deletion. */
export async function prepareUndo(bucket: Bucket, location: ClusterLocation, shownKeys: Range) {
  const limits = await readRevisionLimits(bucket).catch(() => null);
  return ({ key, write, revision }: Change, when: Stretch): Undo => {
    // The undo restores the revision before the deletion. If that is unknown, or a recovery has used it again, it
    // restores the last mark of time before the deletion, which can lack the writes in between.
    const isUnique = revision !== null && when.revision !== undefined && revision <= (limits?.get(when.archive) ?? 0);
    const before = isUnique ? `--revision ${revision - 1}` : `--to ${isoText(when.fromMs)}`;
    function writeCommand(range: Range, put = ' --put --only-missing --with-leases'): string {
      const { option, isWider } = chooseScope(range);
      return `${commandFor(location, 'restore')} ${option} ${before}${put}${isWider ? ' # also covers other keys' : ''}`;
    }
    if (write === null) return { read: writeCommand(requestedRange(key), '') };
    // The two ranges overlap between their inner limits.
    const [, from = '', end = ''] = [write.key, write.end, shownKeys.key, shownKeys.end].sort();
    const undo = writeCommand({ key: from, end });
    return { undo, ...(writeCommand(write) !== undo && { undoAll: writeCommand(write) }) };
  };
}

/** Returns the line with the command that undoes all deletions of a burst. */
export function describeBurstUndo(burst: Burst, location: ClusterLocation, shownKeys: Range): string {
  const { client, fromMs, toMs, deletions, needsClient } = burst;
  const { option, isWider } = chooseScope(shownKeys);
  const period = `--deleted-since ${isoText(fromMs)} --deleted-until ${isoText(toMs)}`;
  const sender = needsClient ? ` ${writeOption('--deleted-by', client)}` : '';
  const command = `${commandFor(location, 'restore')} ${option} ${period}${sender} --put --with-leases`;
  const what = `${deletions} deletions${client === '' ? '' : ` of ${clientText(client)}`}`;
  return `undo all ${what}: ${command}${isWider ? ' # also covers other keys' : ''}`;
}

/** @param bytes of a text */
function writeOption(name: string, bytes: string): string {
  return `${name}${bytes.startsWith('-') ? '=' : ' '}${quoteForShell(decodeUtf8(bytes))}`;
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

/** `restore` takes a key or a prefix, as UTF-8 without a zero byte. Returns the narrowest that covers a range. */
function chooseScope(range: Range): { readonly option: string; readonly isWider: boolean } {
  let [prefix = ''] = range.key.split('\0');
  while (!isText(prefix) || prefixRange(prefix).end < range.end) prefix = prefix.slice(0, -1);
  const isKey = isOneKey(range) && prefix === range.key;
  const isPrefix = (prefix || '\0') === range.key && prefixRange(prefix).end === range.end;
  const option = writeOption(isKey ? '--key' : '--prefix', prefix);
  return { option, isWider: !isKey && !isPrefix };
}

/** Unprintable characters are escaped in `$'...'` of bash and zsh. Another shell still sees one quoted word. */
function quoteForShell(text: string): string {
  if (text.search(unprintable) < 0) return shellWords([text]);
  const escapeCharacter = (one: string) => escapeAsHex(Buffer.from(one));
  return `$'${text.replaceAll(/['\\!]/g, escapeCharacter).replaceAll(unprintable, escapeCharacter)}'`;
}
