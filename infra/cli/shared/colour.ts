/** Colours for a terminal. */
import { styleText } from 'node:util';

export type Style = 'bold' | 'green' | 'yellow' | 'red';

/**
 * Returns the text in a style, if the standard output shows colours. `hasColors` respects NO_COLOR and TERM=dumb, which
 * `styleText` does only from Node 22.13 on. A pipe does not have that method.
 */
export function paint(style: Style, text: string): string {
  return process.stdout.hasColors?.() ? styleText(style, text) : text;
}
