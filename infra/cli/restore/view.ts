/** The plan and the outcome of `restore`. They name keys, and show no value. */

import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import type { KeyList } from '#model/data/restoredKeys.ts';
import { spaceText } from '#model/data/spaceForKeys.ts';
import { encodeUtf8, quote, quoteText } from '#model/reports/usersText.ts';
import type { PutKeys } from '../../../agent/protocol/recovery.ts';
import { describeTooLarge, explainSkippedLeases } from '../../../tasks/recovery/decide/keysSummary.ts';
import type { ExportedSnapshot, RestoredKeys } from '../../../tasks/recovery/tasks.ts';
import { sizeText } from '../archive/text.ts';
import { optionWords } from '../operations/advice.ts';
import type { Context } from '../operations/views/view.ts';
import {
  type Advice,
  labelledLines,
  type Outcome,
  type Plan,
  paragraphs,
  planLines,
  sentence,
} from '../shared/form.ts';
import { bytesText, countText, table } from '../shared/text.ts';

export type Restored = (RestoredKeys | ExportedSnapshot) & Advice & { readonly put?: PutKeys };

/** Says which state the keys have. */
function describeOrigin({ at, deletedSince, deletedInRevision }: Restored): string {
  if (deletedInRevision !== undefined) return `deleted in revision ${deletedInRevision}`;
  return deletedSince === undefined ? `as of ${at}` : `deleted from ${deletedSince} to ${at}`;
}

/** Returns a time whose state has no write of an execution. A restore to a time is exact within a second. */
export const timeBeforeWrites = (startedAtMs: number): number => startedAtMs - 1_000;

/** @param beforeMs a time before the first write */
export function restorePlan(planned: Restored, context: Context, beforeMs: number): Plan {
  const { cluster, input } = context;
  const { put } = planned;
  const range = input.key === undefined ? input.prefix : input.key;
  const what = `the ${input.key === undefined ? 'keys below' : 'key'} ${quoteText(String(range))}`;
  const mayOverwrite = put?.overwritten !== 0;
  const overwritten = put?.overwritten === undefined ? 'the keys' : countText(put.overwritten, 'key');
  return {
    title: `restore ${range === undefined ? 'keys' : what} in cluster ${cluster}, ${describeOrigin(planned)}`,
    steps: [],
    details: put
      ? paragraphs(
          keyLines('Keys that would return', listNamedKeys(put, 'missing'), put.created ?? 0),
          namedKeyLines(put),
          labelledLines([['Space', put.space ? [sentence(spaceText(put.space))] : []]]),
        )
      : [],
    warnings: [...(planned.warnings ?? []), ...(put?.warnings ?? []), ...(put ? listRemarks(put) : [])],
    ways: planned.ways,
    changes: describeChanges(planned),
    lost: [
      mayOverwrite
        ? `The current ${put?.overwritten === 1 ? 'value' : 'values'} of ${overwritten}.`
        : 'Nothing: no value is overwritten.',
    ],
    undo: [...(mayOverwrite ? undoOf(context, beforeMs) : []), 'Created keys stay until you delete them.'],
  };
}

function describeChanges(planned: Restored): readonly string[] {
  if (planned.put === undefined) return ['The keys get their earlier values.'];
  const hasNoDeletion =
    (planned.deletedSince ?? planned.deletedInRevision) !== undefined && 'keys' in planned && planned.keys === 0;
  if (!hasNoDeletion) return countSentences(planned.put, 'would be');
  const when = planned.deletedInRevision === undefined ? 'period' : 'revision';
  return [planned.incomplete === undefined ? `No such key was deleted in that ${when}.` : 'No key would be written.'];
}

function undoOf({ input, typed }: Context, beforeMs: number): readonly string[] {
  const [option, range] = input.key === undefined ? ['prefix', input.prefix] : ['key', input.key];
  if (typeof range !== 'string') return [];
  return [typed('restore', ...optionWords(option, range), '--to', new Date(beforeMs).toISOString(), '--put')];
}

function countSentences(put: PutKeys, tense: 'would be' | 'were'): readonly string[] {
  const { created, overwritten, unchanged, kept, skipped, tooLarge } = put;
  const counts = [
    [created, 'created'],
    [overwritten, 'overwritten'],
    [unchanged, 'left alone, with the right value'],
    [kept, 'left alone, with another value'],
    [skipped, 'skipped, because of a lease'],
    [tooLarge, 'skipped, because of the size'],
  ] as const;
  const sentences = counts.flatMap(([count, what]) =>
    count ? `${countText(count, 'key')} ${count === 1 && tense === 'were' ? 'was' : tense} ${what}.` : [],
  );
  return sentences.length > 0 || created === undefined ? sentences : ['That state has no such key.'];
}

function describeTransactions({ transactions }: PutKeys): readonly string[] {
  if (!transactions) return [];
  return [
    transactions === 1
      ? 'The write was one transaction.'
      : `The writes were ${transactions} transactions, in the order of the keys.`,
  ];
}

