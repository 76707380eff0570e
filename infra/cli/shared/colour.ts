/** Colours for a terminal. */

import { styleText } from 'node:util';
import { escapeLines } from '#model/reports/usersText.ts';

export type Style = 'bold' | 'green' | 'yellow' | 'red';

/**
 * Returns the text in a style, if the standard output shows colours. A pipe has no `hasColors`, so it stays plain
 * even with FORCE_COLOR, which `styleText` would follow.
 */
export function paint(style: Style, text: string): string {
  return process.stdout.hasColors?.() ? styleText(style, text) : text;
}

/** What `paint` writes to begin and to end a style. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: these sequences begin with ESC
const colourCodes = /(\x1b\[(?:1|22|3[1239])m)/;

/** Escapes all that is unprintable, except line breaks and the colours of `paint`. */
export function escapeAroundColours(text: string): string {
  const parts = process.stdout.hasColors?.() ? text.split(colourCodes) : [text];
  return parts.map((part, at) => (at % 2 === 0 ? escapeLines(part) : part)).join('');
}
