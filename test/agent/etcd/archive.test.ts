import { expect, test } from 'vitest';
import { decodeParts, encodePart, isOfClients, type LogPart } from '#etcd/archive.ts';
import { field, message } from '#etcd/walFile.ts';

const partWith = (...texts: string[]) =>
  ({ cluster: 'etcd', entries: texts.map((text) => ({ kind: 2, data: Buffer.from(text) })) }) as unknown as LogPart;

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
  ['a v2 write of 3.x', field(2, v2('PUT', '/1/color')), true],
  ['a v2 health check of 3.x', field(2, v2('PUT', '/1/health/i-1')), false],
  ['a read', v3(3, 'color'), false],
  ['a write', v3(4, 'color'), true],
  ['a deletion', v3(5, 'color'), true],
  ['the deletion of a health check', v3(5, 'health/i-1'), false],
  ['an alarm', v3(10, ''), false],
  ['an unreadable request', Buffer.from([0x0f]), true],
])('whether %s has an effect for clients', (_what, request, expected) =>
  expect(isOfClients({ kind: 2, data: message([0, 1, 1, request]) }, ['health/', '/1/health/'])).toBe(expected),
);

test('a change of the membership has an effect for clients, whatever its bytes resemble', () =>
  expect(isOfClients({ kind: 2, data: message([1, 1, 1, v3(3, 'color')]) }, [])).toBe(true));
