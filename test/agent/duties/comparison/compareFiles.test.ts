import { fail } from 'node:assert';
import { expect, test } from '@jest/globals';
import type { HashOutcome, HashRequest } from '#model/data/hashRequests.ts';
import type { ComparisonRecord } from '#model/data/sharedComparison.ts';
import { compareData } from '../../../../agent/duties/comparison/compareData.ts';
import { compareUnlessJustDone } from '../../../../agent/duties/comparison/shareComparison.ts';
import { partly } from '../../../partly.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';

const earlier = new Date(-1).toISOString();
const hashed = (hash: number): HashOutcome => ({ state: 'hashed', hash, compactRevision: 5 });

/** Members 1 and 2 have the hash 7. This describes member 3. */
interface Third {
  /** What its agent notes for its file, in each attempt. */
  readonly notes: (HashOutcome | null)[];
  /** What its etcd returns. */
  readonly hash?: number;
  readonly answer?: object;
  /** Until when its agent still works for an earlier leader. */
  readonly busyUntilMs?: number;
  /** What its agent notes if `HashKV` is requested. Absent: it ignores that, as the other agents do. */
  readonly byEtcd?: HashOutcome;
}

interface Surroundings {
  /** Changes of the cluster during the comparison. */
  readonly later?: object;
  /** The item `data`. */
  readonly known?: object;
  /** Returns the item `comparison` of another agent. */
  readonly ofOther?: (nowMs: number) => Partial<ComparisonRecord>;
  readonly isRoutine?: boolean;
  /** Whether the other members' agents answer a request for `HashKV`. */
  readonly haveAgents?: boolean;
}

/** Compares 1 GB as an operation does. `queried` are the members that compute `HashKV` while they have clients. */
async function compared(third: Third, { later, known, ofOther, isRoutine, haveAgents }: Surroundings = {}) {
  const queried: number[] = [];
  const peers = await Promise.all(
    [1, 2, 3].map(async (n) => ({
      version: '3.5.36',
      address: await startEtcdStub(n, (path) => {
        if (path === '/maintenance/status') return { header: { revision: 50 }, raftAppliedIndex: 90, dbSize: 1e9 };
        if (path === '/kv/range') return {};
        queried.push(n);
        return { hash: n === 3 ? (third.hash ?? 7) : 7, compact_revision: 5 };
      }),
    })),
  );
  const members = peers.map(({ address }, at) =>
    knownMember(`i-${at + 1}`, { id: `${at + 1}`, peerUrls: [`http://${address}:2380`] }),
  );
  const state = { members, peers, leaderId: '1', settings: { compareDataSeconds: 60, compareDataMiB: 0 } };
  let byEtcd: HashRequest['byEtcd'];
  let claim = null as ComparisonRecord | null;
  let [nowMs, attempt, requestedAt] = [0, -1, ''];
  const context = contextWith({
    identity: { instanceId: 'i-1' },
    clock: {
      monotonicMs: () => nowMs,
      preciseMs: () => nowMs,
      awsMs: () => nowMs,
      sleep: async (ms: number) => (nowMs += ms),
    },
    readClusterView: async () => partly({ state: { ...state, ...later } }),
    record: {
      data: async () => known ?? null,
      comparison: async () => claim ?? ofOther?.(nowMs) ?? null,
      async replaceComparison(_, after) {
        claim = partly(after);
        return true;
      },
      async writeHashRequest(request) {
        ({ at: requestedAt, byEtcd } = request);
        if (byEtcd === undefined) attempt++;
      },
      async readHash(name: string) {
        if (byEtcd && haveAgents && name !== 'i-3')
          return { requestedAt, revision: 50, memberId: name.slice(2), outcome: hashed(7) };
        if (byEtcd) return third.byEtcd ? { requestedAt, revision: 50, memberId: '3', outcome: third.byEtcd } : null;
        if (name === 'i-3' && nowMs < (third.busyUntilMs ?? 0))
          return partly({
            requestedAt: earlier,
            outcome: nowMs < (third.busyUntilMs ?? 0) - 5_000 ? { state: 'reading' } : hashed(9),
          });
        const [outcome, other] = name === 'i-3' ? [third.notes[attempt], third.answer] : [hashed(7), {}];
        return outcome ? partly({ requestedAt, revision: 50, memberId: name.slice(2), outcome, ...other }) : null;
      },
    },
  });
  const comparison = await (isRoutine
    ? compareUnlessJustDone(context, partly(state), 1e9)
    : compareData(partly(state), context));
  return { ...comparison, queried, attempts: attempt + 1, tookMs: nowMs, shared: claim?.result };
}

