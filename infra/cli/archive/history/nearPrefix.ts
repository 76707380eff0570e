/** Finds the prefix that the operator has probably meant, if a history has no change. */
import { decodeUtf8 } from '#model/reports/usersText.ts';
import { shellWords } from '../../shared/text.ts';

export interface PrefixSearch {
  /** Takes the key of a change that the history does not show. */
  see(key: string): void;
  /** Returns a warning, or null if no such key was near. */
  describe(): string | null;
}

/** @param typed with one character for each byte */
export function createPrefixSearch(typed: string): PrefixSearch {
  const otherSlash = typed.startsWith('/') ? typed.slice(1) : `/${typed}`;
  const candidates = [...new Set([typed, otherSlash, typed.toLowerCase()])];
  let found: string | undefined;
  return {
    see(key) {
      found ??= candidates.find((prefix) => key.startsWith(prefix));
    },
    describe: () =>
      found === undefined
        ? null
        : `this history is empty, but --prefix ${shellWords([decodeUtf8(found)])} finds requests in the same period.`,
  };
}
