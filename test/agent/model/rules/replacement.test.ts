import { describe, expect, test } from '@jest/globals';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import {
  type ClusterAround,
  type FailingMember,
  whyClusterKeepsData,
  whyInstanceKeepsData,
} from '#model/rules/replacement.ts';
import { knownMember } from '../members.ts';

const hourMs = 3_600_000;
const failing: FailingMember = {
  ownId: 'a',
  cause: 'other',
  failures: 8,
  freeBytes: 10_000_000_000,
  hostProblem: null,
  replaced: null,
  wasVoter: true,
};
/** The data was replaced so many hours ago. */
const hoursAgo = (hours: number) => ({ replaced: { memberId: 'old', sinceMs: hours * hourMs } });
const member = (id: string, facts: Partial<KnownMember> = {}) =>
  knownMember(`i-${id}`, { id, healthy: id !== 'a', ...facts });
const around: ClusterAround = {
  members: [member('a'), member('b'), member('c')],
  sinceChangeMs: 60_000,
};

describe('data of an etcd that fails at each start', () => {
  test.each<[string, Partial<FailingMember>, RegExp | null]>([
    ['is replaced after 8 failed starts, for any output of etcd', {}, null],
    ['is kept after 7', { failures: 7 }, /not failed often enough/],
    ['is replaced at once if etcd reports damaged data', { cause: 'corrupt', failures: 1 }, null],
    ['is kept on a full disk', { cause: 'diskFull' }, /no room/],
    ['is kept if a new member would have no space', { freeBytes: 192 * 1024 ** 2 - 1 }, /no room/],
    ['is replaced with 192 MiB of space', { freeBytes: 192 * 1024 ** 2 }, null],
    ['is replaced if the space is unknown', { freeBytes: null }, null],
    ['is kept while another process uses its port', { hostProblem: 'another process listens' }, /another process/],
    ['is kept however often etcd refuses a flag', { cause: 'flag', failures: 20 }, /flags/],
    ['is kept after a failed consistency check', { cause: 'inconsistent', failures: 20 }, /differs/],
    ['is kept if etcd also failed with fresh data', { ...hoursAgo(1), wasVoter: false }, /fails with the new data too/],
    ['is kept for a day if the damage is not proven', hoursAgo(23), /its disk may be failing/],
    ['is replaced again after a day', hoursAgo(24), null],
    ['is kept if the clock was set back', hoursAgo(-1), /less than a day/],
    [
      'is replaced again if etcd reports damage and the member has been a voter since',
      { cause: 'corrupt', ...hoursAgo(0.1) },
      null,
    ],
    ['is kept if a learner’s new data fails too', { ...hoursAgo(1), wasVoter: false }, /fails with the new data too/],
    ['is replaced if a learner’s new data is damaged', { cause: 'corrupt', ...hoursAgo(1 / 6), wasVoter: false }, null],
    [
      'is kept for minutes if a learner’s new data is damaged',
      { cause: 'corrupt', ...hoursAgo(0.1), wasVoter: false },
      /less than 10 minutes ago/,
    ],
    ['is replaced if a crash interrupted the replacement', { replaced: { memberId: 'a', sinceMs: 1_000 } }, null],
  ])('%s', (_, facts, reason) => {
    const found = whyInstanceKeepsData({ ...failing, ...facts });
    if (reason === null) expect(found).toBeNull();
    else expect(found).toMatch(reason);
  });

  test.each<[string, Partial<ClusterAround>, RegExp | null]>([
    ['is replaced while the others are a healthy quorum', {}, null],
    [
      'is kept while another member is down',
      { members: [member('a'), member('b'), member('c', { healthy: false })] },
      /the healthy members are not a quorum/,
    ],
    ['is kept in a cluster of one', { members: [member('a')] }, /no voter would be left/],
    [
      'is kept while another member is replaced',
      {
        members: [...'abcd'].map((id) => member(id)).concat(member('e', { name: '', isLearner: true, healthy: false })),
      },
      /one member is replaced at a time/,
    ],
    ['is replaced 10 s after a change', { sinceChangeMs: 10_000 }, null],
    ['is replaced as a learner', { members: [member('a', { isLearner: true }), member('b')] }, null],
    ['is kept for 10 s after a change', { sinceChangeMs: 9_999 }, /only seconds ago/],
  ])('%s', (_, facts, reason) => {
    const found = whyClusterKeepsData('a', { ...around, ...facts });
    if (reason === null) expect(found).toBeNull();
    else expect(found).toMatch(reason);
  });
});
