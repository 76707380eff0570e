import { fail } from 'node:assert';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { createReports } from '../../../../agent/duties/runtime/reports.ts';
import type { ClusterState } from '../../../../agent/duties/runtime/view/clusterView.ts';
import { createDatabaseSpace } from '../../../../agent/duties/space/databaseSpace.ts';
import { deadlines, fakeOnly } from '../../../fakes/time.ts';
import { partly } from '../../../partly.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { knownMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';

beforeEach(() => void fakeOnly(['performance']));
afterEach(() => void jest.useRealTimers());

const mebibyte = 1024 ** 2;
type Size = readonly [file: number, inUse: number] | null;

/** Member 1 leads, and has the alarm NOSPACE. @param sizes in MiB, of a quota of 100; null: it does not answer */
async function cluster(...given: Size[]) {
  const [done, reports, log] = [[] as string[], createReports(), jest.fn()];
  const world = {
    sizes: given,
    alarmOf: 1,
    fails: '',
    metrics: '',
    clusterId: 'c',
    marks: [{ atMs: 0, revision: 40 }],
  };
  const answer = (n: number) => (path: string, body: Record<string, unknown>) => {
    const size = world.sizes[n - 1] === undefined ? [10, 10] : world.sizes[n - 1];
    if (!size || path.endsWith(`/${world.fails}`)) throw new Error('unavailable');
    if (path === '/metrics') return world.metrics;
    if (/compaction|defragment|alarm/.test(path))
      done.push(`${path.split('/')[2]} ${body.revision ?? body.memberID ?? n}`);
    const [dbSize, dbSizeInUse] = size.map((one) => one * mebibyte);
    const errors = world.alarmOf === 0 ? [] : [`memberID:${world.alarmOf} alarm:NOSPACE`];
    return { header: { revision: 70 }, dbSize, dbSizeInUse, errors, members: [1, 2, 3].map((ID) => ({ ID })) };
  };
  const addresses = await Promise.all([1, 2, 3].map((n) => startEtcdStub(n, answer(n))));
  const state = {
    members: [1, 2, 3].map((n) => knownMember(`i-${n}`, { id: `${n}`, peerUrls: [`http://127.0.0.${n}:2380`] })),
    peers: addresses.map((address) => ({ address, version: '3.5.36', healthy: true })),
    settings: {
      compactionHours: 24,
      minimumHistoryMinutes: 60,
      defragmentAbovePercent: 50,
      defragmentFromMiB: 50,
      quotaMiB: 100,
    },
    clusterId: 'c',
    leaderId: '1',
  };
  const record = { revisions: async () => ({ ...world, sizes: [] }), lock: jest.fn(), audit: jest.fn() };
  const [readClusterView, check] = [jest.fn(async (): Promise<object> => ({ state })), jest.fn()];
  const take = jest.fn(
    async (_, work): Promise<object> => ({ busy: (await work({ check })).changed ? fail('changed') : null }),
  );
  const space = createDatabaseSpace(
    contextWith({
      identity: { address: addresses[0] ?? fail() },
      record,
      readClusterView,
      reports,
      log,
      turns: { take },
      clock: { awsMs: () => 3_600_000 + performance.now() },
      tuning: { current: () => null },
    }),
  );
  return {
    world,
    state,
    record,
    readClusterView,
    check,
    take,
    space,
    texts: () =>
      reports
        .all()
        .map(({ text }) => text)
        .join(),
    /** Runs a round this time after the one before. @returns its changes and errors */
    async after(ms: number, round = {}) {
      jest.advanceTimersByTime(ms);
      log.mockClear();
      await space.round({ state: partly<ClusterState>(state), alarmed: true, ...round });
      return [...done.splice(0), ...log.mock.calls.flatMap(([, { error }]) => error ?? [])].join();
    },
  };
}
type Cluster = Awaited<ReturnType<typeof cluster>>;
const quiet = { alarmed: false };
const audited = ({ record }: Cluster) => record.audit.mock.calls.map(([{ what }]) => what);

test('a full database is compacted once, then defragmented, and the alarm is disarmed', async () => {
  const one = await cluster([95, 95], [89, 89], [89, 89]);
  const { after, world, texts } = one;
  const { longestMs } = deadlines();
  expect([await after(1_000), await after(29_999)]).toEqual(['compaction 40', '']);
  expect(longestMs()).toBe(60_000);
  expect(texts()).toContain('compacted to revision 40, waiting for the members to free it');
  await after(1);
  expect(texts()).toContain('no history older than minimumHistoryMinutes');
  world.sizes = [[95, 20]];
  expect([await after(0), await after(299_999), await after(1)]).toEqual(['defragment 1', '', 'defragment 1']);
  world.sizes = [];
  expect([await after(0), texts()]).toEqual(['alarm 1', '']);
  expect(new Set(audited(one))).toEqual(
    new Set(['history compacted to revision 40', 'i-1 defragmented', 'alarms of etcd disarmed']),
  );
  expect([await after(299_999), await after(1)]).toEqual(['', 'alarm 1']);
});

