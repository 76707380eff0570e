import { describe, expect, test } from '@jest/globals';
import { decideSpaceStep, describeNoSpace, type SpaceFacts, type SpaceStep } from '#model/data/databaseSpace.ts';
import type { MemberDatabase } from '#model/data/fragmentation.ts';
import { whyDefragment } from '#model/data/fragmentation.ts';

/** Sizes relative to a quota of 100 bytes. */
const stored = (memberId: string, bytes: number, inUseBytes: number | null, more: Partial<MemberDatabase> = {}) => ({
  memberId,
  name: `i-${memberId}`,
  healthy: true,
  isLeader: memberId === 'a',
  database: { bytes, inUseBytes, quotaBytes: 100 },
  sinceDefragmentedMs: Number.POSITIVE_INFINITY,
  ...more,
});
const alarm = (memberId: string, kind = 'NOSPACE') => ({ memberId, alarm: kind });
const full: SpaceFacts = {
  alarms: [alarm('a'), alarm('b')],
  listed: ['a', 'b', 'c'],
  members: [stored('a', 99, 98), stored('b', 99, 98), stored('c', 99, 98)],
  compacts: true,
  floor: 500,
  compacted: null,
  silentForMs: 0,
  sinceDisarmedMs: Number.POSITIVE_INFINITY,
  paused: null,
};
const free = { members: [stored('a', 99, 20), stored('b', 99, 20), stored('c', 30, 20)] };
const withSpace = { members: [stored('a', 30, 20), stored('b', 89, 20), stored('c', 30, 20)] };
const compacted = { revision: 500, sinceMs: 60_000 };
const down = { healthy: false };
const silent = { ...stored('c', 99, 20), database: null };

const disarm = (...alarms: SpaceFacts['alarms']) => ({ action: 'disarm', alarms }) as const;
const defragment = (memberId: string) => ({ action: 'defragment', memberId }) as const;
const wait = (says = /./): object => ({ action: 'wait', says: expect.stringMatching(says) });

describe('of alarms', () => {
  test.each<[string, Partial<SpaceFacts>, object | null]>([
    ['no action without an alarm', { alarms: [] }, null],
    ['that of a removed member is disarmed', { alarms: [alarm('a'), alarm('d')] }, disarm(alarm('d'))],
    ['CORRUPT of a removed member stays', { alarms: [alarm('d', 'CORRUPT'), alarm('e')] }, null],
    ['CORRUPT of a member stays', { alarms: [alarm('a', 'CORRUPT')] }, null],
    ['CORRUPT without a member stays', { alarms: [alarm('0', 'CORRUPT')] }, null],
    [
      'no alarm is disarmed next to CORRUPT',
      { ...withSpace, alarms: [alarm('a', 'CORRUPT'), alarm('b'), alarm('d')] },
      null,
    ],
    ['NOSPACE is disarmed if all members have space', withSpace, disarm(...full.alarms)],
    [
      'NOSPACE is disarmed if one member does not respond and the others have space',
      { members: [stored('a', 30, 20), stored('b', 30, 20), stored('c', 99, 99, down)], silentForMs: 60_000 },
      { action: 'disarm' },
    ],
    [
      'NOSPACE stays if most members do not respond',
      { members: [stored('a', 30, 20), stored('b', 30, 20, down), stored('c', 30, 20, down)], silentForMs: 60_000 },
      wait(),
    ],
    [
      'NOSPACE stays while a possibly full member has been silent for less than a minute',
      { members: [...withSpace.members.slice(0, 2), silent], silentForMs: 59_999 },
      wait(),
    ],
    [
      'NOSPACE is disarmed if that member has been silent for a minute',
      { members: [...withSpace.members.slice(0, 2), silent], silentForMs: 60_000 },
      { action: 'disarm' },
    ],
    ['NOSPACE is not disarmed again at once', { ...withSpace, sinceDisarmedMs: 299_999 }, wait(/find the client/)],
    [
      'a foreign member without the alarm is not blamed',
      { members: [...withSpace.members.slice(0, 2), stored('c', 30, 20, { foreign: true })], sinceDisarmedMs: 0 },
      wait(/find the client/),
    ],
    ['NOSPACE stays at 90 % of the quota', { members: [stored('a', 90, 90)] }, { action: 'compact' }],
    [
      'NOSPACE stays while no member reports its size',
      { members: [silent] },
      wait(/waiting for the members to report/),
    ],
    ['NOSPACE is disarmed again after five minutes', { ...withSpace, sinceDisarmedMs: 300_000 }, { action: 'disarm' }],
  ])('%s', (_what, change, step) => {
    const decided = decideSpaceStep({ ...full, ...change });
    if (step === null) expect(decided).toBeNull();
    else expect(decided).toMatchObject(step);
  });
});

