import { describe, expect, test } from '@jest/globals';
import { type DutyService, findAgentFault, type PresenceRecord } from '#model/record/presence.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import {
  countRecentTakeovers,
  isSilenceExcused,
  type LeaderAgentFacts,
  rankForTakeover,
  reachesMore,
  type SilenceFacts,
  whyTakeOver,
} from '#model/rules/takeover.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../members.ts';

const iso = (seconds: number) => new Date(seconds * 1_000).toISOString();
const noteOf = (unreachable: DutyService[] = []) => partly<PresenceRecord>({ at: iso(100), unreachable });
const reason = (facts: Partial<LeaderAgentFacts>) =>
  whyTakeOver({ presence: noteOf(['s3']), silentForMs: 0, reachesMoreForMs: 0, takeovers: 0, ...facts });

test('an agent keeps its duties through a restart, and loses them well within 20 s', () => {
  expect([reason({ silentForMs: 6_000 }), reason({ reachesMoreForMs: 5_000 })]).toEqual([null, null]);
  expect(reason({ silentForMs: 10_000 })).toContain('10 s');
  expect(reason({ reachesMoreForMs: 8_000 })).toContain('S3');
});

test('takeovers back off after the second, but never end', () => {
  const secondsUntil = (takeovers: number) =>
    Array.from({ length: 600 }).findIndex((_, seconds) => reason({ takeovers, silentForMs: seconds * 1_000 }) !== null);
  const [first = 0, second, third = 0, fourth = 0, last] = [0, 1, 2, 3, 50].map(secondsUntil);
  expect([second, third > first, fourth > third, last]).toEqual([first, true, true, 180]);
});

test('takeovers are forgotten after minutes without one', () => {
  const leadership = partly<Parameters<typeof countRecentTakeovers>[0] & {}>({
    takeoverTimesMs: Array(3).fill(1_000_000),
  });
  expect([1_060_000, 2_000_000].map((nowMs) => countRecentTakeovers(leadership, nowMs))).toEqual([3, 0]);
  expect(countRecentTakeovers(null, 0)).toBe(0);
});

test.each<[string, DutyService[], DutyService[], boolean]>([
  ['the leader alone lacks S3', ['s3', 'route53'], ['s3'], true],
  ['S3 is down for all', ['route53'], ['s3'], false],
  ['each lacks another service', ['s3'], ['s3'], false],
  ['Route 53 is down for all, and the leader also lacks S3', ['s3'], ['s3', 'route53'], true],
  ['the leader lacks nothing', ['s3', 'route53'], [], false],
])('whether a follower reaches more if %s', (_, reached, lacking, expected) => {
  expect(reachesMore(reached, noteOf(lacking), lacking)).toBe(expected);
});

describe('the silence of the leader’s agent', () => {
  const excused = (facts: object) =>
    isSilenceExcused(
      partly<SilenceFacts>({
        presence: noteOf(),
        silentForMs: 9_000,
        leaderName: 'i-a',
        agentRelease: null,
        ...facts,
      }),
    );

  test('is excused for a while after it has taken a release', () => {
    const agentRelease = { taker: 'i-a', takenAtMs: 101_000 };
    expect([excused({}), excused({ agentRelease }), excused({ agentRelease, silentForMs: 60_000 })]).toEqual([
      false,
      true,
      false,
    ]);
  });

  test('is not excused by the update of another agent, or once the new release has run', () => {
    expect(excused({ agentRelease: { taker: 'i-b', takenAtMs: 101_000 } })).toBe(false);
    expect(excused({ agentRelease: { taker: 'i-a', takenAtMs: 90_000 } })).toBe(false);
  });
});

test.each<[string, Partial<KnownMember>, string | null]>([
  ['a preferred member', {}, 'first'],
  ['a relieved member', { relieved: true }, 'second'],
  ['an unhealthy member', { healthy: false }, null],
  ['a learner', { isLearner: true }, null],
  ['a member with other data', { differs: true }, null],
  ['the leader itself', { id: 'id-i-c' }, null],
])('when %s takes over', (_what, changes, choice) => {
  const own = knownMember('i-a', changes);
  expect(rankForTakeover(own.id, 'id-i-c', [own, knownMember('i-b'), knownMember('i-c')])).toBe(choice);
});

test('a relieved member goes first if the agent of the other one is silent', () => {
  const members = [
    knownMember('i-a', { relieved: true }),
    knownMember('i-b', { agentFault: 'silent' }),
    knownMember('i-c'),
  ];
  expect(rankForTakeover('id-i-a', 'id-i-c', members)).toBe('first');
});

test('an agent is silent once it has missed its notes, and an agent without any is not', () => {
  expect([106, 120].map((seconds) => findAgentFault(noteOf(), seconds * 1_000))).toEqual([null, 'silent']);
  expect([findAgentFault(noteOf(['s3']), 101_000), findAgentFault(null, 1e12)]).toEqual(['limited', null]);
});

const minuteMs = 60_000;

test('takeovers that are nine minutes apart do not add up', () => {
  const takeoverTimesMs = [0, 9, 18, 27].map((minutes) => minutes * minuteMs);
  const leadership = { takeoverTimesMs, takenOverAtMs: 27 * minuteMs };
  expect(countRecentTakeovers(partly(leadership), 36 * minuteMs)).toBe(1);
});
