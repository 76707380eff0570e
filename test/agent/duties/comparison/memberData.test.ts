/** Comparison of the members' data by the leader's agent, and the replacement of a member that differs. */

import { beforeEach, describe, expect, test } from '@jest/globals';
import type { DataFinding, DataVerdict, RecordedData } from '#model/data/memberData.ts';
import { type CompareData, withDataComparison } from '../../../../agent/duties/comparison/compareData.ts';
import { createDataWatch, type DataWatch } from '../../../../agent/duties/comparison/watchData.ts';
import { createReplacement } from '../../../../agent/duties/membership/replaceOwn.ts';
import { createReports, type Reports } from '../../../../agent/duties/runtime/reports.ts';
import type { ClusterState, ClusterView } from '../../../../agent/duties/runtime/view/clusterView.ts';
import { partly } from '../../../partly.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { forgetfulAgreements } from '../forgetfulAgreements.ts';
import { freeTurns } from '../freeTurns.ts';

const ids = ['a', 'b', 'c'];
let world: {
  nowMs: number;
  version: string;
  findings: readonly DataFinding[];
  agreedVoters: readonly string[];
  split: RecordedData['split'];
  result: DataVerdict;
  slowestMs: number;
  comparisons: number[];
  writes: number;
  lockHolder: string | undefined;
  claimedBy: string | null;
  leaderId: string;
  uploadFails: boolean;
  done: string[];
};
let reports: Reports;

const oddC: DataVerdict = { verdict: 'majority', revision: 50, agreeing: ['a', 'b'], odd: ['c'] };
const same: DataVerdict = { verdict: 'majority', revision: 50, agreeing: ids, odd: [] };

beforeEach(() => {
  reports = createReports();
  world = {
    nowMs: 0,
    version: '3.5.36',
    findings: [],
    agreedVoters: ids,
    split: undefined,
    result: oddC,
    slowestMs: 10,
    comparisons: [],
    writes: 0,
    lockHolder: undefined,
    claimedBy: null,
    leaderId: 'a',
    uploadFails: false,
    done: [],
  };
});

const compare: CompareData = async () => {
  world.comparisons.push(world.nowMs);
  return { result: world.result, agreed: null, slowestMs: world.slowestMs };
};

const readClusterView = async (): Promise<ClusterView> => {
  const members = ids.map((id, index) =>
    knownMember(`i-${id}`, {
      id,
      peerUrls: [`http://10.0.0.${index}:2380`],
      differs: world.findings.some(({ memberId }) => memberId === id),
    }),
  );
  const peers = ids.map((_, index) => ({ address: `10.0.0.${index}`, version: '3.5.36', healthy: true }));
  const rest = {
    settings: { compareDataSeconds: 60, compareDataMiB: 100 },
    leaderId: world.leaderId,
    sinceChangeMs: 60_000,
    version: world.version,
  };
  return { state: partly<ClusterState>({ ...rest, members, peers }) };
};

const record = {
  ...forgetfulAgreements,
  data: async () => ({
    cluster: '',
    item: 'data' as const,
    findings: world.findings,
    agreedVoters: world.agreedVoters,
    ...(world.split && { split: world.split }),
  }),
  async writeData({ findings, agreedVoters, split }: RecordedData) {
    world.writes++;
    world.findings = findings;
    world.agreedVoters = agreedVoters;
    world.split = split;
  },
};

const texts = () => reports.all().map(({ text }) => text);

