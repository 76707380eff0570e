/** The undo commands of `history` where a real archive is hard to get: after a recovery, and for very many deletions. */
import { Readable } from 'node:stream';
import { expect, test } from '@jest/globals';
import { archivedBackupKey } from '#model/formats/archive.ts';
import type { Change } from '#storage/apply/apply.ts';
import { prefixRange, requestedRange } from '#storage/apply/requests.ts';
import { jsonFormat, textFormat } from '../../../../infra/cli/archive/history/formats.ts';
import { prepareUndo } from '../../../../infra/cli/archive/history/undo.ts';
import type { Bucket } from '../../../../tasks/recovery/history/bucket.ts';
import type { Stretch } from '../../../../tasks/recovery/history/log.ts';
import { partly } from '../../../partly.ts';

const when = partly<Stretch>({ archive: 'first', fromMs: 5_000, toMs: 6_000 });

function deletion(key: string, revision: number): Change {
  const write = { kind: 'delete', ...requestedRange(key), readsPrevious: false } as const;
  const sizes = { bytes: 0, bytesBefore: 1, lease: '' };
  return { kind: 'delete', outcome: 'applied', key, client: 'job', write, request: [write], revision, ...sizes };
}

/** A recovery has returned to revision 20 without raising it. */
function prepareAfterRecovery() {
  const place = (archive: string, atMs: number) => ({ archive, from: 1, upTo: 1, beganMs: atMs, atMs });
  const revisions = new Map([
    [archivedBackupKey('token', place('first', 1_000)), 10],
    [archivedBackupKey('token', place('second', 9_000)), 20],
  ]);
  const bucket = partly<Bucket>({
    list: () => Readable.from([...revisions.keys()].map((key) => ({ key, bytes: 1 }))),
    open: async (key: string) => Readable.from([JSON.stringify({ lastRevision: revisions.get(key) })]),
  });
  return prepareUndo(bucket, { data: 'data' }, prefixRange('/'));
}

test('a revision that a recovery has used again comes with the time of its deletion', async () => {
  const writeUndo = await prepareAfterRecovery();
  expect(writeUndo(deletion('/a', 20), when).undo).not.toContain('--deleted-since');
  expect(writeUndo(deletion('/a', 21), when).undo).toMatch(/revision 21 --deleted-since \S+04\.999Z --deleted-until /);
});

test('a deletion with an unknown outcome gets no command that writes', async () => {
  const { request: _, ...requested } = deletion('/a', 0);
  const commands = (await prepareAfterRecovery())({ ...requested, outcome: 'attempted', revision: null }, when);
  expect(commands).toEqual({ read: expect.not.stringContaining('--put') });
});

test.each([
  ['a binary key', `/zk/${'\xff\x80'.repeat(700_000)}`, '--prefix /zk/ '],
  ['a key that ends within a character', '/zk/\xc3\xa4\xef\xbf', "--prefix '/zk/ä' "],
  ['a key that no input can hold', `/${'k'.repeat(1_400_000)}`, '--prefix /kkk'],
])('%s with a lease gets a command that can be typed', async (_, key, scope) => {
  const { request: __, ...change } = deletion(key, 2);
  const { read = '' } = (await prepareAfterRecovery())({ ...change, kind: 'lease-end', write: null }, when);
  // Linux: MAX_ARG_STRLEN
  expect([read.includes(scope), read.length < 131_072]).toEqual([true, true]);
});

test('the end of a history has the largest deletion, also after many small ones', () => {
  const format = textFormat(when, false);
  const large = { undo: 'the large one' };
  for (const key of ['/a', '/b']) format.change(deletion(key, 2), when, large);
  for (let revision = 3; revision <= 500; revision++)
    format.change(deletion('/c', revision), when, { undo: `small ${revision}` });
  const end = format.end([], 0);
  expect(end).toMatch(/the large one[\s\S]*small 500/);
  expect(end.split('\n').length).toBeLessThan(50);
});

test('a large deletion has ten keys and a summary above its command, and every key on request', () => {
  const undo = { undo: 'the large one' };
  const keys = Array.from({ length: 500 }, (_, at) => `/many/${at + 100}`);
  const print = (format: ReturnType<typeof textFormat>) =>
    keys.map((key) => format.change(deletion(key, 2), when, undo)).join('') +
    format.change(deletion('/next', 3), when, null) +
    format.end([], 0);
  const countKeys = (text: string) => new Set(text.match(/\/many\/\d+/g)).size;
  const text = print(textFormat(when, false));
  expect(text).toMatch(
    /\/many\/109 .*\n.* and 490 more keys, up to \/many\/599 .*\n {2}undo: the large one\n.* \/next /,
  );
  expect(text).toMatch(/500 keys deleted by job.*Found 501 changes/s);
  expect([text, print(textFormat(when, false, true)), print(jsonFormat(when, false))].map(countKeys)).toEqual([
    11, 500, 500,
  ]);
});
