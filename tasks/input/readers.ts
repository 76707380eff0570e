/**
 * Reads values as people type them, for settings, options and the inputs of state machines. A reader is a valibot
 * schema. The message of its issue continues "allowed: ", and ends with the cause and the nearest right form. Pure.
 */

import { distance } from 'fastest-levenshtein';
import * as v from 'valibot';
import { Fault } from '#model/reports/faults.ts';
import { printableJson } from '#model/reports/usersText.ts';
import { regionName } from '#model/rules/regions.ts';

/** Characters of a value that a message repeats. */
const longestShown = 100;

/** The result for a value that is refused. */
export class Wrong {
  /** Sentences with the cause and the nearest right form. */
  readonly hint: string;

  constructor(...sentences: readonly string[]) {
    this.hint = sentences.filter((sentence) => sentence !== '').join(' ');
  }
}

/** @param read gets strings without the blanks around them */
export function reader<Value, Typed = Value>(allowed: string, read: (value: unknown) => Value | Wrong) {
  return v.pipe(
    v.custom<Typed>(() => true, allowed),
    v.rawTransform<Typed, Value>(({ dataset: { value }, addIssue, NEVER }) => {
      const result = read(typeof value === 'string' ? value.trim() : value);
      if (!(result instanceof Wrong)) return result;
      addIssue({ message: result.hint === '' ? allowed : `${allowed}. ${result.hint}` });
      return NEVER;
    }),
  );
}

/**
 * Returns the value of a command's option.
 * @throws Fault `InvalidInput`
 */
export function readOption<Value>(option: string, schema: v.GenericSchema<unknown, Value>, text: string): Value {
  const read = v.safeParse(schema, text);
  if (read.success) return read.output;
  throw new Fault('InvalidInput', `${option} is '${shorten(text)}'; allowed: ${read.issues[0].message}`);
}

export function whole(least: number, most: number) {
  const allowed = `a whole number from ${least} to ${most}`;
  return reader<number>(allowed, (value) => parseWhole(value, least, most) ?? new Wrong());
}

/** For readers that accept a whole number among other values. */
export function parseWhole(value: unknown, least: number, most: number): number | null {
  const number = typeof value === 'string' && /^\d+$/.test(value.trim()) ? Number(value) : value;
  return typeof number === 'number' && Number.isInteger(number) && number >= least && number <= most ? number : null;
}

export const boolean = reader<boolean>('true or false', (value) => {
  const word = normalizeWord(value);
  if (word === 'true' || word === 'false') return word === 'true';
  if (/^(1|y|yes|on)$/.test(word)) return new Wrong(didYouMean(true));
  return new Wrong(/^(0|n|no|off)$/.test(word) ? didYouMean(false) : '');
});

/** Case and separators between words do not matter: "roll-back" is `rollBack`. */
export function choice<const Value extends string | number>(values: readonly Value[], allowed = joinWithOr(values)) {
  return reader<Value>(allowed, (value) => {
    const word = normalizeWord(value);
    const words = values.filter((one) => typeof one === 'string');
    return values.find((one) => normalizeWord(one) === word) ?? new Wrong(didYouMean(findNearest(word, words)));
  });
}

function joinWithOr(values: readonly unknown[]): string {
  const all = values.map(formatValue);
  return all.length < 2 ? all.join('') : `${all.slice(0, -1).join(', ')} or ${all.at(-1)}`;
}

/** @param tidy converts other spellings of the same name */
export function name(form: RegExp, allowed: string, tidy = (text: string) => text) {
  return reader<string>(allowed, (value) => {
    if (typeof value !== 'string')
      return new Wrong(typeof value === 'number' && form.test(String(value)) ? 'Write it in quotes.' : '');
    const text = tidy(value);
    if (form.test(text)) return text;
    const lower = text.toLowerCase();
    const near = [lower, lower.replaceAll(/[\s_]+/g, '-'), lower.slice(0, -1)].find((one) => form.test(one));
    return new Wrong(didYouMean(near ?? null));
  });
}

export const clusterName = name(/^[a-z][a-z0-9-]{0,27}$/, 'the name of the cluster');

export const region = name(regionName, 'a region such as eu-west-1');

/** DNS ignores case (RFC 4343), and Route 53 prints names with their final dot. */
export const domainName = name(
  /^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/,
  'a domain name such as etcd.internal',
  (text) => text.toLowerCase().replace(/\.$/, ''),
);

/** Route 53 prints ids as `/hostedzone/Z...`. */
export const zoneId = name(/^Z[A-Z0-9]{1,31}$/, 'the id of a hosted zone, Z...', (text) =>
  text.replace(/^\/?hostedzone\//, ''),
);

/** A single string counts as a list of one. */
export function list<Item extends v.GenericSchema>(item: Item, allowed: string) {
  const items = reader<v.InferInput<Item>[]>(allowed, (value) => {
    if (Array.isArray(value)) return value;
    return typeof value === 'string' && value !== '' ? [value] : new Wrong();
  });
  return v.pipe(items, v.array(item, allowed));
}

/** Returns the candidate that the word is probably a misspelling or the beginning of; null if there is none. */
export function findNearest(typed: string, candidates: readonly string[]): string | null {
  const word = normalizeWord(typed).slice(0, longestShown);
  const [best] = candidates
    .map((candidate) => ({ candidate, edits: distance(word, normalizeWord(candidate)) }))
    .sort((a, b) => a.edits - b.edits);
  if (best !== undefined && best.edits <= word.length / 3) return best.candidate;
  return candidates.find((candidate) => word.length >= 3 && normalizeWord(candidate).startsWith(word)) ?? null;
}

/** Returns a sentence; an empty one for null. */
export function didYouMean(value: unknown): string {
  return value === null ? '' : `Did you mean ${formatValue(value)}?`;
}

/** Returns a value as JSON, short enough for a message. */
export function formatValue(value: unknown): string {
  return shorten(printableJson(value));
}

export function shorten(text: string): string {
  return text.length > longestShown ? `${text.slice(0, longestShown)}...` : text;
}

/** Returns a scalar in lower case, without separators between words. Lists and objects are empty. */
function normalizeWord(value: unknown): string {
  const text = typeof value === 'object' ? '' : String(value);
  return text.toLowerCase().replaceAll(/(?<=[a-z])[ _-](?=[a-z])/g, '');
}