describe('the agent of the leader', () => {
  let watch: DataWatch;
  let ofEarlierLeader: { beganMs: number; busyUntilMs: number; result: DataVerdict } | null;
  let files: { begunAtMs: number[]; takeMs: number };
  beforeEach(() => {
    const clock = { monotonicMs: () => world.nowMs, preciseMs: () => world.nowMs };
    files = { begunAtMs: [], takeMs: 0 };
    ofEarlierLeader = null;
    const shared = { ...record, comparison: async () => ofEarlierLeader };
    watch = createDataWatch(contextWith({ record: shared, readClusterView, reports, clock }), compare, async () => {
      files.begunAtMs.push(world.nowMs);
      world.nowMs += files.takeMs;
      return { result: world.result, agreed: null, slowestMs: 0 };
    });
  });
  async function until(ms: number, leads = true, bytes = 0): Promise<void> {
    for (; world.nowMs < ms; world.nowMs += 5_000) await watch.round(leads, bytes);
  }

  test('compares 15 s after its member became the leader, then once a minute', async () => {
    world.result = same;
    await until(140_000);
    expect(world.comparisons).toEqual([15_000, 75_000, 135_000]);
    expect([world.writes, texts(), watch.state]).toEqual([0, [], { odd: [], split: [] }]);
  });

  test('compares the files of a large database less often, but confirms a difference as soon as in a small one', async () => {
    const bytes = 500 * 1024 ** 2;
    world.result = same;
    await until(400_000, true, bytes);
    world.result = oddC;
    await until(750_000, true, bytes);
    expect(files.begunAtMs).toEqual([15_000, 315_000, 615_000, 675_000, 735_000]);
    expect(world.comparisons).toEqual([]);
  });

  test('ends a comparison of files within an interval of the beginning of the one before', async () => {
    [world.result, files.takeMs] = [same, 40_000];
    await until(600_000, true, 500 * 1024 ** 2);
    expect(files.begunAtMs).toEqual([15_000, 275_000, 535_000]);
  });

  test.each<[string, DataVerdict, number]>([
    ['all members agreed in it', same, 200_000],
    ['it lacked a member', { ...same, agreeing: ['a', 'b'] }, 15_000],
    ['a member differed', oddC, 15_000],
  ])("follows the interval of the previous leader's comparison only without a doubt: %s", async (_, result, atMs) => {
    ofEarlierLeader = { beganMs: -60_000, busyUntilMs: -20_000, result };
    await until(210_000, true, 500 * 1024 ** 2);
    expect(files.begunAtMs[0]).toBe(atMs);
  });

  test('waits a whole minute if the previous leader found a difference', async () => {
    world.findings = [{ memberId: 'c', name: 'i-c', revision: 50, times: 1 }];
    await until(125_000);
    expect(world.comparisons).toEqual([60_000, 120_000]);
  });

  test('pauses for 30 times the duration of the slowest member, if that was a second or more', async () => {
    world.result = same;
    world.slowestMs = 5_000;
    await until(320_000);
    expect(world.comparisons).toEqual([15_000, 165_000, 315_000]);
    world.slowestMs = 999;
    await until(530_000);
    expect(world.comparisons.slice(3)).toEqual([465_000, 525_000]);
  });

  test('reports a difference from the first comparison until it is gone, with a constant text', async () => {
    await until(65_000);
    const first = 'the data of i-c differs from that of the majority at revision 50';
    expect(texts()).toEqual([expect.stringContaining(first)]);
    world.result = partly<DataVerdict>({ ...oddC, revision: 99 });
    await until(400_000);
    expect(texts()).toEqual([`${first}: clients are not sent to it, and its agent uploads its data and replaces it`]);
    expect([world.findings, world.writes]).toEqual([[{ memberId: 'c', name: 'i-c', revision: 50, times: 3 }], 3]);
    world.result = same;
    await until(500_000);
    expect([texts(), world.findings]).toEqual([[], []]);
  });

  test('reports two members that differ while the third is down, and blames neither', async () => {
    world.result = { verdict: 'split', revision: 50, between: ['a', 'c'] };
    await until(200_000);
    expect(texts()).toEqual([expect.stringContaining('i-a and i-c hold different data at revision 50')]);
    expect([world.findings, watch.state]).toEqual([[], { odd: [], split: ['i-a', 'i-c'] }]);
    expect([world.split, world.writes]).toEqual([{ revision: 50, between: ['a', 'c'], names: ['i-a', 'i-c'] }, 1]);
  });

  test('reports after an hour that no comparison was possible', async () => {
    world.result = { verdict: 'unknown', reason: 'the members run different releases: 3.4.45, 3.5.36' };
    await until(3_600_000);
    expect(texts()).toEqual([]);
    await until(3_665_000);
    expect(texts()).toEqual([expect.stringMatching(/not been compared for over an hour: the members run different/)]);
  });

  test('reports nothing if the release has no hashes', async () => {
    world.version = '3.2.32';
    world.result = { verdict: 'unknown', reason: 'etcd 3.2.32 has no call that returns a hash of its data' };
    await until(3_700_000);
    expect(texts()).toEqual([]);
  });

  test('reports the findings of the previous leader at once', async () => {
    world.findings = [{ memberId: 'c', name: 'i-c', revision: 50, times: 3 }];
    await until(5_000);
    expect([world.comparisons, watch.state]).toEqual([[], { odd: ['i-c'], split: [] }]);
    expect(texts()).toHaveLength(1);
  });

  test('clears its reports when it is no longer the leader', async () => {
    await until(65_000);
    await until(70_000, false);
    expect([texts(), watch.state]).toEqual([[], null]);
  });
});

