import { expect, test } from '@jest/globals';
import { keysInput } from '../../../tasks/recovery/decide/keysRequest.ts';
import { summarizeKeys } from '../../../tasks/recovery/decide/keysSummary.ts';
import type { Note } from '../../../tasks/recovery/history/log.ts';
import type { Deletions } from '../../../tasks/recovery/keys/findDeletions.ts';
import { judgeUndo, type UndoFacts } from '../../../tasks/recovery/keys/undoDoubts.ts';

const at = (second: number) => new Date(second * 1_000).toISOString();
const between = (from: number, to: number) => ({ fromMs: from * 1_000, toMs: to * 1_000 });
const deletedBetween = (from: number, to: number) => ({
  keys: new Map([['key', { value: '', lease: '', when: between(from, to) }]]),
});
const withNote = (kind: Note['kind']) => ({ notes: [{ kind, ...between(120, 130), reason: 'a reason' }] });

/** The period is from the second 100 to 200. */
function judge(given: Partial<Deletions>, request: UndoFacts['request'] = { put: true, deletedUntil: at(200) }) {
  const found = { keys: new Map(), attempted: 0, v2Requests: 0, leaseEnds: 0, notes: [], unreadable: [], ...given };
  return judgeUndo({ request, period: between(100, 200), found, record: null });
}

test.each([
  [99.5, 200.5, []],
  [98, 100.5, [{ deletedSince: at(98) }, { deletedSince: at(100.5) }]],
  [190, 260, [{ deletedUntil: at(260) }, { deletedUntil: at(190) }]],
  [40, 260, [{ deletedSince: at(40) }, { deletedUntil: at(260) }]],
])('for a deletion between the seconds %d and %d, a refusal names %j', (from, to, times) => {
  expect(judge(deletedBetween(from, to)).refusal?.ways?.map(({ input }) => input) ?? []).toEqual(times);
});

test('a period without an end has the deletions of the last seconds', () => {
  expect(judge(deletedBetween(190, 205), { put: true }).refusal).toBeNull();
});

test.each<Partial<Deletions>>([
  withNote('gap'),
  withNote('restored'),
  withNote('end'),
  withNote('diverged'),
  { ...withNote('attempted'), attempted: 1 },
  { v2Requests: 1 },
  { leaseEnds: 1 },
])('with %j, an undo without keys is incomplete, and does not say that none was deleted', (found) => {
  const { incomplete } = judge(found, { put: true, ignore: ['replay'] });
  const result = { keys: 0, deletedSince: at(100), put: { written: 0, skipped: 0 }, ...(incomplete && { incomplete }) };
  expect(summarizeKeys(result)).toMatchObject({
    isComplete: false,
    summary: expect.stringMatching(/^The result is incomplete/),
  });
});

test('the deletion of one revision needs no exact time', () => {
  expect(judge(deletedBetween(40, 260), { put: true, deletedInRevision: 7 }).refusal).toBeNull();
});

test.each([
  [{ deletedInRevision: 'last' }, 'deletedInRevision is "last"; allowed: '],
  [{ deletedInRevision: 7, to: { revision: 6 } }, 'to must be omitted'],
  [{ deletedInRevision: 7, snapshot: true }, 'snapshot must be omitted'],
  [{ deletedInRevision: 7, put: true, onlyMissing: false }, 'overwrites no key'],
  [{ deletedInRevision: 7, key: 'a', prefix: 'a' }, 'not both'],
])('RestoreKeys refuses %j', (input, message) => expect(() => keysInput.read(input)).toThrow(message));
