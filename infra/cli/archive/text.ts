/** Formats names, times and notes. Keys and names have one character for each byte. Pure. */
import { decodeUtf8, escapeText, isText, quote } from '#model/reports/usersText.ts';
import type { ForEachDoubt, Note, Period } from '../../../tasks/recovery/history/log.ts';
import { bytesText } from '../shared/text.ts';

export const clientText = (client: string) => (client === '' ? '(no name)' : quote(client));

/** Returns the field of a JSON object, and also `NAMEBase64` if the bytes are not UTF-8. */
export function jsonBytes(name: string, bytes: string): Readonly<Record<string, string>> {
  return { [name]: decodeUtf8(bytes), ...(!isText(bytes) && { [`${name}Base64`]: btoa(bytes) }) };
}

export const isoText = (atMs: number) => new Date(Math.ceil(atMs)).toISOString();
export const timeText = (atMs: number) => `${isoText(atMs).slice(0, -5)}Z`;
export const periodText = ({ fromMs, toMs }: Period) => `from ${timeText(fromMs)} to ${timeText(toMs)}`;
/** Says where a period begins, if that is not where the operator has asked. */
export const beginningLines = ({ fromMs, beginsWithArchive }: Period) =>
  beginsWithArchive ? [`The archive begins at ${timeText(fromMs)}, so nothing earlier is known.`] : [];
export const periodJson = ({ fromMs, toMs }: Period) => ({ from: isoText(fromMs), to: isoText(toMs) });
export const sizeText = (bytes: number) => (bytes < 10_240 ? `${Math.round(bytes)} B` : bytesText(bytes));

const noteTexts: ForEachDoubt<string> = {
  gap: 'Gap %: the archive has no WAL',
  restored: 'Gap %: the cluster was restored, which can undo earlier changes and end leases',
  end: 'No WAL %: clients wrote nothing, or their writes are not archived yet',
  untimed: 'No exact times %: clients wrote while no agent noted the time',
  attempted: 'Unknown outcomes %: requests count as attempted, and ends of leases are missing',
  diverged: 'The outcomes % can be wrong',
};

export function noteText(note: Note): string {
  const reason = note.reason === undefined ? '' : ` (${escapeText(note.reason)})`;
  return `${noteTexts[note.kind].replace('%', periodText(note))}${reason}.`;
}

export const noteJson = (note: Note) => ({ kind: note.kind, ...periodJson(note), text: noteText(note) });
