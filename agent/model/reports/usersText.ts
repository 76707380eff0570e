/** Shows keys, values and names. Clients choose their bytes, which must not control a terminal. Pure; linear time. */

/**
 * Control characters, and those that are invisible or change the direction of the text. Runs are limited, because V8
 * needs stack for each character of a match.
 */
const unprintable = /[[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]--[ ]]{1,1024}/gv;

/** @param bytes a string with one character for each byte, as in all functions of this file */
export const decodeUtf8 = (bytes: string): string => Buffer.from(bytes, 'latin1').toString();
export const encodeUtf8 = (text: string): string => Buffer.from(text).toString('latin1');
export const isText = (bytes: string): boolean => encodeUtf8(decodeUtf8(bytes)) === bytes;

/** The local page escapes with these too, and a browser has no Buffer. */
const toEscape = (prefix: string, digits: number, code: number): string =>
  prefix + code.toString(16).padStart(digits, '0');
const escapeAsHex = (bytes: string): string =>
  bytes.replaceAll(/./gs, (byte) => toEscape('\\x', 2, byte.charCodeAt(0)));

const notations = {
  hex: (text: string): string =>
    Array.from(new TextEncoder().encode(text), (byte) => toEscape('\\x', 2, byte)).join(''),
  json: (text: string): string => text.replaceAll(/./gs, (unit) => toEscape('\\u', 4, unit.charCodeAt(0))),
} as const;

/** Writes each unprintable character as `\xNN` for each of its bytes, or as `\uNNNN`. A second call changes nothing. */
export function escapeText(text: string, notation: keyof typeof notations = 'hex'): string {
  return text.replaceAll(unprintable, notations[notation]);
}

/** As `escapeText`, but keeps the line breaks. */
export function escapeLines(text: string, notation?: keyof typeof notations): string {
  return text
    .split('\n')
    .map((line) => escapeText(line, notation))
    .join('\n');
}

/** Returns a plain word as it is, and any other in double quotes with `\xNN`. Parentheses are left to remarks. */
export function quote(bytes: string): string {
  const escaped = bytes.replaceAll(/["\\]/g, '\\$&');
  const text = isText(bytes) ? escapeText(decodeUtf8(escaped)) : escaped.replaceAll(/[^ -~]+/g, escapeAsHex);
  return /^[^ \\(*]+$/.test(text) ? text : `"${text}"`;
}

export const quoteText = (text: string): string => quote(encodeUtf8(text));

/** JSON.stringify escapes only the first 32 control characters. */
export function printableJson(value: unknown, indent?: number): string {
  return escapeLines(JSON.stringify(value, null, indent) ?? String(value), 'json');
}
