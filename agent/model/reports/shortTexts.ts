/**
 * Shortens texts and lists that come from the user's data, for the places that AWS limits. Sizes are bytes of JSON, in
 * which one character of a key can take six. Pure.
 */
import { decodeUtf8, encodeUtf8, escapeText, isText } from './usersText.ts';

const omission = '...';
const mostNameBytes = 200;
const mostNames = 50;
const mostListBytes = 3_000;

export function measureJsonBytes(value: string | object): number {
  return Buffer.byteLength(JSON.stringify(value));
}

/** Omits the middle of a text that is too long, because a message ends with what to do next. */
export function shortenText(text: string, mostBytes: number): string {
  if (measureJsonBytes(text) <= mostBytes) return text;
  for (let kept = Math.floor(Math.min(text.length, mostBytes) / 2); kept > 0; kept = Math.floor(kept * 0.9)) {
    const shorter = `${text.slice(0, kept)}${omission}${text.slice(-kept)}`.toWellFormed();
    if (measureJsonBytes(shorter) <= mostBytes) return shorter;
  }
  return omission;
}

/** Shortens a key with one character for each byte. A key that is UTF-8 stays so. */
export function shortenBytes(bytes: string): string {
  return isText(bytes) ? encodeUtf8(shortenText(decodeUtf8(bytes), mostNameBytes)) : shortenText(bytes, mostNameBytes);
}

/** Returns the first names or keys, with long ones shortened. */
export function selectFirstNames(names: readonly string[]): readonly string[] {
  const first = names.slice(0, mostNames).map((name) => shortenText(name, mostNameBytes));
  while (measureJsonBytes(first) > mostListBytes) first.pop();
  return first;
}

/** Returns the first names or keys, escaped, and the number of the others, for a message. */
export function summarizeNames(names: readonly string[]): string {
  const first = selectFirstNames(names.slice(0, mostNames).map((name) => escapeText(name)));
  const more = names.length - first.length;
  return `${first.join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}
