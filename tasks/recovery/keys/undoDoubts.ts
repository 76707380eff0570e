/** Decides what each doubt about the history means for an undo of deletions. Pure; times are epoch milliseconds. */
import { exactMs } from '#model/data/timeline.ts';
import type { ArchivedBackupKey, ArchiveRecord } from '#model/formats/archive.ts';
import { type Finding, joinFindings } from '#model/reports/findings.ts';
import { toAmend, type WayOut } from '#model/reports/wayOut.ts';
import type { Doubt } from '../decide/doubtfulData.ts';
import { toRestoreEarlier } from '../decide/refusalWays.ts';
import type { ForEachDoubt, Note, Period } from '../history/log.ts';
import type { CheckedKeys } from '../tasks.ts';
import type { Deletions } from './findDeletions.ts';

export interface UndoFacts {
  readonly request: Pick<CheckedKeys, 'put' | 'dryRun' | 'ignore' | 'deletedUntil' | 'deletedInRevision'>;
  readonly period: Period;
  readonly found: Deletions;
  readonly record: ArchiveRecord | null;
}

interface UndoFinding extends Finding {
  /** `refusal`: no key is returned. `unseen`: why further keys can have been deleted. */
  readonly effect: 'refusal' | 'unseen' | 'warning';
}

export interface UndoVerdict {
  readonly refusal: Finding | null;
  /** As in the result of RestoreKeys. */
  readonly incomplete: string | null;
  readonly warnings: readonly string[];
  /** Of an incomplete result. */
  readonly ways: readonly WayOut[];
}

const mostNamedGaps = 5;
const formatTime = (atMs: number) => new Date(atMs).toISOString();
const findIf = (applies: boolean, effect: UndoFinding['effect'], text: string): UndoFinding[] =>
  applies ? [{ effect, text }] : [];

/** Returns until when the archive has all writes of clients. */
export const getReachedMs = (record: ArchiveRecord | null): number =>
  record === null ? 0 : Date.parse(record.quietUntil ?? record.at);

/** Each gets the notes of its kind, also if there are none. */
const judges: ForEachDoubt<(notes: readonly Note[], facts: UndoFacts) => readonly UndoFinding[]> = {
  gap: describeGaps,
  // A member can have brought deletions into the new cluster that the old one had not archived.
  restored: (notes) => [
    ...describeGaps(notes),
    ...findIf(
      notes.length > 0,
      'warning',
      'the cluster was restored in this period, and the deletions before that count too',
    ),
  ],
  end: (notes, facts) => describeGaps(notes.filter((note) => lacksWritesAtEnd(note, facts))),
  // Each key has its own times. They can also be too far apart between marks that get no note.
  untimed: (_, facts) =>
    facts.request.deletedInRevision === undefined ? [...judgeBeginning(facts), ...judgeEnd(facts)] : [],
  attempted: ([note], { found: { attempted } }) =>
    findIf(attempted > 0, 'unseen', `the outcome of ${attempted} requests to delete is unknown (${note?.reason})`),
  // `listReplayDoubts` has the keys that were found.
  diverged: ([note], { found }) => findIf(note !== undefined && found.keys.size === 0, 'unseen', `${note?.reason}`),
};

export function judgeUndo(facts: UndoFacts): UndoVerdict {
  const { notes, keys, v2Requests, leaseEnds } = facts.found;
  const leasesText = `keys that were deleted with their lease cannot be restored: ${leaseEnds}`;
  const findings = [
    ...Object.entries(judges).flatMap(([kind, judge]) =>
      judge(
        notes.filter((note) => note.kind === kind),
        facts,
      ),
    ),
    ...findIf(leaseEnds > 0, 'warning', leasesText),
  ];
  const listTexts = (effect: UndoFinding['effect']) =>
    findings.filter((one) => one.effect === effect).map(({ text }) => text);
  const unseen = listTexts('unseen').join(', and ');
  // Leases end all the time. That only makes an undo incomplete if nothing else explains the missing keys.
  const hasOnlyLeaseEnds = leaseEnds > 0 && keys.size === 0 && (facts.request.put || facts.request.dryRun);
  const causes = [
    unseen !== '' && `further keys can have been deleted, because ${unseen}`,
    v2Requests > 0 &&
      'clients have requested deletions through the v2 API, whose keys return only with the whole cluster',
    hasOnlyLeaseEnds && leasesText,
  ];
  const refusals = findings.filter(({ effect }) => effect === 'refusal');
  return {
    refusal: refusals.length === 0 ? null : joinFindings(refusals),
    incomplete: causes.filter(Boolean).join('; ') || null,
    warnings: listTexts('warning'),
    ways: unseen === '' ? [] : [toRestoreEarlier(undefined, 'restore the keys that existed at one time')],
  };
}

