/** Formats a history piece by piece, since it can be larger than the memory. Pure. */

import { farApartMs } from '#model/data/timeline.ts';
import { shortenBytes } from '#model/reports/shortTexts.ts';
import { printableJson, quote } from '#model/reports/usersText.ts';
import type { Change } from '#storage/apply/apply.ts';
import { isOneKey, noLease, prefixRange, type Range } from '#storage/apply/requests.ts';
import type { Note, Period } from '../../../../tasks/recovery/history/log.ts';
import { outcomeText } from '../../shared/form.ts';
import { countText } from '../../shared/text.ts';
import {
  beginningLines,
  clientText,
  isoText,
  jsonBytes,
  noteJson,
  noteText,
  periodJson,
  periodText,
  sizeText,
  timeText,
} from '../text.ts';
import { type BurstUndo, describeBurstUndo, type Undo } from './undo.ts';
import { createUndoList } from './undoList.ts';

export interface Format {
  begin(): string;
  /** @param undo the same object for all keys of one deletion; null if there is no command */
  change(change: Change, when: Period, undo: Undo | null): string;
  note(note: Note): string;
  /** Only for the text, which has no command for each deletion of a long burst. */
  describeBurst?(undo: BurstUndo): string;
  /** @param hidden number of failed requests that were left out */
  end(notes: readonly Note[], hidden: number): string;
}

const readValue = ({ write }: Change) => (write?.kind === 'put' ? write.value?.toString('latin1') : undefined);
const findWiderRange = ({ write }: Change) => (write === null || isOneKey(write) ? null : write);
const isOpenEnded = ({ end }: Range) => end === prefixRange('').end;
const countValueBytes = ({ write, bytes, key }: Change) => (write?.kind === 'put' ? bytes - key.length : undefined);

/** Of the many keys of one deletion, only the first has a longer range in JSON. */
const mostRepeatedRangeBytes = 4_096;

export function jsonFormat(period: Period, withValues: boolean): Format {
  let count = 0;
  const shownRanges = new WeakSet<Range>();
  function selectRange(change: Change): Range | null {
    const range = findWiderRange(change);
    if (range === null || range.key.length + range.end.length <= mostRepeatedRangeBytes) return range;
    if (shownRanges.has(range)) return null;
    shownRanges.add(range);
    return range;
  }
  return {
    begin: () => `${JSON.stringify(periodJson(period)).slice(0, -1)},"changes":[`,
    change(change, when, undo) {
      const { kind, outcome, key, client, revision, lease, isV2 } = change;
      const range = selectRange(change);
      const value = withValues ? readValue(change) : undefined;
      const fields = {
        after: isoText(when.fromMs),
        at: isoText(when.toMs),
        kind,
        outcome,
        revision,
        ...(client === '' ? { client: null } : jsonBytes('client', client)),
        ...jsonBytes('key', key),
        ...(range && {
          range: { ...jsonBytes('key', range.key), ...(!isOpenEnded(range) && jsonBytes('end', range.end)) },
        }),
        ...(lease !== noLease && { lease }),
        ...(isV2 && { api: 'v2' }),
        valueBytes: countValueBytes(change),
        ...(value !== undefined && jsonBytes('value', value)),
        ...undo,
      };
      return `${count++ === 0 ? '' : ','}\n${printableJson(fields)}`;
    },
    note: () => '',
    end: (notes, hidden) => `\n],"hiddenFailed":${hidden},"notes":${printableJson(notes.map(noteJson), 2)}}\n`,
  };
}

const rangeTexts = new WeakMap<Range, string>();

/** Each key of a deletion repeats this text, so it is made once, and long ends are shortened. */
export const rangeText = (range: Range): string => rangeTexts.getOrInsertComputed(range, describeRange);

function describeRange(range: Range): string {
  const first = quote(shortenBytes(range.key));
  if (prefixRange(range.key).end === range.end) return `prefix ${first}`;
  return `all keys from ${first}${isOpenEnded(range) ? '' : ` to before ${quote(shortenBytes(range.end))}`}`;
}

const rowText = (time: string, client: string, kind: string, rest: string) =>
  `${time.padEnd(20)}  ${client.padEnd(16)}  ${kind.padEnd(16)}  ${rest}\n`;

function changeText(change: Change, { fromMs, toMs }: Period): string {
  const { kind, outcome, key, client, revision, lease, isV2 } = change;
  const range = findWiderRange(change);
  const valueBytes = countValueBytes(change);
  const hasFailed = outcome !== 'applied' && outcome !== 'attempted';
  const details = [
    hasFailed && outcome,
    revision !== null && `revision ${revision}`,
    valueBytes !== undefined && sizeText(valueBytes),
    range && `with ${rangeText(range)}`,
    lease !== noLease && `lease ${lease}`,
    isV2 && 'v2 API',
    toMs - fromMs > farApartMs && `or as early as ${timeText(fromMs)}`,
  ].filter(Boolean);
  const what = outcome === 'applied' ? kind : `${hasFailed ? 'failed' : outcome} ${kind}`;
  return rowText(
    timeText(toMs),
    clientText(client),
    what,
    quote(key) + (details.length === 0 ? '' : `  (${details.join(', ')})`),
  );
}

