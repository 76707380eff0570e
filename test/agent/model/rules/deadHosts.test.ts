import { expect, test } from '@jest/globals';
import { decideHousekeeping } from '#model/rules/housekeeping.ts';
import { decideJoin } from '#model/rules/joining.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';

const place = { zone: 'eu-west-1a', region: 'eu-west-1' };
const silent = { healthy: false, isSilentInTermination: true };

test.each<[string, Partial<KnownMember>[], boolean]>([
  ['is silent while its instance is terminated', [silent, {}, {}], true],
  ['is one of two such members of five', [silent, silent, {}, {}, {}], true],
  ['is only silent', [{ healthy: false }, {}, {}], false],
  ['serves in a region that was given up, without an agent', [{ isGivenUp: true, agentFault: 'silent' }, {}, {}], true],
  ['serves in such a region until its agent stops it', [{ isGivenUp: true }, {}, {}], false],
  ['is foreign', [{ ...silent, foreign: true }, {}, {}], false],
  ['is needed for the quorum', [silent, { healthy: false }, {}, {}], false],
  ['is needed for a majority with the right data', [silent, { differs: true }, {}], false],
])('the leader and the successor agree about a member that %s', (_, states, isRemoved) => {
  const members = states.map((state, at): KnownMember => {
    return {
      id: `m${at}`,
      name: `i-${at}`,
      peerUrls: [],
      isLearner: false,
      healthy: true,
      instance: 'live',
      ...place,
      ...state,
    };
  });
  const facts = { members, wanted: members.length, sinceChangeMs: 60_000 };
  const self = { name: 'i-new', peerUrl: 'http://10.0.0.9:2380', ...place };
  const join = decideJoin({ ...facts, self, version: '3.5.36', registered: null, restartedBy: null });
  const { remove } = decideHousekeeping({ ...facts, seenForMs: new Map() });
  const expected = isRemoved ? 'm0' : undefined;
  expect([remove?.memberId, join.action === 'remove' ? join.memberId : undefined]).toEqual([expected, expected]);
});