test('a member that leaves stores its data first if no majority shows whose data is right', async () => {
  let failing = true;
  const save = async () => {
    if (failing) throw new Error('S3 does not answer');
    world.done.push('saved');
  };
  const clock = { monotonicMs: () => world.nowMs };
  const read = withDataComparison(contextWith({ record, readClusterView, uploadReplaced: save, clock }), compare);
  world.result = { verdict: 'split', revision: 50, between: ['a', 'c'] };
  await expect(read()).rejects.toThrow('S3 does not answer');
  failing = false;
  await expect(read()).rejects.toThrow('S3 does not answer');
  world.nowMs += 60_000;
  expect((await read()).state?.members).toHaveLength(3);
  world.nowMs += 60_000;
  await read();
  expect(world.done).toEqual(['saved']);
});

describe('the agent of the member that differs', () => {
  const options = () =>
    contextWith({
      identity: { instanceId: 'i-c', address: '10.0.0.2' },
      record: {
        ...record,
        lock: async () => ({
          cluster: '',
          item: 'lock',
          token: 1,
          purpose: 'RollingUpgrade',
          ...(world.lockHolder && { holder: world.lockHolder }),
        }),
        'data-replacement': async () => ({
          cluster: '',
          item: 'data-replacement',
          memberId: 'x',
          name: 'i-x',
          at: '2026-01-01T00:00:00Z',
        }),
        async claimDataReplacement(memberId) {
          world.claimedBy ??= memberId;
          return world.claimedBy === memberId;
        },
        async audit({ what }) {
          world.done.push(what);
        },
      },
      turns: freeTurns(),
      readClusterView,
      async uploadReplaced() {
        if (world.uploadFails) throw new Error('S3 does not answer');
        world.done.push('upload');
      },
      reports,
      etcd: {
        membership: ({ address }) => ({
          remove: async (id: string) => void world.done.push(`remove ${id} through ${address}`),
        }),
      },
    });
  const confirmed = { memberId: 'c', name: 'i-c', revision: 50, times: 3 };
  beforeEach(() => {
    world.findings = [confirmed];
  });

  test('uploads its data, then removes its member through one with the right data', async () => {
    await createReplacement(options(), compare)('c');
    expect(world.done).toEqual(['upload', 'remove c through 10.0.0.0', 'member c removed, to join again']);
  });

  test.each<[string, () => void, RegExp]>([
    ['an operation holds the lock', () => (world.lockHolder = 'arn:up'), /arn:up holds the lock/],
    [
      'another was replaced today',
      () => (world.claimedBy = 'x'),
      /i-x was replaced at 2026-01-01T00:00:00Z.* terminate i-c/,
    ],
    ['the last comparison did not confirm it', () => (world.result = same), /did not confirm/],
    ['it is the leader', () => (world.leaderId = 'c'), /it leads, and transfers the leadership first/],
    ['its data cannot be uploaded', () => (world.uploadFails = true), /S3 does not answer/],
  ])('removes nothing if %s, and reports why', async (_, arrange, reason) => {
    arrange();
    await createReplacement(options(), compare)('c');
    expect(world.done).toEqual([]);
    expect(texts()).toEqual([expect.stringMatching(reason)]);
  });

  test('does not compare in every round while the replacement of another member blocks it', async () => {
    world.claimedBy = 'x';
    const round = createReplacement(options(), compare);
    for (const _ of [1, 2, 3]) await round('c');
    expect([world.comparisons.length, texts()]).toEqual([1, [expect.stringContaining('i-x was replaced at')]]);
  });

  test('resumes after a crash: its claim is still valid, and it repeats the upload', async () => {
    world.uploadFails = true;
    await createReplacement(options(), compare)('c');
    world.uploadFails = false;
    await createReplacement(options(), compare)('c');
    expect(world.done.filter((what) => what.startsWith('remove'))).toEqual(['remove c through 10.0.0.0']);
  });

  test('waits for the third comparison without a report', async () => {
    world.findings = [{ ...confirmed, times: 2 }];
    await createReplacement(options(), compare)('c');
    expect([world.done, texts()]).toEqual([[], []]);
  });

  test('does nothing for another member', async () => {
    await createReplacement(options(), compare)('a');
    expect([world.done, texts()]).toEqual([[], []]);
  });
});
