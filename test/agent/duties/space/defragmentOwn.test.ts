/** When and how a member defragments itself. test/cluster/storage/neverFull.long.test.ts has the real clients. */
import { expect, test } from '@jest/globals';
import { createOwnDefragmentation } from '../../../../agent/duties/space/defragmentOwn.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';
import { freeTurns } from '../freeTurns.ts';
import { volumeWithSpace } from '../volumeWithSpace.ts';

const mebibyte = 1024 ** 2;
const settings = { defragmentAbovePercent: 50, defragmentFromMiB: 100, quotaMiB: 2_048 };
const usual = {
  nowMs: 0,
  version: '3.5.36',
  leaderId: 'id-i-2',
  size: 3,
  down: '',
  alarms: [] as string[],
  lock: null as object | null,
  isRunning: false,
  triesFlags: false,
  /** MiB of this member's file, of those of the others, in use, and of the file after a restart. */
  own: 400,
  others: 400,
  inUse: 100,
  restarted: 100,
  /** MiB that only this member counts as in use, and the snapshots that it is sending. */
  held: 0,
  streams: 0,
  openSnapshots: 0,
};
type World = Partial<typeof usual>;

/** Returns a function that runs a round of i-1 after these changes, and returns what it did. */
async function member(given: World = {}, whileDrained: World = {}) {
  const [world, done] = [{ ...usual, ...given }, [] as string[]];
  const status = (file: number) => ({ dbSize: file * mebibyte, dbSizeInUse: world.inUse * mebibyte });
  const address = await startEtcdStub(1, (path) => {
    if (path.endsWith('defragment')) done.push('online');
    if (path === '/metrics') return `grpc_server_started_total{grpc_method="Snapshot"} ${world.streams}`;
    return status(world.own);
  });
  const others = await Promise.all([2, 3].map((host) => startEtcdStub(host, () => status(world.others))));
  const members = () =>
    [1, 2, 3]
      .slice(0, world.size)
      .map((n) => knownMember(`i-${n}`, { peerUrls: [`http://127.0.0.${n}:2380`], healthy: world.down !== `i-${n}` }));
  const peers = others.map((one) => ({ address: one, version: world.version }));
  const context = contextWith({
    identity: { instanceId: 'i-1', address },
    clock: { monotonicMs: () => world.nowMs, awsMs: () => 1e12 + world.nowMs },
    record: { lock: async () => world.lock, audit: async () => {} },
    layout: { dataVolume: '/volume' },
    turns: freeTurns(),
    backups: world,
    readClusterView: async () => ({ state: { ...world, members: members(), peers, settings } }),
    observe: async () => ({
      database: {
        bytes: world.own * mebibyte,
        inUseBytes: (world.inUse + world.held) * mebibyte,
        quotaBytes: settings.quotaMiB * mebibyte,
      },
      status: { alarms: world.alarms, serverVersion: world.version, readAndWrite: { ok: true } },
    }),
    etcd: { membership: () => ({ moveLeader: async () => void done.push('hand over') }) },
    supervisor: {
      version: world.version,
      restart: async () => void Object.assign(world, { own: world.restarted, held: 0, streams: 0 }),
    },
    tuning: {
      settings: () => settings,
      isTrying: () => world.triesFlags,
      onceWith: (_, restart) => restart().then(() => void done.push('restart')),
    },
  });
  const draining = {
    async drain() {
      Object.assign(world, whileDrained);
      done.push('drain');
    },
    undrain: async () => void done.push('undrain'),
  };
  const round = createOwnDefragmentation(context, draining, async () => 60);
  // One size alone does not show whether a compaction runs.
  await round();
  return async (changes: World = {}) => {
    Object.assign(world, changes);
    await round();
    return done.splice(0).join(', ');
  };
}

const restarts = 'drain, restart, undrain';
const lock = { holder: 'arn:up' };

