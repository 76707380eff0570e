/** Formats keys, names and notes. Clients choose their bytes, which must not control a terminal. Pure. */
import { isUtf8 } from 'node:buffer';
import type { ForEachDoubt, Note, Period } from '../../../tasks/recovery/history/log.ts';
import { bytesText } from '../shared/text.ts';

/** Control characters, and those that are invisible or change the direction of the text. */
export const unprintable = /(?! )[\p{C}\p{Z}]/gu;

/** @param bytes a string with one character for each byte, as in all functions of this file */
export const decodeUtf8 = (bytes: string) => Buffer.from(bytes, 'latin1').toString();
export const isText = (bytes: string) => isUtf8(Buffer.from(bytes, 'latin1'));
export const escapeAsHex = (bytes: Buffer) => bytes.toString('hex').replaceAll(/../g, '\\x$&');

/** Returns a plain word as it is, and any other in double quotes with `\xNN`. Parentheses are left to remarks. */
export function quote(bytes: string): string {
  const escaped = bytes.replaceAll(/["\\]/g, '\\$&');
  const text = isText(bytes)
    ? decodeUtf8(escaped).replaceAll(unprintable, (one) => escapeAsHex(Buffer.from(one)))
    : escaped.replaceAll(/[^ -~]/g, (one) => escapeAsHex(Buffer.from(one, 'latin1')));
  return /^[^ \\(*]+$/.test(text) ? text : `"${text}"`;
}

export const clientText = (client: string) => (client === '' ? '(no name)' : quote(client));

/** Returns the field of a JSON object, and also `NAMEBase64` if the bytes are not UTF-8. */
export function jsonBytes(name: string, bytes: string): Readonly<Record<string, string>> {
  return { [name]: decodeUtf8(bytes), ...(!isText(bytes) && { [`${name}Base64`]: btoa(bytes) }) };
}

/** JSON.stringify escapes only the first 32 control characters. */
export function printableJson(value: unknown, indent?: number): string {
  const escaped = (one: string) => Buffer.from(one, 'utf16le').swap16().toString('hex').replaceAll(/.{4}/g, '\\u$&');
  return JSON.stringify(value, null, indent).replaceAll(unprintable, (one) => (one === '\n' ? one : escaped(one)));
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
  gap: 'Gap %: the archive has no log',
  restored: 'Gap %: the cluster was restored, which can undo earlier changes and end leases',
  end: 'No log %: clients wrote nothing, or their writes are not archived yet',
  untimed: 'No exact times %: clients wrote while no agent noted the time',
  attempted: 'Unknown outcomes %: requests count as attempted, and ends of leases are missing',
  diverged: 'The outcomes % can be wrong',
};

export function noteText(note: Note): string {
  const reason = note.reason === undefined ? '' : ` (${note.reason.replaceAll(unprintable, '?')})`;
  return `${noteTexts[note.kind].replace('%', periodText(note))}${reason}.`;
}

export const noteJson = (note: Note) => ({ kind: note.kind, ...periodJson(note), text: noteText(note) });
