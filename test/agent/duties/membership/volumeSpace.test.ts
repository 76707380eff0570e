import { fail } from 'node:assert';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import {
  createVolumeSpace,
  hasSpaceToRun,
  readLargestDatabaseBytes as largestDatabase,
} from '../../../../agent/duties/membership/volumeSpace.ts';
import type { MembershipTurns } from '../../../../agent/duties/runtime/membershipTurns.ts';
import { createReports } from '../../../../agent/duties/runtime/reports.ts';
import type { Copies } from '../../../../agent/host/copies.ts';
import { fakeOnly } from '../../../fakes/time.ts';
import { newFolder } from '../../../folders.ts';
import { partly } from '../../../partly.ts';
import { healthyMember, knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { membershipOf } from '../trace.ts';
import { volumeWithSpace } from '../volumeWithSpace.ts';

beforeEach(() => void fakeOnly(['performance']));
afterEach(() => void jest.useRealTimers());

const mebibyte = 1024 ** 2;
/** No volume has this much space. */
const huge = 2 ** 30 * mebibyte;
const learner = { memberId: 'id-a', started: true };

/** Instance a. Member b leads, and c is down. */
function volume(bytes: number | null, registration: object | null = null, ownStatus = {}) {
  const [dataVolume, reports, done] = [newFolder(), createReports(), [] as string[]];
  const state = {
    members: [knownMember('a', { isLearner: true }), knownMember('b'), knownMember('c')],
    peers: [...'bcd'].map((address) => ({ address, healthy: address !== 'c' })),
  };
  const [readClusterView, check] = [jest.fn(async (): Promise<object> => ({ state })), jest.fn()];
  const copies = {
    release: jest.fn(),
    freeSpace: jest.fn((): string[] => []),
    kept: jest.fn((): object | null => null),
  };
  const readLargestDatabaseBytes = jest.fn(async ({ address }) => ({ b: bytes, c: 2 * huge })[address as 'b'] ?? 1);
  const take: MembershipTurns['take'] = async (_, work) => {
    const { changed, result } = await work(partly({ check }));
    if (changed) done.push('changed');
    return { busy: null, result };
  };
  const round = createVolumeSpace(
    contextWith({
      identity: { instanceId: 'a' },
      layout: { dataVolume, dataDir: dataVolume },
      readClusterView,
      reports,
      disk: { registration: () => registration, member: () => ({ version: '3.6.17' }) },
      turns: { take },
      observe: async () => ({
        status: { ...healthyMember, ...ownStatus },
        database: bytes === null ? null : { bytes },
      }),
      etcd: {
        databaseBytes: readLargestDatabaseBytes,
        membership: membershipOf(() => ({ remove: (id: string) => done.push(`remove ${id}`) })),
      },
      record: { audit: async ({ what }) => void done.push(what) },
    }),
    partly<Copies>(copies),
  );
  const texts = () => reports.all().map(({ text }) => text);
  return {
    round,
    dataVolume,
    state,
    readClusterView,
    check,
    copies,
    databaseBytes: readLargestDatabaseBytes,
    done,
    texts,
  };
}
type Volume = ReturnType<typeof volume>;

test.each([
  ['a healthy founder', null, {}, 1],
  ['a voter that has joined', { ...learner, voter: true }, {}, 1],
  ['a member that has not started', { ...learner, started: false }, { leaderId: null }, 0],
])(
  '%s frees space for a log file and a snapshot; only health releases copies',
  async (_, registered, ownStatus, released) => {
    const { round, copies, texts, readClusterView } = volume(5, registered, ownStatus);
    await round();
    expect([copies.freeSpace.mock.calls, texts()]).toEqual([[[64 * mebibyte + 5]], []]);
    expect(copies.release).toHaveBeenCalledTimes(released);
    expect(readClusterView).not.toHaveBeenCalled();
  },
);

test('a full volume is reported with the copy that the agent keeps', async () => {
  const { round, copies, texts, done } = volume(huge);
  const full =
    'the data volume of a is nearly full: etcd needs 1073742080 MiB free there; enlarge the volume and its file system, and raise dataVolumeGiB for new instances';
  await round();
  expect([texts(), done]).toEqual([[full], []]);
  copies.kept.mockReturnValue({ path: '/copy', bytes: 1 });
  await round();
  expect(texts()[0]).toContain(`${full}, or move /copy (16 MiB) to another volume`);
});

test('no copy is touched without the size of the database, the volume, or a view of the cluster', async () => {
  const [silent, unmounted, alone] = [volume(null), volume(5), volume(5, learner)];
  rmSync(unmounted.dataVolume, { recursive: true });
  alone.readClusterView.mockResolvedValue({ state: null });
  for (const { round, copies, dataVolume } of [silent, unmounted, alone]) {
    await round();
    expect([copies.release.mock.calls, copies.freeSpace.mock.calls, hasSpaceToRun({ dataVolume })]).toEqual([
      [],
      [],
      true,
    ]);
  }
});

test.each([
  [100, 70],
  [20, 0],
])('a learner with 30 of %i bytes needs space for the rest and a log file, and stays', async (bytes, rest) => {
  const { round, copies, dataVolume, texts, done } = volume(bytes, learner);
  mkdirSync(`${dataVolume}/member/snap`, { recursive: true });
  writeFileSync(`${dataVolume}/member/snap/tmp`, Buffer.alloc(30));
  await round();
  jest.advanceTimersByTime(5_000);
  await round();
  expect(copies.freeSpace).toHaveBeenCalledWith(64 * mebibyte + rest);
  expect([texts(), done, copies.release.mock.calls]).toEqual([[], [], []]);
});

test.each([39, 63, 64, 65])('a learner with the whole snapshot and %i MiB can be promoted, or leaves', async (free) => {
  volumeWithSpace(() => free);
  const { round, dataVolume, done } = volume(30, learner);
  mkdirSync(`${dataVolume}/member/snap`, { recursive: true });
  writeFileSync(`${dataVolume}/member/snap/db`, Buffer.alloc(30));
  await round();
  jest.advanceTimersByTime(5_000);
  await round();
  expect(done.includes('remove id-a')).toBe(!hasSpaceToRun({ dataVolume }));
});

test.each<[string, (one: Volume) => unknown, string[]]>([
  ['is removed after 5 s', () => {}, ['remove id-a', 'learner id-a removed', 'changed']],
  ['stays if it was promoted', ({ state }) => state.members.splice(0, 1, knownMember('a')), []],
  ['is not removed twice', ({ state }) => state.members.shift(), []],
  ['stays if no member answers', ({ state }) => state.peers.splice(0), []],
  ['stays without a quorum', ({ readClusterView }) => readClusterView.mockResolvedValue({ state: null }), []],
  ['stays if its turn has expired', ({ check }) => check.mockImplementation(() => fail('expired')), ['expired']],
])('a learner without space %s', async (_, happen, expected) => {
  const one = volume(huge, learner);
  await one.round();
  expect([one.texts(), one.done]).toEqual([[expect.stringContaining('needs 1073742080 MiB')], []]);
  jest.advanceTimersByTime(5_000);
  one.copies.freeSpace.mockImplementation(() => {
    happen(one);
    return [];
  });
  await one.round().catch(({ message }) => one.done.push(message));
  expect(one.done).toEqual(expected);
});

test('without a healthy member, the size of the database is 0', async () => {
  expect(await largestDatabase({ peers: [] }, partly({}))).toBe(0);
});
