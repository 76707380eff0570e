/** Judges the result of RestoreKeys, for its own output, the command and the local page. Pure. */

import { ownProgram, toAmend, toRun, type WayOut } from '#model/reports/wayOut.ts';
import type { PutKeys } from '../../../agent/protocol/recovery.ts';
import type { KeysResult, SummarizedKeys } from '../tasks.ts';

/** Returns what the execution has left undone, and what not to do next; null if it has done all. */
export function describeMissedKeys(result: KeysResult): string | null {
  const { keys, put, incomplete } = result;
  const tooLarge = put?.dryRun ? null : describeTooLarge(put);
  if (incomplete !== undefined) return `The result is incomplete: ${incomplete}. ${tooLarge ?? ''}`.trimEnd();
  if (put === undefined || put.dryRun || put.skipped !== keys) return tooLarge;
  const why = keys === 0 ? explainNoKeys(result) : 'each of them had a lease';
  return `No key was restored, because ${why}. Do not start clients that need these keys yet.`;
}

/** Returns how many keys are too large for a request, and how they can return; null if there is none. */
export function describeTooLarge(put: PutKeys | undefined): string | null {
  if (!put?.tooLarge) return null;
  const { tooLarge, neededRequestBytes } = put;
  const remedy =
    neededRequestBytes === undefined
      ? 'No maxRequestBytes is enough for them. A client has to write them (docs/archive.md#keys-that-are-too-large).'
      : `To write them, deploy maxRequestBytes of ${neededRequestBytes} or more, and then repeat the request with the same absolute times. A time such as "10m ago" would mean a later state.`;
  return `Keys that are too large for a request to etcd: ${tooLarge}. ${remedy}`;
}

/** Returns whether and how the keys that had a lease can return; null if none was skipped. */
export function explainSkippedLeases({ skipped, withLeases }: PutKeys): string | null {
  if (skipped === 0) return null;
  return withLeases
    ? 'The leases of the skipped keys have ended, or etcd is too old to check them, so only their owners can write them again.'
    : 'The skipped keys can include locks, keys of elections and registrations that their owners have given up. If they are written back, they block other clients.';
}

function explainNoKeys({ deletedSince, deletedInRevision }: KeysResult): string {
  if (deletedInRevision !== undefined)
    return 'no such key was deleted in that revision. Check the revision, and the key or prefix';
  return deletedSince === undefined
    ? 'that state has no such key. Check the key or prefix, and choose a state from before the deletion'
    : 'no such key was deleted in that period. Check the key or prefix, the period and the client';
}

function describeDone({ keys, put }: KeysResult): string {
  if (keys === undefined) return 'The snapshot file is in the bucket.';
  if (put === undefined) return `Keys read: ${keys}. The cluster was not changed.`;
  if (put.dryRun) return 'Dry run: nothing was changed.';
  const skipped = put.skipped > 0 ? ` Skipped because of a lease: ${put.skipped}. ${explainSkippedLeases(put)}` : '';
  const existing =
    put.written + put.skipped + (put.tooLarge ?? 0) < keys ? ' The cluster has the other keys already.' : '';
  const transactions = put.transactions ? ` Transactions: ${put.transactions}.` : '';
  return `Keys written: ${put.written}.${transactions}${skipped}${existing}`;
}

function listWays({ keys, put, deletedSince, deletedInRevision, ways = [] }: KeysResult): readonly WayOut[] {
  if (put === undefined) return ways;
  if (put.skipped > 0 && !put.withLeases) {
    const way = toAmend('also write each skipped key that is missing and whose lease still exists', {
      withLeases: true,
    });
    return [
      ...ways,
      put.dryRun ? way : { ...way, remark: 'Use absolute times: "10m ago" would now mean a later time' },
    ];
  }
  if (keys !== 0 || (deletedSince ?? deletedInRevision) === undefined) return ways;
  const since = deletedSince === undefined ? [] : ['--from', deletedSince];
  return [...ways, toRun('find the deletion', ownProgram, 'history', '--prefix', 'PREFIX', ...since)];
}

export function summarizeKeys(result: KeysResult): SummarizedKeys {
  const ways = listWays(result);
  const missed = describeMissedKeys(result);
  const summary = `${missed ?? ''} ${describeDone(result)}`.trim();
  return { summary, isComplete: missed === null, ...result, ...(ways.length > 0 && { ways }) };
}