const allAgree = { verdict: 'majority', agreeing: ['1', '2', '3'], odd: [] };

test('no member is queried if the files agree, and their hash is the agreed data', async () => {
  expect(await compared({ notes: [hashed(7)] })).toMatchObject({
    result: allAgree,
    shared: allAgree,
    agreed: { hash: 7, compactRevision: 5, revision: 50, index: 90 },
    queried: [],
  });
});

test.each<[string, HashOutcome, object]>([
  ['confirms it', hashed(8), { odd: ['3'] }],
  ['has the right hash', hashed(7), allAgree],
  ['does not end', { state: 'reading' }, { odd: ['3'] }],
  ['was compacted since', { state: 'hashed', hash: 7, compactRevision: 6 }, { odd: ['3'] }],
])(
  'after a file that differs, only its member computes a hash, through its agent: it %s',
  async (_, byEtcd, result) => {
    expect(await compared({ notes: [hashed(8)], byEtcd })).toMatchObject({ result, queried: [] });
  },
);

test('a difference that only etcd shows is compared with the hashes of etcd, and no file ends it', async () => {
  const known = { findings: [{ memberId: '3' }] };
  const confirmed = await compared({ notes: [hashed(7)], byEtcd: hashed(8) }, { known });
  expect(confirmed).toMatchObject({ result: { odd: ['3'] }, queried: [1, 2] });
  const unproven = await compared({ notes: [hashed(7)], byEtcd: { state: 'compacted' } }, { known });
  expect(unproven.result).toMatchObject({ agreeing: ['1', '2'], odd: [] });
});

const running = (nowMs: number) => ({ token: 1, member: 'i-2', beganMs: -5, busyUntilMs: nowMs + 1 });
const oddThird = { verdict: 'majority', revision: 40, agreeing: ['1', '2'], odd: ['3'] } as const;
const ended = { ...running(0), token: 2, result: oddThird };

test.each<[string, NonNullable<Surroundings['ofOther']>, object]>([
  [
    'takes the result of a slow one',
    (ms) => (ms < 200_000 ? running(ms) : ended),
    { result: oddThird, beganMs: -5, attempts: 0 },
  ],
  [
    'repeats one that began while a member was down',
    (ms) => (ms < 20_000 ? running(ms) : { ...ended, result: { ...oddThird, odd: [] } }),
    { result: allAgree, attempts: 1 },
  ],
  [
    'takes an agreement of all members',
    (ms) => (ms < 20_000 ? running(ms) : { ...ended, result: { ...oddThird, agreeing: ['1', '2', '3'], odd: [] } }),
    { result: allAgree, attempts: 0 },
  ],
  ['does not trust one that has ended before', () => ended, { result: allAgree, attempts: 1 }],
  ['replaces one whose agent has died', () => running(30_000), { result: allAgree, attempts: 1 }],
  ['outlasts a failed read', (ms) => (ms === 5_000 ? fail('throttled') : running(30_000)), { result: allAgree }],
  ['does not wait for ever', running, { result: { verdict: 'unknown' }, attempts: 0 }],
])('beside the comparison of another agent, an operation %s', async (_, ofOther, outcome) => {
  expect(await compared({ notes: [hashed(7)] }, { ofOther })).toMatchObject({ ...outcome, queried: [] });
});