describe('at the quota', () => {
  test.each<[string, Partial<SpaceFacts>, object]>([
    ['free space is returned first, by a follower', free, defragment('b')],
    [
      'a member is not defragmented again within five minutes',
      {
        members: [
          stored('a', 99, 20),
          stored('b', 99, 20, { sinceDefragmentedMs: 299_999 }),
          stored('c', 99, 20, { sinceDefragmentedMs: 300_000 }),
        ],
      },
      defragment('c'),
    ],
    [
      'a member is defragmented again at once after a deletion',
      { members: [stored('a', 99, 20), stored('b', 99, 20, { sinceDefragmentedMs: 0, defragmentedDataBytes: 89 })] },
      { ...defragment('b'), dataBytes: 20 },
    ],
    [
      'a deletion counts for a member that has not yet freed its pages',
      { members: [stored('a', 20, 20), stored('b', 99, 98, { sinceDefragmentedMs: 0, defragmentedDataBytes: 89 })] },
      { ...defragment('b'), dataBytes: 20 },
    ],
    [
      'a defragmentation that did not help is not repeated at once for the same data',
      { members: [stored('a', 20, 20), stored('b', 99, 98, { sinceDefragmentedMs: 0, defragmentedDataBytes: 21 })] },
      wait(/a short time ago/),
    ],
    [
      'the leader is the last',
      { members: [stored('a', 99, 20), stored('b', 20, 20), stored('c', 30, 20)] },
      defragment('a'),
    ],
    [
      'no member is defragmented while another one does not answer',
      { members: [...free.members.slice(0, 2), stored('c', 30, 20, down)] },
      wait(/^defragmentation waits: i-c does not answer$/),
    ],
    [
      'a member of 5 is defragmented although another one is down, since the others are a quorum',
      {
        members: [stored('a', 99, 20), stored('b', 99, 20, down), ...['c', 'd', 'e'].map((id) => stored(id, 99, 20))],
      },
      defragment('c'),
    ],
    [
      'a learner does not count for that quorum',
      {
        members: [
          ...free.members.slice(0, 2),
          stored('c', 30, 20, down),
          stored('d', 30, 20),
          stored('e', 30, 20, { isLearner: true }),
        ],
      },
      wait(/^defragmentation waits: i-c does not answer$/),
    ],
    [
      'no member is defragmented during an operation',
      { ...free, paused: 'x holds the lock' },
      wait(/^defragmentation waits: x holds the lock$/),
    ],
    ['history is compacted if etcd compacts it too', { compacts: true }, { action: 'compact' }],
    [
      'a member with unknown free space is defragmented at most once an hour',
      { compacted, members: [stored('a', 99, null, { sinceDefragmentedMs: 3_599_999 })] },
      wait(),
    ],
    ['members get 30 s to free space, no more', { compacted: { ...compacted, sinceMs: 30_000 } }, wait(/no history/)],
    ['history is compacted to the floor', {}, { action: 'compact', revision: 500 }],
    [
      'history is not compacted if compactionHours is 0',
      { compacts: false },
      wait(/compactionHours is 0.* raise quotaMiB$/),
    ],
    [
      'history is not compacted if the floor is unknown',
      { floor: null },
      wait(/delete keys and compact, or raise quotaMiB$/),
    ],
    [
      'history is not compacted twice to one revision',
      { compacted },
      wait(/^compacted to revision 500, there is no history/),
    ],
    [
      'members get time to free the compacted space',
      { compacted: { ...compacted, sinceMs: 1_000 } },
      wait(/^compacted to revision 500, waiting for the members to free it$/),
    ],
    [
      'a member with unknown free space is defragmented after the compaction',
      { compacted, members: [stored('a', 99, null), stored('b', 99, null)] },
      defragment('b'),
    ],
  ])('%s', (_what, change, step) => {
    expect(decideSpaceStep({ ...full, ...change })).toMatchObject(step);
  });

  const old = stored('b', 21, 20, {
    name: 'old-1',
    foreign: true,
    database: { bytes: 21, inUseBytes: 20, quotaBytes: 20 },
  });
  test.each<[string, Partial<SpaceFacts>]>([
    ['is full', { members: [stored('a', 21, 20), old] }],
    [
      'has an unknown quota',
      { members: [stored('a', 21, 20), { ...old, database: stored('b', 21, 20).database }], sinceDisarmedMs: 60_000 },
    ],
  ])('a foreign member that raised the alarm is named if it %s, and no client is blamed', (_what, change) => {
    const step = decideSpaceStep({ ...full, alarms: [alarm('b')], ...change });
    expect(step).toMatchObject({ action: 'wait' });
    expect(step?.says).toBe(
      'the alarm is from old-1, which this cluster did not start: raise its --quota-backend-bytes, defragment it, or remove it',
    );
  });

  test('a foreign member without a name is named by its id, also if it is one of several with the alarm', () => {
    const members = [stored('a', 21, 20), stored('b', 21, 20, { name: '', foreign: true })];
    expect(decideSpaceStep({ ...full, members, sinceDisarmedMs: 0 })?.says).toMatch(/^the alarm is from b, /);
  });

  test.each([
    [[stored('a', 21, 20), stored('c', 21, 20)], ' (bytes of the database and its quota: i-a 21 of 100)'],
    [[stored('c', 99, 20)], ' (bytes of the database and its quota: i-c 99 of 100)'],
    [[stored('a', 99, 20, { database: null })], ''],
  ])('the problem has the known sizes of databases that are full or raised the alarm (%#)', (members, sizes) => {
    const { text } = describeNoSpace({ ...full, members }, { action: 'wait', says: 'x' });
    expect(text).toBe(`writes are refused: NOSPACE${sizes}; x`);
  });

  test('the problem names the cause, the databases and the next step', () => {
    const facts = { ...full, ...free, compacted };
    const step = decideSpaceStep(facts) as SpaceStep;
    expect(describeNoSpace(facts, step)).toEqual({
      heading: 'no-space',
      text: 'writes are refused: NOSPACE (bytes of the database and its quota: i-a 99 of 100, i-b 99 of 100); compacted to revision 500, defragmenting i-b',
    });
  });
});

test.each<[string, number, number | null, boolean]>([
  ['mostly free', 200, 50, true],
  ['of the minimum size', 100, 0, true],
  ['half free', 200, 100, false],
  ['small', 1, 0, false],
  ['that is near the configured quota, and would then have space', 950, 800, true],
  ['that would still be near the quota', 990, 950, false],
  ['with unknown free space', 950, null, false],
])('a database %s (%i MiB, %s in use) is defragmented: %s', (_, file, inUse, isDue) => {
  const database = { bytes: file * 2 ** 20, inUseBytes: inUse && inUse * 2 ** 20, quotaBytes: 2 ** 31 };
  const policy = { defragmentAbovePercent: 50, defragmentFromMiB: 100, quotaMiB: 1_000 };
  expect(whyDefragment(database, policy) !== null).toBe(isDue);
});
