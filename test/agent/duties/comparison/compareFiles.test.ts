import { expect, test } from '@jest/globals';
import type { HashOutcome } from '#model/data/hashRequests.ts';
import { compareFiles } from '../../../../agent/duties/comparison/fileHash/compareFiles.ts';
import { partly } from '../../../partly.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';

const earlier = new Date(-1).toISOString();
const hashed = (hash: number): HashOutcome => ({ state: 'hashed', hash, compactRevision: 5 });

/**
 * Members 1 and 2 have the hash 7.
 * @param third what the agent of member 3 notes in each attempt, what its etcd returns, and until when that agent
 * still works for an earlier leader
 */
async function compared(
  third: { notes: (HashOutcome | null)[]; hash?: number; answer?: object; busyUntilMs?: number },
  laterLeader = '1',
) {
  const queried: number[] = [];
  const peers = await Promise.all(
    [1, 2, 3].map(async (n) => ({
      version: '3.5.36',
      address: await startEtcdStub(n, (path) => {
        if (path === '/maintenance/status') return { header: { revision: 50 }, raftAppliedIndex: 90 };
        if (path === '/kv/range') return {};
        queried.push(n);
        return { hash: n === 3 ? (third.hash ?? 7) : 7, compact_revision: 5 };
      }),
    })),
  );
  const members = peers.map(({ address }, at) =>
    knownMember(`i-${at + 1}`, { id: `${at + 1}`, peerUrls: [`http://${address}:2380`] }),
  );
  const state = { members, peers, leaderId: '1' };
  let [nowMs, attempt, requestedAt] = [0, -1, ''];
  const context = contextWith({
    clock: { monotonicMs: () => nowMs, awsMs: () => nowMs, sleep: async (ms: number) => (nowMs += ms) },
    readClusterView: async () => partly({ state: { ...state, leaderId: laterLeader } }),
    record: {
      async writeHashRequest({ at }: { at: string }) {
        [attempt, requestedAt] = [attempt + 1, at];
      },
      async readHash(name: string) {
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
  return { ...(await compareFiles(context, partly(state), 1e9)), queried };
}

const allAgree = { verdict: 'majority', agreeing: ['1', '2', '3'], odd: [] };

test('no member is queried if the files agree, and their hash is the agreed data', async () => {
  expect(await compared({ notes: [hashed(7)] })).toMatchObject({
    result: allAgree,
    agreed: { hash: 7, compactRevision: 5, revision: 50, index: 90 },
    queried: [],
  });
});

test.each([
  [8, { odd: ['3'] }],
  [7, allAgree],
])('after a file that differs, only the hashes of etcd count: %i', async (hash, result) => {
  expect(await compared({ notes: [hashed(8)], hash })).toMatchObject({ result, queried: [1, 2, 3] });
});

test.each<[string, HashOutcome | null, object]>([
  ['is of an earlier release', null, {}],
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

test('an agent whose member no longer leads has no verdict', async () => {
  expect(await compared({ notes: [hashed(7)] }, '2')).toMatchObject({ result: { verdict: 'unknown' }, agreed: null });
});

test('a cluster with one member computes no hash', async () => {
  const state = { members: [knownMember('i-1', { id: '1' })], peers: [] };
  const comparison = await compareFiles(contextWith({}), partly(state), 1e9);
  expect(comparison.result).toMatchObject({ verdict: 'majority', agreeing: ['1'] });
});
