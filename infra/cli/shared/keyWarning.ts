/** Warns of a key or a prefix that is probably not meant. The command still uses it as it was typed. */
import { formatValue } from '../../../tasks/input/readers.ts';
import { guessIntention } from '../../../tasks/input/unlikelyKeys.ts';
import { say } from './invocation.ts';
import { shellWords } from './text.ts';

/** Node gives a program this character for each byte of an argument that is not UTF-8. A key can also contain it. */
const replacement = '\ufffd';

function describeReplacedBytes(typed: string): string {
  const example = typed.split(replacement).map((part) => Buffer.from(part).toString('hex'));
  return `${formatValue(typed)} has U+FFFD, which replaces bytes that are not UTF-8. history and top take such bytes with --hex, such as --hex ${example.join('ff')} for the byte 0xff. restore takes the prefix before them.`;
}

/** @param word `history` takes its key without an option, and its `--prefix` has no value */
export function warnOfUnlikelyKey({ key, prefix }: Readonly<Record<string, unknown>>, word: string | undefined): void {
  const typed = [key, prefix, word].find((one) => typeof one === 'string');
  if (typed === undefined) return;
  if (typed.includes(replacement)) say(`Warning: ${describeReplacedBytes(typed)}`);
  const isFolder = prefix === undefined && typed.endsWith('/');
  const intention =
    guessIntention(typed) ??
    (isFolder && { why: 'it names one key, and not those below it', meant: typed, isPrefix: true });
  if (!intention) return;
  const option = intention.isPrefix || prefix !== undefined ? '--prefix' : '--key';
  say(
    `Warning: ${formatValue(typed)} is taken literally: ${intention.why}. Did you mean ${shellWords([option, intention.meant])}?`,
  );
}
