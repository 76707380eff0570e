/** From the comparisons of the members' data to the marks in the bucket and the request of a new backup. */
import { expect, test } from '@jest/globals';
import type { AgreementsRecord } from '#model/data/agreements.ts';
import type { DataVerdict } from '#model/data/memberData.ts';
import { parseBackupKey } from '#model/formats/archive.ts';
import { parseDoubtKey } from '#model/formats/doubts.ts';
import { markDoubts, noteComparison, readOwnDoubt } from '../../../../agent/duties/archive/doubts.ts';
import { withDataComparison } from '../../../../agent/duties/comparison/compareData.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';

const majority = (agreeing: string, odd = '', revision = 50): DataVerdict => ({
  verdict: 'majority',
  revision,
  agreeing: [...agreeing],
  odd: [...odd],
});
const allAgree = majority('abc');
const oddC = majority('ab', 'c');

/** The agent of the member c. It keeps nothing in memory, so each call can be that of a new agent. */
function createAgent() {
  const world = {
    nowMs: 0,
    members: [...'abc'].map((id) => knownMember(`i-${id}`, { id })),
    agreements: null as AgreementsRecord | null,
    last: { member: 'i-c', at: new Date(0).toISOString(), lastRevision: 50 },
    requestedAtMs: 0,
    objects: [] as { key: string; lockedUntil: string | undefined }[],
    /** So many writes to the table and the bucket still succeed. */
    writesLeft: Number.POSITIVE_INFINITY,
    isBucketDown: false,
  };
  function spendWrite(): void {
    if (world.writesLeft-- <= 0) throw new Error('no answer');
  }
  const context = contextWith({
    clock: { preciseMs: () => world.nowMs },
    observe: async () => ({ member: { id: 'c' } }),
    readClusterView: async () => ({ state: { members: world.members } }),
    async upload(key, _content, _metadata, _timeoutMs, lockedUntil) {
      if (world.isBucketDown) throw new Error('SlowDown');
      spendWrite();
      world.objects.push({ key, lockedUntil });
      return {};
    },
    record: {
      bootstrap: async () => ({ clusterToken: 'token' }),
      settings: async () => ({ archiveLockDays: 1 }),
      backup: async () => ({ last: world.last }),
      agreements: async () => world.agreements,
      async replaceAgreements(before, after) {
        spendWrite();
        if (before !== world.agreements) return false;
        world.agreements = partly(after);
        return true;
      },
      async requestBackup(atMs) {
        spendWrite();
        world.requestedAtMs = Math.max(world.requestedAtMs, atMs);
      },
    },
  });
  /** Each comparison takes 100 ms. */
  function compareAt(atMs: number, result: DataVerdict) {
    world.nowMs = atMs;
    return noteComparison(context, world.members, async () => {
      world.nowMs += 100;
      return { result };
    });
  }
  return { world, context, compareAt, marks: () => world.objects.map(({ key }) => parseDoubtKey(key)) };
}

test('a difference is marked once, from the beginning of the last agreement, and a later backup is due', async () => {
  const { world, compareAt, marks } = createAgent();
  for (const atMs of [1_000, 2_000]) await compareAt(atMs, allAgree);
  expect([marks(), world.requestedAtMs]).toEqual([[], 0]);
  for (const atMs of [3_000, 4_000]) await compareAt(atMs, oddC);
  expect([marks(), world.requestedAtMs]).toEqual([[{ member: 'i-c', sinceMs: 2_000, untilMs: 3_100 }], 3_101]);
  const [{ key = '', lockedUntil = '' } = {}] = world.objects;
  expect([parseBackupKey(key), Date.parse(lockedUntil)]).toEqual([null, 3_100 + 86_400_000]);
});

test.each<[string, DataVerdict]>([
  ['it returned no hash', majority('ab')],
  ['it was the only voter', majority('c')],
  ['the compared revision is older than the last backup', majority('abc', '', 49)],
  ['there was no verdict', { verdict: 'unknown', reason: 'different releases' }],
])('a comparison is no agreement of a member if %s', async (_, verdict) => {
  const { compareAt, marks } = createAgent();
  await compareAt(1_000, allAgree);
  await compareAt(2_000, verdict);
  await compareAt(3_000, oddC);
  expect(marks()).toMatchObject([{ sinceMs: 1_000 }]);
});

test('both sides of a split are in doubt, until they agree with a majority', async () => {
  const { context, compareAt, marks } = createAgent();
  await compareAt(1_000, majority('bc'));
  await compareAt(2_000, { verdict: 'split', revision: 50, between: ['a', 'c'] });
  expect(marks()).toMatchObject([
    { member: 'i-a', sinceMs: 0 },
    { member: 'i-c', sinceMs: 1_000 },
  ]);
  // This one began before the split was found.
  await compareAt(2_050, allAgree);
  expect(await readOwnDoubt(context)).not.toBeNull();
  await compareAt(3_000, majority('bc', 'a'));
  expect(await readOwnDoubt(context)).toBeNull();
});

test.each([1, 2, 3, 4])(
  'another agent completes the mark after %i writes, although the member is gone',
  async (writes) => {
    const { world, context, compareAt, marks } = createAgent();
    await compareAt(1_000, allAgree);
    world.writesLeft = writes;
    await compareAt(2_000, oddC);
    world.writesLeft = Number.POSITIVE_INFINITY;
    world.members.pop();
    await compareAt(3_000, majority('ab'));
    await markDoubts(context);
    expect(marks().at(-1)).toEqual({ member: 'i-c', sinceMs: 1_000, untilMs: 3_100 });
    expect([world.requestedAtMs, world.agreements?.unmarked]).toEqual([3_101, []]);
  },
);

test('while the bucket fails, one backup is due, and not another with each attempt', async () => {
  const { world, context, compareAt } = createAgent();
  world.isBucketDown = true;
  for (const atMs of [1_000, 2_000]) await compareAt(atMs, oddC);
  await expect(markDoubts(context)).rejects.toThrow('SlowDown');
  expect(world.requestedAtMs).toBe(1_100);
});

test('a member that finds its own difference does not leave before that is noted', async () => {
  const { world, context, marks } = createAgent();
  const readView = withDataComparison(context, async () => partly({ result: oddC }));
  world.writesLeft = 0;
  await expect(readView()).rejects.toThrow('no answer');
  world.writesLeft = Number.POSITIVE_INFINITY;
  await readView();
  expect(marks()).toMatchObject([{ member: 'i-c' }]);
});
