import { expect, test } from '@jest/globals';
import {
  archivedBackupKey,
  archiveTime,
  decodeParts,
  encodePart,
  type LogPart,
  logPartKey,
  logPartsAfter,
  parseBackupKey,
  parsePartKey,
} from '#model/formats/archive.ts';
import { field } from '#storage/protobuf/wire.ts';
import { isOfClients } from '#storage/wal/entries.ts';
import { partly } from '../../../partly.ts';
import { message } from '../../../protobuf.ts';

const partWith = (...texts: string[]) =>
  partly<LogPart>({ cluster: 'etcd', entries: texts.map((text) => ({ kind: 2, data: Buffer.from(text) })) });

test('parts that follow each other are decoded as they were encoded, and a truncated one is refused', () => {
  const parts = [partWith('a\nb', 'cd'), partWith('efg')];
  const content = Buffer.concat(parts.map(encodePart));
  expect(decodeParts(content)).toEqual(parts);
  expect(() => decodeParts(content.subarray(0, -1))).toThrow('the part lacks 1 bytes');
});

const v2 = (method: string, path: string) => message([1, Buffer.from(method), Buffer.from(path)]);
const v3 = (kind: number, key: string) => field(kind, message([Buffer.from(key)]));

test.each([
  ['an election', Buffer.alloc(0), false],
  ['a write of 2.x', v2('PUT', '/1/color'), true],
  ['a health check of 2.x', v2('PUT', '/1/health/i-1'), false],
  ['the expiry of v2 keys', v2('SYNC', ''), false],
  ['the expiry of v2 keys without a path', field(2, message([1, Buffer.from('SYNC')])), false],
  ['a v2 write of 3.x', field(2, v2('PUT', '/1/color')), true],
  ['a v2 health check of 3.x', field(2, v2('PUT', '/1/health/i-1')), false],
  ['a read', v3(3, 'color'), false],
  ['a write', v3(4, 'color'), true],
  ['a deletion', v3(5, 'color'), true],
  ['the deletion of a health check', v3(5, 'health/i-1'), false],
  ['an alarm', v3(10, ''), false],
  ['a read of the status of auth', field(1013, Buffer.alloc(0)), false],
  ['a new user', v3(1100, 'shop'), true],
  ['an unreadable request', Buffer.from([0x0f]), true],
])('whether %s has an effect for clients', (_what, request, expected) =>
  expect(isOfClients({ kind: 2, data: message([0, 1, 1, request]) }, ['health/', '/1/health/'])).toBe(expected),
);

test('a change of the membership has an effect for clients, whatever its bytes resemble', () =>
  expect(isOfClients({ kind: 2, data: message([1, 1, 1, v3(3, 'color')]) }, [])).toBe(true));

const part = { archive: 'a', first: 5, last: 12, term: 3, atMs: 1_000.2 };
const backup = { archive: 'a', from: 12, upTo: 14, beganMs: 900.8, atMs: 1_000.2 };
const [partKey, backupKey] = [logPartKey('token', part), archivedBackupKey('token', backup)];

test('the key of a part begins with its last index, and its time is rounded up', () => {
  expect(partKey).toBe('log/token/a/0000000000000012-0000000000000005-3-1001.gz');
  expect([partKey, backupKey].map(parsePartKey)).toEqual([{ ...part, atMs: 1_001, key: partKey }, null]);
});

test('the key of a backup has its indexes, and times that include the whole backup', () => {
  expect(backupKey).toBe('base/token/a/0000000000000012-0000000000000014-900-1001.json');
  expect([backupKey, partKey].map(parseBackupKey)).toEqual([
    { ...backup, beganMs: 900, atMs: 1_001, key: backupKey },
    null,
  ]);
});

test('a list after a backup has only the parts with later entries', () => {
  const after = logPartsAfter('token', backup);
  expect([9, 12, 13, 100].filter((last) => logPartKey('token', { ...part, last }) > after)).toEqual([13, 100]);
});

test('the time in the id of an archive has whole seconds', () =>
  expect(archiveTime(Date.parse('2026-01-31T23:59:58.999Z'))).toBe('20260131T235958Z'));
