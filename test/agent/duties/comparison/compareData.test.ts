import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { compareData, withDataComparison } from '../../../../agent/duties/comparison/compareData.ts';
import { deadlines, fakeOnly } from '../../../fakes/time.ts';
import { partly } from '../../../partly.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { forgetfulAgreements } from '../forgetfulAgreements.ts';

beforeEach(() => void fakeOnly(['performance']));
afterEach(() => void jest.useRealTimers());

type Given = Partial<{ hash: number; version: string; isLearner: boolean; fails: string; silent: boolean }>;

/** Member N has revision 50 + N and index 90 + N, and needs N seconds for its hash. */
async function compared(given: readonly Given[], agreedVoters: string[] = []) {
  const hashed: string[] = [];
  const all = await Promise.all(
    given.map(async ({ hash = 7, version = '3.5.36', isLearner = false, fails, silent }, index) => {
      const n = index + 1;
      const address = await startEtcdStub(n, (path, { revision }) => {
        if (path === `/maintenance/${fails}`) throw new Error('unavailable');
        if (path === '/maintenance/status') return { header: { revision: 50 + n }, raftAppliedIndex: 90 + n };
        if (path === '/kv/range') return {};
        hashed.push(`${n} at ${revision}`);
        jest.advanceTimersByTime(n * 1_000);
        return { hash, compact_revision: 5 };
      });
      const member = knownMember(`i-${n}`, { id: `${n}`, isLearner, peerUrls: [`http://${address}:2380`] });
      return { member, peer: silent ? [] : [{ address, version }] };
    }),
  );
  const state = { members: all.map(({ member }) => member), peers: all.flatMap(({ peer }) => peer), agreedVoters };
  return { ...(await compareData(partly(state), contextWith({}))), hashed };
}

test('all voters are hashed at the lowest revision, and the agreed data is that of the majority', async () => {
  const { longestMs } = deadlines();
  expect(await compared([{ hash: 8 }, {}, {}, { isLearner: true }])).toEqual({
    result: { verdict: 'majority', revision: 51, agreeing: ['2', '3'], odd: ['1'] },
    agreed: { hash: 7, compactRevision: 5, revision: 51, index: 92 },
    slowestMs: 3_000,
    hashed: ['1 at 51', '2 at 51', '3 at 51'],
  });
  expect(longestMs()).toBe(120_000);
});

test('no data is agreed if no member reports its revision', async () => {
  expect(await compared([{ fails: 'status' }, { fails: 'status' }])).toMatchObject({ agreed: null, slowestMs: 0 });
});

test.each([
  [{ silent: true }, 52],
  [{ fails: 'status' }, 52],
  [{ fails: 'hashkv' }, 51],
])('a member that does not answer is not blamed: %o', async (first, revision) => {
  const { result } = await compared([{ ...first, hash: 8 }, {}, {}]);
  expect(result).toEqual({ verdict: 'majority', revision, agreeing: ['2', '3'], odd: [] });
});

test.each<[string, Given[], object]>([
  [
    'the only voter is its own majority',
    [{}, { isLearner: true }],
    { verdict: 'majority', revision: 0, agreeing: ['1'], odd: [] },
  ],
  ['a release before 3.3 has no hash', [{}, { version: '3.2.32' }], { reason: expect.stringMatching(/3.2.32 has no/) }],
])('no member is hashed: %s', async (_, given, result) => {
  expect(await compared(given)).toMatchObject({ result, agreed: null, slowestMs: 0, hashed: [] });
});

test.each<[string, Given[], string[], string]>([
  ['two members differ', [{}, { hash: 8 }], [], 'split'],
  ['the majority includes a member that joined later', [{}, {}, { hash: 8 }], ['0', '2', '3'], 'split'],
  ['the releases differ', [{}, {}, { version: '3.6.17' }], [], 'unknown'],
])('no data is agreed if %s', async (_, given, agreedVoters, verdict) => {
  expect(await compared(given, agreedVoters)).toMatchObject({ result: { verdict }, agreed: null });
});

test('a member that leaves marks the members that differ, compares again while they do, and stores nothing', async () => {
  const compare = jest.fn().mockResolvedValue({ result: { verdict: 'majority', agreeing: ['id-a'], odd: ['id-b'] } });
  const state = { members: [knownMember('a'), knownMember('b')] };
  const view = jest.fn().mockResolvedValueOnce({ state: null, reason: 'no quorum' }).mockResolvedValue({ state });
  const save = jest.fn(async () => {});
  const read = withDataComparison(
    contextWith({ record: forgetfulAgreements, readClusterView: view, uploadReplaced: save }),
    compare,
  );
  const marks = async () => (await read()).state?.members.map(({ differs }) => differs);
  expect(await read()).toEqual({ state: null, reason: 'no quorum' });
  expect(await marks()).toEqual([undefined, true]);
  compare.mockResolvedValue({ result: { verdict: 'unknown' } });
  jest.advanceTimersByTime(59_999);
  expect(await marks()).toEqual([undefined, true]);
  jest.advanceTimersByTime(1);
  expect([await marks(), save.mock.calls]).toEqual([[undefined, true], []]);
  compare.mockResolvedValue({ result: { verdict: 'split', between: ['id-a', 'id-b'] } });
  jest.advanceTimersByTime(60_000);
  expect(await marks()).toEqual([undefined, undefined]);
  expect(save).toHaveBeenCalledTimes(1);
});

test.each([
  ['once if all agree', { verdict: 'majority', agreeing: ['id-a'], odd: [] }, 1],
  ['again after no verdict, but not for ever', { verdict: 'unknown' }, 2],
])('a member that leaves compares %s, and notes meanwhile that it leaves', async (_, result, times) => {
  fakeOnly(['performance', 'setInterval', 'clearInterval']);
  const compare = jest.fn().mockImplementation(() => jest.advanceTimersByTimeAsync(50_000).then(() => ({ result })));
  const readClusterView = async () => ({ state: { members: [knownMember('a')] } });
  const noteLeaving = jest.fn(async () => true);
  const read = withDataComparison(
    contextWith({ record: { ...forgetfulAgreements, noteLeaving }, readClusterView }),
    compare,
  );
  for (const _ of [1, 2, 3]) await read().then(() => jest.advanceTimersByTime(3_600_000));
  expect(compare).toHaveBeenCalledTimes(times);
  expect(noteLeaving).toHaveBeenCalled();
});

test('a member that leaves sees a member that has failed during the comparison', async () => {
  let healthy = true;
  const readClusterView = async () => ({ state: { members: [knownMember('a', { healthy })] } });
  const read = withDataComparison(contextWith({ readClusterView }), async () => {
    healthy = false;
    return partly({ result: { verdict: 'unknown' } });
  });
  expect((await read('fresh')).state?.members).toMatchObject([{ healthy: false }]);
});