function describeGaps(notes: readonly Note[]): readonly UndoFinding[] {
  return notes.slice(0, mostNamedGaps).map(({ fromMs, toMs }) => ({
    effect: 'unseen',
    text: `the archive has no WAL from ${formatTime(fromMs)} to ${formatTime(toMs)}`,
  }));
}

/** The log of an idle cluster ends with its last write, and only the record knows that none has followed. */
function lacksWritesAtEnd({ fromMs }: Note, { record, period: { toMs } }: UndoFacts): boolean {
  if (record === null || getReachedMs(record) < toMs - exactMs) return true;
  return fromMs < Math.min(Date.parse(record.at), toMs) - exactMs;
}

/** Returns the doubt of a search whose replay differs from the members, or none. */
export function listReplayDoubts({ notes }: Deletions, backups: readonly ArchivedBackupKey[]): readonly Doubt[] {
  const note = notes.find(({ kind }) => kind === 'diverged');
  if (note === undefined) return [];
  const text = `${note.reason}, so some of these keys and values can be wrong`;
  const replayed = backups.find(({ beganMs }) => beganMs === note.fromMs);
  return [{ kind: 'replay', text, soundAt: replayed === undefined ? null : formatTime(replayed.atMs) }];
}

/** The keys whose deletion can lie on either side of one end of the period, and the times that enclose them. */
interface UntimedKeys extends Period {
  readonly count: number;
}

function findUntimedKeys({ keys }: Deletions, mayBeOutside: (when: Period) => boolean): UntimedKeys | null {
  let untimed = { count: 0, fromMs: Infinity, toMs: 0 };
  for (const { when } of keys.values())
    if (mayBeOutside(when))
      untimed = {
        count: untimed.count + 1,
        fromMs: Math.min(untimed.fromMs, when.fromMs),
        toMs: Math.max(untimed.toMs, when.toMs),
      };
  return untimed.count === 0 ? null : untimed;
}

function judgeBeginning({ found, period }: UndoFacts): readonly UndoFinding[] {
  const untimed = findUntimedKeys(found, ({ fromMs }) => fromMs < period.fromMs - exactMs);
  if (untimed === null) return [];
  return [refuseTime('deletedSince', untimed, untimed.fromMs, untimed.toMs < period.toMs ? untimed.toMs : null)];
}

/** A period without `deletedUntil` has every deletion so far. */
function judgeEnd({ found, period, request }: UndoFacts): readonly UndoFinding[] {
  const untilMs = request.deletedUntil === undefined ? Infinity : Date.parse(request.deletedUntil);
  const untimed = findUntimedKeys(found, ({ toMs }) => toMs > untilMs + exactMs);
  if (untimed === null) return [];
  return [refuseTime('deletedUntil', untimed, untimed.toMs, untimed.fromMs > period.fromMs ? untimed.fromMs : null)];
}

/** @param excludingMs null if nothing would be left of the period */
function refuseTime(
  field: 'deletedSince' | 'deletedUntil',
  { count, fromMs, toMs }: UntimedKeys,
  includingMs: number,
  excludingMs: number | null,
): UndoFinding {
  const side = field === 'deletedSince' ? 'before' : 'after';
  const text = `${count} of the keys may have been deleted ${side} the period, because the archive has no exact times from ${formatTime(fromMs)} to ${formatTime(toMs)}`;
  const toMove = (verb: string, atMs: number) =>
    toAmend(`${verb} the keys that may have been deleted ${side} the period`, { [field]: formatTime(atMs) });
  const ways = [toMove('include', includingMs), ...(excludingMs === null ? [] : [toMove('leave out', excludingMs)])];
  return { effect: 'refusal', text, ways };
}
