/** From a write that S3 rejects to the note by which a recovery knows of it, after all members are lost. */

import { expect, jest, test } from '@jest/globals';
import { compareWithNotes } from '#model/data/overdueWrites.ts';
import { presenceEveryMs } from '#model/record/presence.ts';
import { createPresenceNoting, type PresenceSources } from '../../../../agent/duties/leadership/notePresence.ts';
import type { AgentContext } from '../../../../agent/duties/runtime/context.ts';
import { type Partly, partly } from '../../../partly.ts';
import { iso, leader, old, put } from '../archive/archivingLeader.ts';
import { contextWith } from '../context.ts';

/** The agent of the only member, which writes its note least often. The archive has its two entries. */
async function startAgent() {
  const agent = leader(old);
  const role = { leads: true };
  let note: object = {};
  const writePresence = jest.fn(async (fields: object) => {
    note = { ...fields, at: iso(agent.world.nowMs) };
  });
  const notePresence = createPresenceNoting(
    contextWith({
      record: { writePresence },
      supervisor: { version: '3.5.36' },
      volume: { use: () => null },
      clock: { monotonicMs: () => agent.world.nowMs },
    }),
    partly({
      ownSample: () => (role.leads ? agent.pass(0) : null),
      coverage: () => agent.archiver.coverage(),
      overdueWrite: () => agent.archiver.overdueWrite(),
      hasUnstoredPart: () => false,
      unreachable: () => [],
      isOnlyMember: () => true,
      diagnosis: () => ({ condition: 'serving' }),
      roundTripMs: () => null,
      unconnectedPeers: () => undefined,
    }),
  );

  async function runFor(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      const sample = agent.pass(1_000);
      await agent.archiver.round(role.leads ? sample : null);
      await notePresence();
    }
  }

  /** Commits a write, and runs until it is overdue. */
  function write(): Promise<void> {
    agent.pass(0, [put()]);
    return runFor(10);
  }

  /** Returns what a recovery concludes about data that ends with this entry. */
  function judge(lastIndex: number): string {
    const noted = { notes: [note], clusterId: old.clusterId, archivedUntilMs: 0 };
    return compareWithNotes({ lastTerm: 3, lastIndex }, partly(noted)).verdict;
  }

  await runFor(1);
  agent.upload.mockRejectedValue(new Error('AccessDenied'));
  return { agent, role, writePresence, runFor, write, judge };
}

test('each overdue write is noted within seconds', async () => {
  const { write, judge } = await startAgent();
  expect(judge(2)).toBe('none');
  await write();
  expect([judge(2), judge(3)]).toEqual(['lost', 'none']);
  await write();
  expect([judge(3), judge(4)]).toEqual(['lost', 'none']);
});

test('the next agent repeats the note, although its etcd does not answer', async () => {
  const { agent, role, runFor, write, judge } = await startAgent();
  await write();
  agent.restartAgent();
  role.leads = false;
  await runFor(10);
  expect(judge(2)).toBe('lost');
});

test('the note ends once the archive has the write, also if the record fails at first', async () => {
  const { agent, writePresence, runFor, write, judge } = await startAgent();
  await write();
  agent.upload.mockResolvedValue({});
  writePresence.mockRejectedValueOnce(new Error('no answer'));
  await runFor(5);
  expect(judge(2)).toBe('none');
});

const progress = { clusterId: 'c1', term: 3, commit: 9 };
const coverage = { clusterId: 'c1', index: 9 };
const leading = { ownSample: () => ({ ...progress, memberId: 'a', leaderId: 'a' }) };

/** The agent of a healthy follower. Each round takes a little less than a second. */
function startFollower(context: Partly<AgentContext> = {}) {
  const notes: object[] = [];
  let nowMs = 100_000;
  const sources = partly<PresenceSources>({
    ownSample: () => ({ ...progress, memberId: 'a', leaderId: 'b' }),
    coverage: () => coverage,
    overdueWrite: () => null,
    hasUnstoredPart: () => false,
    unreachable: () => [],
    isOnlyMember: () => false,
    diagnosis: () => ({ condition: 'serving' }),
    roundTripMs: () => null,
    unconnectedPeers: () => undefined,
  });
  const notePresence = createPresenceNoting(
    contextWith({
      record: { writePresence: async (note) => void notes.push(note) },
      supervisor: { version: '3.5.36' },
      volume: { use: () => null },
      clock: { monotonicMs: () => nowMs },
      ...context,
    }),
    sources,
  );
  function runRound(news: Partly<PresenceSources> = {}): Promise<void> {
    Object.assign(sources, news);
    nowMs += 990;
    return notePresence();
  }
  return { notes, runRound };
}

const ofFollower = { progress: { ...progress, leads: false }, unreachable: [], hasUnstoredPart: false };

test.each<[string, Partly<PresenceSources>, object]>([
  ['the leadership', leading, { progress: { ...progress, leads: true }, coverage }],
  ['an overdue write', { overdueWrite: () => ({ index: 7 }) }, { overdueWrite: { index: 7 } }],
  ['an unstored part', { hasUnstoredPart: () => true }, { hasUnstoredPart: true }],
  ['a lost service', { unreachable: () => ['s3'] }, { unreachable: ['s3'] }],
  [
    'a hung member',
    { diagnosis: () => ({ condition: 'hung' }), ownSample: () => null },
    { diagnosis: { condition: 'hung' }, progress: undefined },
  ],
])('%s is noted in the next round', async (_, news, fields) => {
  const { notes, runRound } = startFollower();
  await runRound();
  await runRound(news);
  expect(notes).toEqual([ofFollower, { ...ofFollower, ...fields }]);
});

test.each([
  ['follower', {}],
  ['leader', leading],
  ['onlyMember', { ...leading, isOnlyMember: () => true }],
] as const)('without news, the role %s has the pace that the other agents expect', async (role, sources) => {
  const { notes, runRound } = startFollower();
  for (let second = 0; second < 61; second++) await runRound(sources);
  expect(notes).toHaveLength(Math.ceil(61_000 / presenceEveryMs[role]));
});

function failOnVolume(): never {
  throw new Error('EIO');
}

test.each<[string, Partly<AgentContext>, object[]]>([
  ['notes the free space of its volume', { volume: { use: () => 7 } }, [{ ...ofFollower, freeBytes: 7 }]],
  ['writes its note although its volume has a fault', { volume: { use: failOnVolume } }, [ofFollower]],
  ['without a member writes no note', { supervisor: { version: null } }, []],
])('an agent %s', async (_, context, expected) => {
  const { notes, runRound } = startFollower(context);
  await runRound();
  expect(notes).toEqual(expected);
});
