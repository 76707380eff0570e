/** Keys and names that clients have chosen stay text, wherever a command prints them. */
import { execFileSync } from 'node:child_process';
import { afterEach, expect, jest, test } from '@jest/globals';
import { summarizeNames } from '#model/reports/shortTexts.ts';
import { jsonFormat } from '../../../infra/cli/archive/history/formats.ts';
import { parseCommandLine } from '../../../infra/cli/commands.ts';
import { restoreOutcome, restorePlan } from '../../../infra/cli/restore/view.ts';
import { outcomeText, planText } from '../../../infra/cli/shared/form.ts';
import { jsonText, print, say } from '../../../infra/cli/shared/invocation.ts';
import { screenOn } from '../../../infra/cli/shared/screen.ts';
import { shellWords } from '../../../infra/cli/shared/text.ts';
import { formatValue } from '../../../tasks/input/readers.ts';
import { partly } from '../../partly.ts';

afterEach(() => void jest.restoreAllMocks());

const odd = "a\x1b[31m\r\x7f\x9b\u202e\u2028\u200b\u3164\u{e0041}'\\!$(id)\nforged";
const unprintable = /(?!\n)[\p{C}\p{Zl}\u3164]/u;
const forgedLine = /^\s*forged/m;

/** Returns what a function writes to both streams. */
async function capture(write: () => unknown): Promise<string> {
  let printed = '';
  for (const stream of [process.stdout, process.stderr])
    jest.spyOn(stream, 'write').mockImplementation((text) => {
      printed += text;
      return true;
    });
  await write();
  jest.restoreAllMocks();
  return printed;
}

const lists = { missing: [odd], differing: [odd], skippedKeys: [odd], tooLargeKeys: [odd] };
const put = { written: 2, created: 1, overwritten: 1, skipped: 1, tooLarge: 1, ...lists };
const restored = { object: 'data/keys', keys: 4, at: '2026-12-17T14:02:10.000Z', put };
const context = { cluster: 'etcd', input: { prefix: odd }, typed: (...words: string[]) => shellWords(words) };
const ending = { ...context, file: null, listing: [], beforeMs: 0 };

test.each([
  ['the plan of restore, with its undo', () => planText(restorePlan(restored, context, 0))],
  ['the result of restore', () => outcomeText(restoreOutcome(restored, ending))],
  ['a list of names in a message', () => summarizeNames([odd])],
  ['a value in a refusal', () => formatValue(odd)],
  ['JSON', () => jsonText(restored)],
])('%s', (_, format) => {
  expect(format()).toContain('forged');
  expect(format()).not.toMatch(unprintable);
  expect(format()).not.toMatch(forgedLine);
});

test('JSON keeps the names as they are', () => expect(JSON.parse(jsonText(restored))).toEqual(restored));

test('restore shows the bytes of a key that is not UTF-8', () => {
  const binary = { ...put, skippedKeys: ['/zk/\ufffd'], skippedKeysBase64: [btoa('/zk/\xff')] };
  expect(outcomeText(restoreOutcome({ ...restored, put: binary }, ending))).toContain('"/zk/\\xff"');
});

test.each([
  ['standard output', () => print(odd)],
  ['standard error', () => say(odd)],
  ['the progress', () => screenOn(process.stderr).say(odd)],
])('a message that quotes a name, as one of an earlier agent, cannot control %s', async (_, write) => {
  expect(await capture(write)).not.toMatch(unprintable);
});

test.each([odd, "it's", '=ls', '', 'ä ö'])('a printed command gives a shell the word %j', (word) => {
  expect(shellWords([word])).not.toMatch(/\p{C}|^=/u);
  expect(execFileSync('bash', ['-c', `printf %s ${shellWords([word])}`], { encoding: 'utf8' })).toBe(word);
});

test.each(['history', 'top', 'restore'])('%s leads from a prefix that is not UTF-8 to --hex', async (command) => {
  const script = `"$0" -p 'process.argv[1]' $'/zk/\\xff'`;
  const typed = execFileSync('bash', ['-c', script, process.execPath], { encoding: 'utf8' }).trimEnd();
  expect(await capture(() => parseCommandLine([command, '--prefix', typed]))).toContain('--hex 2f7a6b2fff');
});

test('the page escapes a value and a command, although a browser has no Buffer', () => {
  const expected = [formatValue(odd), shellWords([odd])];
  jest.spyOn(Buffer, 'from').mockImplementation(() => {
    throw new ReferenceError('Buffer is not defined');
  });
  const escaped = [formatValue(odd), shellWords([odd])];
  jest.restoreAllMocks();
  expect(escaped).toEqual(expected);
});

test('the history of a deletion in JSON has a long range once, and not with each key', () => {
  const write = { kind: 'delete', key: 'a', end: `b${'\xff'.repeat(150_000)}` } as const;
  const period = { fromMs: 0, toMs: 1 };
  const format = jsonFormat(period, false);
  const changes = ['a1', 'a2'].map((key) => format.change(partly({ key, client: '', write }), period, null));
  expect(changes.map((text) => text.includes('"range"'))).toEqual([true, false]);
});