test('the alarm of a removed member does not delay the next disarming', async () => {
  const { after, world } = await cluster();
  world.alarmOf = 9;
  expect(await after(0)).toBe('alarm 9');
  world.alarmOf = 1;
  expect(await after(0)).toBe('alarm 1');
});

test.each<[string, (one: Cluster, silent: boolean) => unknown]>([
  ['returns no size', ({ world }, silent) => (world.sizes = silent ? [[10, 10], null] : [[95, 95]])],
  [
    'is not healthy',
    ({ state, world }, silent) => {
      Object.assign(state.peers[1] ?? {}, { healthy: !silent });
      world.sizes = silent ? [] : [[95, 95]];
    },
  ],
])('a member that %s for a minute without a break no longer delays the disarming', async (_, set) => {
  const one = await cluster();
  set(one, true);
  expect([await one.after(0), await one.after(30_000, quiet), await one.after(30_000)]).toEqual(['', '', '']);
  set(one, false);
  await one.after(30_000);
  set(one, true);
  expect([await one.after(30_000), await one.after(59_999), await one.after(1)]).toEqual(['', '', 'alarm 1']);
});

test('the quota that a member reports counts, and the report ends with the alarm or the leadership', async () => {
  const { after, world, texts, space } = await cluster();
  Object.assign(world, { metrics: 'etcd_server_quota_backend_bytes 1000', clusterId: 'earlier' });
  for (const end of [
    () => after(0, quiet),
    space.clearReports,
    () => Object.assign(world, { alarmOf: 0 }) && after(0),
  ]) {
    // The revisions of an earlier cluster allow no compaction.
    expect([await after(0), texts()]).toEqual(['', expect.stringContaining('i-1 10485760 of 1000')]);
    expect([(await end()) ?? '', texts()]).toEqual(['', '']);
  }
});

test('under a lock, a full database is defragmented only after the lease', async () => {
  const { after, record, texts } = await cluster([95, 20]);
  record.lock.mockResolvedValue({ holder: 'arn:up', leaseUntilMs: 3_600_000 });
  expect([await after(0), texts()]).toEqual(['', expect.stringContaining('waits: arn:up holds the lock')]);
  expect(await after(1, { state: null })).toBe('defragment 1');
});

const viewOf = (one: Cluster, more: object) =>
  one.readClusterView.mockResolvedValue({ state: { ...one.state, ...more } });
test.each<[string, (one: Cluster) => unknown, string]>([
  ['the quorum is lost', (one) => one.readClusterView.mockResolvedValue({ state: null }), ''],
  ['it was removed', (one) => viewOf(one, { members: one.state.members.slice(1) }), ''],
  ['it no longer answers reads', (one) => viewOf(one, { peers: [{ ...one.state.peers[0], healthy: false }] }), ''],
  ['another member has the turn', ({ take }) => take.mockResolvedValue({ busy: 'i-2 joins' }), ''],
  ['it is foreign', ({ state }) => Object.assign(state.members[0] ?? {}, { foreign: true }), ''],
  ['another member does not answer', ({ state }) => state.peers.pop(), ''],
  ['the turn has expired', ({ check }) => check.mockImplementation(() => fail('expired')), 'expired'],
  ['etcd rejects it', ({ world }) => (world.fails = 'defragment'), '/maintenance/defragment: 400 Error: unavailable'],
])('a member is not defragmented if %s', async (_, arrange, error) => {
  const one = await cluster([95, 10]);
  arrange(one);
  expect([await one.after(0), audited(one)]).toEqual([error, []]);
});

test('the only member is defragmented, although that pauses the cluster', async () => {
  const { after, state } = await cluster([95, 10]);
  state.members.splice(1);
  expect(await after(0)).toBe('defragment 1');
});

test.each([
  [20, 30_000],
  [1_000, 104_858],
])('the turn is held while a member with %i MiB in use is defragmented, within %i ms', async (inUse, timeoutMs) => {
  const one = await cluster([10, 10], [3_000, inUse]);
  const { longestMs } = deadlines();
  one.world.metrics = 'etcd_server_quota_backend_bytes 2e9';
  one.take.mockImplementation(async (_, work) => work(one).then(() => ({ busy: audited(one)[0] ?? fail() })));
  expect([await one.after(0), longestMs()]).toEqual(['defragment 2', timeoutMs]);
});

test('the full database of a foreign member is left to the operator', async () => {
  const { after, state, texts } = await cluster([10, 10], [95, 20]);
  Object.assign(state.members[1] ?? {}, { foreign: true });
  expect([await after(0), texts()]).toEqual(['', expect.stringContaining('i-2, which this cluster did not start')]);
});

test('the report of a full database stays while the cluster cannot be read', async () => {
  const { after, texts, readClusterView } = await cluster([95, 95], [89, 89], [89, 89]);
  await after(0);
  readClusterView.mockResolvedValue({ state: null });
  expect([await after(300_000, { state: null }), texts()]).toEqual(['', expect.stringContaining('revision 40')]);
});