test.each<[string, World, string]>([
  ['a follower', {}, restarts],
  ['a leader after its followers', { leaderId: 'id-i-1', others: 100 }, 'drain, hand over, restart, undrain'],
  ['a member before 3.5', { version: '3.4.15' }, 'drain, online, undrain'],
  ['the only member', { size: 1, leaderId: 'id-i-1' }, 'online'],
  ['no member with little free space', { own: 150 }, ''],
  ['no member while another one is down', { down: 'i-3' }, ''],
  ['no member that is not healthy itself', { down: 'i-1' }, ''],
  ['no member of two', { size: 2 }, ''],
  ['no member under the lock', { lock }, ''],
  ['no member during its backup', { isRunning: true }, ''],
  ['no member that is sending a snapshot', { streams: 1 }, ''],
  ['no member during an alarm', { alarms: ['NOSPACE'] }, ''],
])('%s is defragmented', async (_, world, expected) => {
  expect(await (await member(world))()).toBe(expected);
});

const bloated = { own: 1_000, held: 900, others: 120 };
const stalled = { ...bloated, streams: 1 };
const noSpace = { own: 2_048, held: 1_948, alarms: ['NOSPACE'] };

test.each<[string, World, string]>([
  ['restarts', stalled, restarts],
  ['hands over first', { ...stalled, leaderId: 'id-i-1' }, 'drain, hand over, restart, undrain'],
  ['restarts also before 3.5, where a defragmentation would block', { ...stalled, version: '3.4.15' }, restarts],
  ['restarts under NOSPACE', { ...stalled, ...noSpace }, restarts],
  ['restarts under the lock of a halted operation', { ...stalled, lock }, restarts],
  ['is defragmented once its snapshot has ended', bloated, restarts],
  ['stays while the quorum needs it', { ...stalled, down: 'i-3' }, ''],
  ['stays while the quorum needs it under NOSPACE', { ...stalled, ...noSpace, down: 'i-3' }, ''],
  ['stays during an operation', { ...stalled, lock: { ...lock, leaseUntilMs: Number.MAX_SAFE_INTEGER } }, ''],
  ['stays during its own backup', { ...stalled, isRunning: true, openSnapshots: 1 }, ''],
  ['restarts while a backup only uploads', { ...stalled, isRunning: true }, restarts],
])('a member that is far larger than the others %s', async (_, world, expected) => {
  const round = await member(world);
  expect([await round(), await round()]).toEqual([expected, '']);
});

test('a client that stalls one snapshot after the other meets a brake, which does not delay the end of NOSPACE', async () => {
  const round = await member(stalled);
  const stallAgain = async (world: World = {}) => (await round({ ...stalled, ...world })) || round();
  expect([await round(), await stallAgain(), await stallAgain()]).toEqual([restarts, restarts, '']);
  expect(await stallAgain(noSpace)).toBe(restarts);
});

test.each([{ down: 'i-3' }, { lock }])(
  'after %j during the drain, the member returns to its clients',
  async (change) => {
    expect(await (await member({}, change))()).toBe('drain, undrain');
  },
);

test('the leader waits for fragmented followers, but not for ever', async () => {
  const round = await member({ leaderId: 'id-i-1' });
  expect(await round({ nowMs: 300_000 })).toBe('');
  expect(await round({ nowMs: 3_600_000 })).toContain('restart');
});

test('a member waits until its new flags are proven, because it would restart without them', async () => {
  const round = await member({ triesFlags: true });
  expect(await round()).toBe('');
  expect(await round({ triesFlags: false })).toBe(restarts);
});

test('a member waits for the end of a compaction, and restarts at most once an hour', async () => {
  const round = await member();
  expect(await round({ inUse: 80 })).toBe('');
  expect(await round()).toBe(restarts);
  expect(await round({ own: 400, nowMs: 3_000_000 })).toBe('');
  expect(await round({ nowMs: 3_600_000 })).toBe(restarts);
});

test('a member that got the fragmented database of its leader keeps running the next time', async () => {
  const round = await member({ restarted: 400 });
  expect(await round()).toBe(restarts);
  expect(await round({ nowMs: 3_600_000 })).toBe('drain, online, undrain');
});

test('a member waits until its volume has space for a copy of the data in use', async () => {
  let freeMiB = 99;
  volumeWithSpace(() => freeMiB);
  const round = await member();
  expect(await round()).toBe('');
  freeMiB = 100;
  expect(await round()).toBe(restarts);
});
