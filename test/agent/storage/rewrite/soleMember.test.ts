import { expect, test } from '@jest/globals';
import { bytesIn, fieldsOf, numberIn } from '#storage/protobuf/wire.ts';
import {
  applyMembershipChanges,
  buildDisableAuthEntry,
  buildSoleMemberEntries,
  parseMembershipChange,
} from '#storage/rewrite/soleMember.ts';
import { parseEntryPlace } from '#storage/wal/records.ts';

const configuration = (voters: readonly bigint[], learners: readonly bigint[] = []) => ({
  voters: new Set(voters),
  learners: new Set(learners),
});
const sole = { member: 1n, peerUrl: 'http://10.0.0.1:2380', term: 7, lastIndex: 40 };

/** Index, type (0 add voter, 1 remove, 2 update), member and context. */
const changes = (before: ReturnType<typeof configuration>) =>
  buildSoleMemberEntries(before, sole).map((entry) => {
    const change = bytesIn(fieldsOf(entry.data), 4);
    const context = bytesIn(fieldsOf(change), 4).toString();
    const { index, type, member } = parseMembershipChange(entry) ?? { index: 0, type: 0, member: 0n };
    expect(parseEntryPlace(entry)).toEqual({ term: 7, index });
    return [index, type, member, context];
  });

test('all other members are removed, then the member gets its peer URL', () => {
  expect(changes(configuration([1n, 2n], [3n]))).toEqual([
    [41, 1, 2n, ''],
    [42, 1, 3n, ''],
    [43, 2, 1n, '{"id":1,"peerURLs":["http://10.0.0.1:2380"]}'],
  ]);
});

test('a learner becomes a voter first, since raft must never be without one', () => {
  expect(changes(configuration([2n], [1n])).slice(0, 2)).toEqual([
    [41, 0, 1n, '{"id":1,"peerURLs":["http://10.0.0.1:2380"],"isPromote":true}'],
    [42, 1, 2n, ''],
  ]);
});

test('a member that was removed cannot recover the cluster', () => {
  expect(() => changes(configuration([2n, 3n]))).toThrow('the member 1 was removed from its cluster');
});

test('the configuration follows the changes in the log', () => {
  const change = (type: number, member: bigint) => ({ index: 0, type, member });
  const after = applyMembershipChanges(configuration([1n, 2n]), [
    change(3, 4n),
    change(1, 2n),
    change(0, 4n),
    change(3, 5n),
    change(2, 1n),
  ]);
  expect(after).toEqual(configuration([1n, 4n], [5n]));
});

test('membership changes have the entry type 1 of raft', () => {
  const entries = buildSoleMemberEntries(configuration([1n, 2n]), sole);
  expect(entries.map(({ data }) => numberIn(fieldsOf(data), 1))).toEqual([1, 1]);
});

test('auth is disabled by an ordinary entry: the empty request 1011, with the user root in the header 100', () => {
  const entry = buildDisableAuthEntry({ term: 7, index: 41 });
  expect([parseEntryPlace(entry), parseMembershipChange(entry)]).toEqual([{ term: 7, index: 41 }, null]);
  const request = fieldsOf(bytesIn(fieldsOf(entry.data), 4));
  expect(bytesIn(fieldsOf(bytesIn(request, 100)), 2).toString()).toBe('root');
  expect(request[1011]).toHaveLength(0);
});
