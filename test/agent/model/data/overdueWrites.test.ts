import { expect, test } from '@jest/globals';
import { compareWithNotes, createOverdueFollowing, describeLateArchive } from '#model/data/overdueWrites.ts';
import type { Coverage, OverdueWrite, PresenceRecord } from '#model/record/presence.ts';
import { partly } from '../../../partly.ts';

/** The archive ends at the entry 36, at the second 100. */
const stuck: Coverage = { clusterId: 'c', index: 36, untilMs: 100_000, next: 'write' };
const overdueWrite: OverdueWrite = { clusterId: 'c', term: 2, index: 80, atMs: 150_000 };
const ofLeader = (second: number, coverage: Partial<Coverage> = {}) => ({
  at: new Date(second * 1_000).toISOString(),
  progress: { term: 2, commit: 234 },
  coverage: { ...stuck, ...coverage },
});

test.each<[string, string, readonly object[] | null, object]>([
  ['the note of a leader of an earlier release', 'lost', [ofLeader(170)], {}],
  ['the note of a former leader', 'lost', [{ overdueWrite }], {}],
  ['a survivor with only the first writes', 'lost', [{ overdueWrite }], { lastIndex: 79 }],
  ['a survivor with entries that were replaced', 'lost', [{ overdueWrite }], { lastIndex: 300, lastTerm: 1 }],
  ['a survivor with all entries', 'none', [{ overdueWrite, ...ofLeader(170) }], { lastIndex: 234 }],
  ['a survivor that may lack only health checks', 'unknown', [{ overdueWrite, ...ofLeader(170) }], { lastIndex: 80 }],
  ['the usual last seconds', 'none', [ofLeader(104)], {}],
  ['an idle cluster', 'none', [ofLeader(170, { index: 234, untilMs: 169_000, next: 'nothing' })], {}],
  ['an archive that has caught up', 'none', [{ overdueWrite }, ofLeader(170, { untilMs: 169_000 })], {}],
  ['a note of the cluster before a recovery', 'none', [ofLeader(170, { clusterId: 'old' })], {}],
  ['entries that no agent has read', 'unknown', [ofLeader(170, { next: 'unread' })], {}],
  ['an archive that waits for its first backup', 'unknown', [ofLeader(170, { index: 0 })], {}],
  ['a write of the cluster before a recovery', 'none', [{ overdueWrite: { ...overdueWrite, clusterId: 'old' } }], {}],
  ['the note of a follower', 'none', [{ ...ofLeader(170), coverage: undefined }], {}],
  ['a survivor without entries before the first backup', 'unknown', [ofLeader(170, { index: 0 })], { lastIndex: 0 }],
  ['a table that does not answer', 'unknown', null, {}],
])('the verdict for %s is %s', (_, verdict, given, end) => {
  const notes = partly<readonly PresenceRecord[] | null>(given);
  const late = compareWithNotes(
    { lastTerm: 2, lastIndex: 36, ...end },
    { notes, clusterId: 'c', archivedUntilMs: 100_000 },
  );
  expect(late.verdict).toBe(verdict);
});

test('the newest overdue write is kept without the leadership, until the archive has it', () => {
  const follow = createOverdueFollowing();
  const sampleAt = (second: number, commit: number, revision: number) => ({
    clusterId: 'c',
    term: 2,
    commit,
    revision,
    atMs: second * 1_000,
  });
  expect(follow(null, stuck, sampleAt(104, 40, 2))).toBeNull();
  const first = follow(null, stuck, sampleAt(106, 50, 3));
  const newest = follow(first, stuck, sampleAt(112, 60, 3));
  expect([first?.index, newest?.index]).toEqual([37, 41]);
  expect([follow(newest, stuck, null), follow(newest, null, null)]).toEqual([newest, newest]);
  expect(follow(newest, { ...stuck, index: 41 }, null)).toBeNull();
  expect(follow(newest, { ...stuck, clusterId: 'new' }, null)).toBeNull();
});

test.each([
  [[{ overdueWrite }, ofLeader(170)], /00:01:40.*00:02:50/],
  [null, /00:01:40.*cannot be read/],
])('the operator learns for which time the archive was late (%#)', (notes, text) => {
  const late = compareWithNotes(null, partly({ notes, clusterId: undefined, archivedUntilMs: 100_000 }));
  expect(describeLateArchive(late)).toMatch(text);
});
