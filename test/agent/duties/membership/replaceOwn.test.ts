/** The last checks before a member with differing data removes itself, and what the leader reports about it. */

import { fail } from 'node:assert';
import { expect, jest, test } from '@jest/globals';
import { createDataWatch } from '../../../../agent/duties/comparison/watchData.ts';
import { createReplacement } from '../../../../agent/duties/membership/replaceOwn.ts';
import { createReports } from '../../../../agent/duties/runtime/reports.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';

const finding = { memberId: 'id-a', name: 'a', revision: 50, times: 3 };

/** The data of member a differs; b leads. */
function cluster() {
  const state = {
    members: [...'abcde'].map((name) => knownMember(name, { differs: name === 'a' })),
    peers: [...'abcde'].map((address) => ({ address, healthy: true })),
    leaderId: 'id-b',
    sinceChangeMs: 60_000,
    settings: { compareDataSeconds: 10 },
    version: '3.5.36',
  };
  const world = { nowMs: 7_200_000, findings: [finding], changed: [] as boolean[], removed: [] as string[] };
  const parts = {
    readClusterView: jest.fn(async (): Promise<object> => ({ state })),
    compare: jest.fn().mockResolvedValue({ result: { verdict: 'majority', odd: ['id-a'], agreeing: [] } }),
    uploadReplaced: jest.fn(async () => {}),
    check: jest.fn(),
    log: jest.fn(),
    reports: createReports(),
  };
  const take = jest.fn(async (_, work): Promise<object> => {
    const { changed, result } = await work(parts);
    world.changed.push(changed);
    return { busy: null, result };
  });
  const readData = async () => ({ findings: world.findings, agreedVoters: [] });
  const record = {
    data: readData,
    writeData: jest.fn(),
    lock: jest.fn(),
    audit: jest.fn(),
    claimDataReplacement: async () => true,
    backup: async () => null,
    agreements: async () => null,
    replaceAgreements: async () => true,
  };
  const remove = (through: string) => async (id: string) => void world.removed.push(`${id} through ${through}`);
  const context = contextWith({
    ...parts,
    record,
    identity: { instanceId: 'a', address: 'a' },
    turns: { take },
    etcd: { membership: ({ address }) => ({ remove: remove(address) }) },
    clock: { monotonicMs: () => world.nowMs },
  });
  const texts = () => parts.reports.all().map(({ text }) => text);
  return {
    ...parts,
    state,
    world,
    take,
    record,
    texts,
    round: createReplacement(context, parts.compare),
    watch: createDataWatch(context, parts.compare),
  };
}
type Cluster = ReturnType<typeof cluster>;

test('the member is not removed through a leader whose data also differs, and the change has to settle', async () => {
  const { state, round, world, texts } = cluster();
  state.members[1] = knownMember('b', { differs: true });
  state.members[0] = knownMember('a');
  await round('id-a');
  expect([world.removed, world.changed]).toEqual([['id-a through c'], [true]]);
  await round('id-new');
  expect(texts()).toEqual([]);
});

test.each<[string, (one: Cluster) => unknown, string]>([
  ['an operation takes the lock', ({ record }) => record.lock.mockReturnValue({ holder: 'arn:up' }), 'arn:up holds'],
  ['the quorum is lost', (one) => one.readClusterView.mockResolvedValue({ state: null, reason: 'lost' }), ': lost'],
  ['no other member answers', ({ state }) => state.peers.splice(1), 'no other member answers'],
  ['another member has the turn', ({ take }) => take.mockResolvedValue({ busy: 'b joins' }), ': b joins'],
  ['the turn expires', ({ check }) => check.mockImplementation(() => fail('expired')), ': expired'],
])('nothing is removed if %s during the upload, which is not repeated', async (_, happen, reason) => {
  const one = cluster();
  one.uploadReplaced.mockImplementation(async () => void happen(one));
  await one.round('id-a');
  expect(one.texts()).toEqual([expect.stringContaining(reason)]);
  await one.round('id-a');
  expect([one.world.removed, one.uploadReplaced.mock.calls.length]).toEqual([[], 1]);
  expect(one.world.changed).not.toContain(true);
});

test('nothing is removed if the last comparison finds no majority', async () => {
  const { compare, round, world, texts } = cluster();
  compare.mockResolvedValue({ result: { verdict: 'split', between: ['id-a', 'id-b'] } });
  await round('id-a');
  expect([world.removed, texts()]).toEqual([[], [expect.stringContaining('did not confirm it')]]);
});

test.each([
  [2, 'b', 'its agent replaces it if 3 comparisons in a row find this'],
  [3, 'b', 'its agent uploads its data and replaces it'],
  [3, 'a', 'this cluster did not start it: replace it yourself'],
])('after %i comparisons, with the foreign member %s, the leader reports: %s', async (times, foreign, next) => {
  const { state, world, watch, texts } = cluster();
  world.findings = [{ ...finding, times }];
  state.members = state.members.map((member) => ({ ...member, foreign: member.name === foreign }));
  await watch.round(true);
  expect(texts()).toEqual([expect.stringContaining(next)]);
});

test('the hour without a comparison begins with the leadership, and again with each comparison', async () => {
  const { world, watch, compare, texts, readClusterView } = cluster();
  world.findings = [];
  async function after(ms: number, verdict: string): Promise<number> {
    compare.mockResolvedValue({ result: { verdict, odd: [], agreeing: [], reason: 'down' }, agreed: 7, slowestMs: 1 });
    world.nowMs += ms;
    await watch.round(true);
    return texts().length;
  }
  readClusterView.mockResolvedValueOnce({ state: null });
  expect([await after(0, ''), await after(0, ''), await after(10_000, 'unknown'), watch.agreed]).toEqual([0, 0, 0, 7]);
  expect([await after(3_590_000, 'unknown'), await after(10_000, 'majority')]).toEqual([1, 0]);
  expect(await after(3_599_999, 'unknown')).toBe(0);
  await watch.round(false);
  expect([await after(7_200_000, 'unknown'), watch.agreed, compare.mock.calls.length]).toEqual([0, null, 4]);
});

test.each([
  [999, 2],
  [1_000, 1],
])('only a hash of a second or more delays the next comparison: %i ms', async (slowestMs, comparisons) => {
  const { world, watch, compare } = cluster();
  compare.mockResolvedValue({ result: { verdict: 'unknown' }, slowestMs });
  for (let count = 0; count < 3; count++, world.nowMs += 10_000) await watch.round(true);
  expect(compare).toHaveBeenCalledTimes(comparisons);
});

test('the reason why the member is not replaced is logged when it changes', async () => {
  const { round, record, log } = cluster();
  Object.assign(record, { claimDataReplacement: () => false, 'data-replacement': async () => null });
  for (const _ of [1, 2]) await round('id-a');
  record.lock.mockReturnValue({ holder: 'arn:up', purpose: 'Upgrade' });
  await round('id-a');
  expect(log.mock.calls.map(([, { reason }]) => reason)).toEqual([
    expect.stringMatching(/^one member a day is replaced automatically, and another member was.*terminate a /),
    'arn:up holds the lock (Upgrade)',
  ]);
});
