/** Finds the values of options that the shell has split into words, because their quotes were forgotten. */
import { parseMilliseconds } from '#model/formats/durations.ts';
import { Wrong } from '../../../tasks/input/readers.ts';
import { readTime } from '../../../tasks/input/timeReaders.ts';
import { shellWords } from './text.ts';

/** As `parseArgs` returns it. */
export interface Token {
  readonly kind: string;
  readonly name?: string;
  readonly value?: string | undefined;
}

/**
 * Returns the option at this position with its value in quotes, including as many of the next words as fit.
 * @returns null if it has no value, or none of the next words fits
 */
export function suggestQuotes(tokens: readonly Token[], at: number, fits: (value: string) => boolean): string | null {
  const { name, value } = tokens[at] ?? {};
  if (name === undefined || value === undefined) return null;
  const candidates = [value];
  for (const token of tokens.slice(at + 1)) {
    if (token.kind !== 'positional') break;
    candidates.push(`${candidates.at(-1)} ${token.value}`);
  }
  const meant = candidates.slice(1).findLast(fits);
  return meant === undefined ? null : `${name} ${shellWords([meant])}`;
}

/** A time without its zone counts too: it gets its own refusal once it is quoted. */
export function isTime(text: string): boolean {
  return [text, `${text}Z`].some((one) => !(readTime(one, Date.now()) instanceof Wrong));
}

export function isTimeOrDuration(text: string): boolean {
  return isTime(text) || !Number.isNaN(parseMilliseconds(text));
}