/** The keys of one request, whose commands follow the last of them. */
interface Pending {
  readonly undo: Undo;
  readonly change: Change;
  readonly when: Period;
  keys: number;
}

/** A transaction can put keys between its deletions. */
function isOf(pending: Pending | null, { revision }: Change, undo: Undo | null): boolean {
  return undo === null ? revision !== null && revision === pending?.change.revision : undo === pending?.undo;
}

function commandLines({ undo: { undo, undoAll, read }, change }: Pending): string {
  const readLabel =
    change.kind === 'lease-end' ? 'read it (its lease is gone)' : 'read the earlier keys (the outcome is unknown)';
  const commands = [
    ['undo', undo],
    ['undo the whole deletion', undoAll],
    [readLabel, read],
  ];
  return commands.map(([label, command]) => (command === undefined ? '' : `  ${label}: ${command}\n`)).join('');
}

/** The archive of a new cluster has its first backup within this time. */
const firstBackupMs = 60_000;
const mostKeysOfDeletion = 10;

/** Counts the keys of a large deletion, and summarizes those after the first ones. */
function createDeletionSummary(mostKeys: number) {
  let deletion: { readonly change: Change; readonly when: Period; readonly keys: number } | null = null;
  return {
    /** Returns whether the change is only counted. */
    hides(change: Change, when: Period): boolean {
      if (change.revision === null || change.outcome !== 'applied' || change.write?.kind === 'put') return false;
      deletion = { change, when, keys: (deletion?.keys ?? 0) + 1 };
      return deletion.keys > mostKeys;
    },
    /** Returns the line for the deletion, unless the next change is of the same request. */
    end(next?: Change): string {
      if (deletion === null || deletion.change.revision === next?.revision) return '';
      const { change, when, keys } = deletion;
      deletion = null;
      if (keys <= mostKeys) return '';
      const rest = `and ${countText(keys - mostKeys, 'more key')}, up to ${quote(change.key)}  (revision ${change.revision}; --all-keys lists them)`;
      return rowText(timeText(when.toMs), clientText(change.client), change.kind, rest);
    },
  };
}

export function textFormat(period: Period, withValues: boolean, withAllKeys = false): Format {
  let count = 0;
  let pending: Pending | null = null;
  const repeated = createUndoList();
  const summary = createDeletionSummary(withAllKeys ? Number.POSITIVE_INFINITY : mostKeysOfDeletion);
  const remarks = [...(period.beginsWithArchive ? beginningLines(period) : ['--from looks further back.'])];
  function flushCommands(): string {
    if (pending === null) return '';
    const { undo, change, when, keys } = pending;
    const lines = commandLines(pending);
    pending = null;
    const what = `${countText(keys, 'key')} deleted by ${clientText(change.client)}`;
    repeated.add({ atMs: when.toMs, keys, what, command: undo.undo, commandForAll: undo.undoAll });
    return lines;
  }
  const flush = () => summary.end() + flushCommands();
  return {
    begin: () => '\n',
    change(change, when, undo) {
      const before = summary.end(change) + (isOf(pending, change, undo) ? '' : flushCommands());
      const head = count++ === 0 ? rowText('time', 'client', 'kind', 'key') : before;
      const value = withValues ? readValue(change) : undefined;
      if (undo !== null) {
        pending ??= { undo, change, when, keys: 0 };
        pending.keys++;
      }
      if (summary.hides(change, when)) return head;
      return head + changeText(change, when) + (value === undefined ? '' : `  value: ${quote(value)}\n`);
    },
    describeBurst(burst) {
      const before = flush();
      repeated.add({ ...burst, atMs: burst.toMs, what: `all ${burst.what}` });
      return `${before}  ${describeBurstUndo(burst)}\n`;
    },
    note(note) {
      const line = `${flush()}-- ${noteText(note)}\n`;
      if (note.kind !== 'attempted') return line;
      const isBeginning = period.beginsWithArchive && note.toMs - period.fromMs < firstBackupMs;
      // The note follows the requests that it concerns.
      if (count > 0 || !isBeginning)
        return `${line}   This does not affect the changes at other times, or their undo commands.\n`;
      remarks.push(`Ends of leases are known from ${timeText(note.toMs)} on.`);
      return '';
    },
    end(_, hidden) {
      const details = [...remarks, ...(hidden === 0 ? [] : [`Failed requests: ${hidden}. --failed shows them.`])];
      const result = `Found ${count === 0 ? 'no change' : countText(count, 'change')} ${periodText(period)}.`;
      return flush() + repeated.format() + outcomeText({ details, result });
    },
  };
}