function namedKeyLines(put: PutKeys): readonly string[] {
  const { overwritten = 0, kept = 0, skipped, tooLarge = 0 } = put;
  return paragraphs(
    keyLines('Keys whose value differs from the restored one', listNamedKeys(put, 'differing'), overwritten + kept),
    keyLines('Keys that are skipped because they had a lease', listNamedKeys(put, 'skippedKeys'), skipped),
    keyLines('Keys that are skipped because they are too large', listNamedKeys(put, 'tooLargeKeys'), tooLarge),
  );
}

/** Returns the keys that a list of the result names, with one character for each byte. */
function listNamedKeys(put: PutKeys, list: KeyList): readonly string[] {
  return put[`${list}Base64`]?.map((key) => atob(key)) ?? put[list]?.map(encodeUtf8) ?? [];
}

/** Returns how the skipped keys can return. After a write, the command ends with the advice for large keys. */
function listRemarks(put: PutKeys): readonly string[] {
  return [explainSkippedLeases(put), put.dryRun ? describeTooLarge(put) : null].filter((one) => one !== null);
}

function keyLines(heading: string, first: readonly string[], count: number): readonly string[] {
  if (first.length === 0) return [];
  return [
    heading,
    ...first.map((key) => `  ${quote(key)}`),
    ...(count > first.length ? [`  and ${count - first.length} more`] : []),
  ];
}

interface Ending extends Context {
  /** Where the keys or the snapshot were saved. */
  readonly file: string | null;
  /** Lines that name the keys. */
  readonly listing: readonly string[];
  /** A time before the first write: epoch milliseconds. */
  readonly beforeMs: number;
}

export function restoreOutcome(restored: Restored, ending: Ending): Outcome {
  const { cluster, file, listing, beforeMs } = ending;
  const { at, put } = restored;
  const warnings = ['Warning', [...(restored.warnings ?? []), ...(put?.warnings ?? [])].map(sentence)] as const;
  if (!('keys' in restored))
    return {
      details: labelledLines([warnings]),
      result: `Saved: the snapshot of etcd ${restored.etcdVersion} as of ${at} is in ${file} (${bytesText(restored.bytes)}).`,
    };
  const keys = `${countText(restored.keys, 'key')} ${describeOrigin(restored)}`;
  const saved = ['Saved', file === null ? [] : [`${keys}, in ${file}.`]] as const;
  if (put === undefined)
    return {
      details: paragraphs(listing, labelledLines([warnings])),
      result: file === null ? `Read: ${keys}. The cluster was not changed.` : `Saved: ${keys}, in ${file}.`,
    };
  if (put.dryRun)
    return {
      details: paragraphs(planLines(restorePlan(restored, ending, beforeMs)), labelledLines([saved])),
      result: 'Dry run: nothing was changed. To write the keys, use --put without --dry-run.',
    };
  const undo = put.overwritten ? undoOf(ending, beforeMs) : [];
  return {
    details: paragraphs(
      namedKeyLines(put),
      labelledLines([
        warnings,
        [
          'Keys',
          restored.keys === 0
            ? []
            : [...countSentences(put, 'were'), ...describeTransactions(put), ...listRemarks(put)],
        ],
        saved,
        ['Undo', undo],
      ]),
    ),
    result: describeResult(put, restored, cluster),
  };
}

function describeResult({ written, skipped, tooLarge }: PutKeys, restored: RestoredKeys, cluster: string): string {
  const what = `${countText(written, 'key')} in cluster ${cluster}, ${describeOrigin(restored)}`;
  if (tooLarge) return `Not complete: restored ${what}, and skipped ${countText(tooLarge, 'large key')}.`;
  if (written > 0) return `Restored: ${what}.`;
  if (skipped === restored.keys) return 'Failed: no key was restored.';
  return `Nothing to do: cluster ${cluster} has these keys${skipped > 0 ? ', apart from those that had a lease' : ''}.`;
}

const mostListed = 20;

/** Names the first keys of RestoreKeys' file, which has one key in each line, and then ends the download. */
export async function listKeys(content: Readable, count: number): Promise<readonly string[]> {
  const rows: string[][] = [];
  for await (const line of createInterface({ input: content })) {
    if (!line.startsWith('{"key"')) continue;
    const { key, value = '' } = JSON.parse(line.replace(/,$/, '')) as { key: string; value?: string };
    if (rows.push([quote(atob(key)), sizeText(Buffer.byteLength(value, 'base64'))]) === mostListed) break;
  }
  content.destroy();
  if (rows.length === 0) return [];
  return [
    ...table([['key', 'size of the value'], ...rows]),
    ...(count > rows.length ? [`  and ${count - rows.length} more`] : []),
    '',
    'Values can be secrets. --values prints them, --out FILE saves them, and --put writes them to the cluster.',
  ];
}
