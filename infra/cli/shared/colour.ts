/** Colours for a terminal. */
import { styleText } from 'node:util';

export type Style = 'bold' | 'green' | 'yellow' | 'red';

/**
 * Returns the text in a style, if the standard output shows colours. A pipe has no `hasColors`, so it stays plain
 * even with FORCE_COLOR, which `styleText` would follow.
 */
export function paint(style: Style, text: string): string {
  return process.stdout.hasColors?.() ? styleText(style, text) : text;
}
