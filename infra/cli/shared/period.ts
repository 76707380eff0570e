/** The options of a period, which `logs`, `top` and `history` each take in both spellings. */
import { parseArgs } from 'node:util';
import { reader, readOption, Wrong } from '../../../tasks/input/readers.ts';
import { isNow, readTime } from '../../../tasks/input/timeReaders.ts';
import { refusal } from './options.ts';

const text = { type: 'string' } as const;
const options = { from: text, since: text, to: text, until: text };

/** Returns a time that stays relative, so that the command counts both ends from the same moment. */
const timeOrDuration = reader<string>(
  'a duration such as 1h, or a time with its zone such as 2026-12-17T14:02:10Z',
  (typed) => {
    const ago = isNow(typed) ? '0s ago' : `${typed} ago`;
    if (!(readTime(ago, Date.now()) instanceof Wrong)) return ago;
    const time = readTime(typed, Date.now());
    return time instanceof Wrong ? time : String(typed);
  },
);

/**
 * Returns the arguments with the period in the command's own options, and with `1h ago` for a duration such as `1h`.
 * @param start the command's option for the start. That for the end is `--to`
 * @throws Fault `InvalidInput`, with the option as it was typed
 */
export function respellPeriod(args: readonly string[], start: 'from' | 'since'): readonly string[] {
  const { tokens, values } = parseArgs({ args: [...args], options, strict: false, tokens: true });
  for (const names of [
    ['from', 'since'],
    ['to', 'until'],
  ])
    if (names.every((name) => name in values))
      throw refusal(`--${names.join(' and --')} exclude each other; set only one of them`);
  const respelled = [...args];
  for (const token of tokens.toReversed()) {
    if (token.kind !== 'option' || !Object.hasOwn(options, token.name)) continue;
    // `history` would take that word for its key.
    if (args[token.index + (token.inlineValue ? 1 : 2)] === 'ago')
      throw refusal(`The value of ${token.rawName} needs quotes. Did you mean ${token.rawName} '${token.value} ago'?`);
    const name = ['to', 'until'].includes(token.name) ? 'to' : start;
    const time = readOption(token.rawName, timeOrDuration, token.value ?? '');
    respelled.splice(token.index, token.inlineValue ? 1 : 2, `--${name}=${time}`);
  }
  return respelled;
}