test.each([
  [running, 0],
  [() => ended, 0],
  [() => ({ ...ended, busyUntilMs: -60_000 }), 1],
])('the routine hashes nothing during that of another agent, or right after it (%#)', async (ofOther, attempts) => {
  expect(await compared({ notes: [hashed(7)] }, { ofOther, isRoutine: true })).toMatchObject({ attempts });
});

test.each<[string, HashOutcome | null, object]>([
  ['does not run', null, {}],
  ['cannot read the file', { state: 'failed', reason: 'damaged' }, {}],
  ['hangs', { state: 'reading' }, {}],
  ['has answered an earlier request', hashed(7), { requestedAt: earlier }],
  ['has answered for another member', hashed(7), { memberId: '9' }],
])('a member whose agent %s computes its hash itself', async (_, note, answer) => {
  expect(await compared({ notes: [note], answer })).toMatchObject({ result: allAgree, queried: [3] });
  expect(await compared({ notes: [note], answer, hash: 8 })).toMatchObject({ result: { odd: ['3'] } });
});

test('an agent that still works for an earlier leader is awaited', async () => {
  expect(await compared({ notes: [hashed(7)], busyUntilMs: 60_000 })).toMatchObject({ result: allAgree, queried: [] });
});

test('a compaction begins another attempt, and etcd computes the hashes if none ends', async () => {
  const compacted = { state: 'compacted' } as const;
  expect(await compared({ notes: [compacted, hashed(7)] })).toMatchObject({ result: allAgree, queried: [] });
  expect(await compared({ notes: Array(9).fill(compacted) })).toMatchObject({ result: allAgree, queried: [1, 2, 3] });
});

test('the routine stalls no member because compactions or a busy instance keep it from the hash of a file', async () => {
  const interrupted = await compared({ notes: Array(9).fill({ state: 'compacted' }) }, { isRoutine: true });
  expect(interrupted).toMatchObject({ result: { verdict: 'unknown' }, queried: [] });
  const slow = await compared({ notes: [{ state: 'reading' }] }, { isRoutine: true });
  expect(slow).toMatchObject({ result: { agreeing: ['1', '2'], odd: [] }, queried: [] });
});

test('the routine still confirms a known difference, and queries a member whose file cannot be read', async () => {
  const known = { findings: [{ memberId: '3' }] };
  const interrupted = await compared(
    { notes: Array(9).fill({ state: 'compacted' }), byEtcd: hashed(8) },
    { isRoutine: true, known, haveAgents: true },
  );
  expect(interrupted.result).toMatchObject({ odd: ['3'] });
  const unreadable: Third = { notes: [{ state: 'failed', reason: 'damaged' }], byEtcd: hashed(8) };
  expect((await compared(unreadable, { isRoutine: true })).result).toMatchObject({ odd: ['3'] });
});

test('the routine stalls no member whose agent is silent, since nothing would drain it or obey a pause', async () => {
  const comparison = await compared({ notes: [null] }, { isRoutine: true });
  expect(comparison).toMatchObject({ result: { agreeing: ['1', '2'], odd: [] }, queried: [] });
});

test('a change of the members ends a comparison before its hashes do', async () => {
  const { result, tookMs } = await compared(
    { notes: [{ state: 'reading' }] },
    { later: { members: [] }, isRoutine: true },
  );
  expect([result.verdict, tookMs < 60_000]).toEqual(['unknown', true]);
});

test('a comparison outlasts a change of the leader, but not one of the members', async () => {
  expect((await compared({ notes: [hashed(7)] }, { later: { leaderId: '2' } })).result).toMatchObject(allAgree);
  expect((await compared({ notes: [hashed(7)] }, { later: { members: [] }, isRoutine: true })).result.verdict).toBe(
    'unknown',
  );
});

test('a cluster with one member computes no hash', async () => {
  const state = { members: [knownMember('i-1', { id: '1' })], peers: [] };
  const comparison = await compareData(partly(state), contextWith({}));
  expect(comparison.result).toMatchObject({ verdict: 'majority', agreeing: ['1'] });
});
