/** Finds keys and prefixes that are valid, since etcd allows any bytes, but probably not meant. Pure. */
import type { DeclaredUsers } from '#model/users/declaredUsers.ts';
import { didYouMean, formatValue } from './readers.ts';

export interface Intention {
  readonly why: string;
  readonly meant: string;
  /** Whether the text looks like several keys. */
  readonly isPrefix: boolean;
}

/** The likely text is that without the surplus. */
const mistakes = [
  { surplus: /^\^|(?<=^|\/)\.\*.*|\*.*/gs, why: 'etcd knows no wildcards or patterns', isPrefix: true },
  { surplus: /^\s+|(?<!\s)\s+$/g, why: 'the blanks around it count', isPrefix: false },
  { surplus: /^["']|["']$/g, why: 'the quotes around it count', isPrefix: false },
  { surplus: /(?<=\/), *\/.*/gs, why: 'a comma does not separate prefixes', isPrefix: true },
] as const;

/** Returns null if the text looks like a key or a prefix. */
export function guessIntention(text: string): Intention | null {
  const guesses = mistakes.map(({ surplus, ...guess }) => ({ ...guess, meant: text.replaceAll(surplus, '') }));
  return guesses.find(({ meant }) => meant !== text) ?? null;
}

/** Returns a warning for each prefix that would probably lock its client out. */
export function describeUnlikelyPrefixes(users: DeclaredUsers = {}): readonly string[] {
  return Object.entries(users).flatMap(([name, { read = [], readWrite = [] }]) =>
    [...new Set([...read, ...readWrite])].flatMap((prefix) => {
      const intention = guessIntention(prefix);
      if (intention === null) return [];
      const advice = intention.meant === '' ? 'Write the start of its keys, such as "/".' : didYouMean(intention.meant);
      return `the prefix ${formatValue(prefix)} of the user ${name} is taken literally: ${intention.why}. ${advice}`;
    }),
  );
}
