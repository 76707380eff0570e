/** Daily and last backups, from the decision to the objects in the bucket. */

import { fail } from 'node:assert';
import { buffer } from 'node:stream/consumers';
import { afterEach, expect, jest, test } from '@jest/globals';
import type { BackupRecord } from '#model/data/backups.ts';
import { parseBackupKey } from '#model/formats/archive.ts';
import { isDuringDoubt, parseDoubtKey } from '#model/formats/doubts.ts';
import { GrpcError } from '../../../../agent/clients/etcd/grpc.ts';
import { createBackups } from '../../../../agent/duties/archive/backups.ts';
import { makeArchivedBackup, makeBackup } from '../../../../agent/duties/archive/makeBackup.ts';
import type { Upload } from '../../../../agent/host/bucket.ts';
import { fakeOnly } from '../../../fakes/time.ts';
import { newFolder } from '../../../folders.ts';
import { partly } from '../../../partly.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { healthyMember } from '../../model/members.ts';
import { contextWith } from '../context.ts';

afterEach(() => void jest.useRealTimers());

const startMs = Date.parse('2026-01-10T00:00:00Z');
const ago = (hours: number) => new Date(startMs - hours * 3_600_000).toISOString();
const last = { at: ago(25), archive: 'log', clusterVersion: '3.5.0', archivedBytes: 0, bytes: 1, revision: 60 };
const archive = { id: 'log', clusterId: 'c1', last: { index: 40 }, bytes: 9, writes: 4 };
const refuse = (message: string, cause?: number) => () => {
  throw new Error(message, { cause });
};
const raftStatus = { header: { revision: '70' }, raftAppliedIndex: '40', raftIndex: '42' };

/**
 * A healthy follower, whose cluster has a backup of 25 hours ago.
 * @param etcd replaces answers, by path
 */
async function follower({ status = {}, member = {}, record = {}, differs = false, etcd = {} } = {}) {
  const answers: Record<string, () => object> = {
    '/version': () => ({ etcdserver: '3.5.36', etcdcluster: '3.5.0' }),
    '/maintenance/status': () => raftStatus,
    '/cluster/member/list': () => ({ header: { cluster_id: '193' } }),
    '/v2/stats/self': refuse('not found', 404),
    ...etcd,
  };
  const address = await startEtcdStub(1, (path) => (answers[path] ?? refuse(`no ${path}`))());
  const world = { nowMs: startMs, reads: 0, backup: partly<BackupRecord>({ token: 5, last, busyUntilMs: 0 }) };
  const upload = jest.fn(async (..._: Parameters<Upload>) => ({ bytes: 3, sha256: 'sum' }));
  const audit = jest.fn(async () => {});
  const members = ['a', 'b', 'c'].map((id) => ({ id, isLearner: false }));
  const context = contextWith({
    identity: { instanceId: 'i-1', cluster: 'orders', address },
    layout: { dataDir: newFolder(), state: newFolder() },
    upload,
    uploadData: upload,
    record: {
      audit,
      backup: async () => world.backup,
      archive: async () => archive,
      bootstrap: async () => ({ clusterToken: 'token', createdAt: ago(100) }),
      'backup-request': async () => null,
      'restore-test': async () => ({ state: ago(37) }),
      settings: async () => null,
      agreements: async () => null,
      data: async () => (differs ? { findings: [{ memberId: 'a' }] } : null),
      lock: async () => null,
      async replaceBackup(before, next) {
        if (before?.token !== world.backup.token) return false;
        world.backup = partly({ ...next, token: before.token + 1 });
        return true;
      },
      ...record,
    },
    observe: async () => ({
      status: { ...healthyMember, ...status },
      member: { id: 'a', clusterId: 'c1', members, ...member },
    }),
    clock: {
      preciseMs: () => (++world.reads > 200 ? fail('endless loop') : world.nowMs),
      sleep: async (ms) => (world.nowMs += 5 * ms),
    },
  });
  return { world, upload, audit, context, backups: createBackups(context) };
}

test('a backup is the data, then its description, and then the record names it', async () => {
  const readSettings = async () => ({ archiveLockDays: 2, copyRegion: 'eu-north-1' });
  const { backups, upload, world } = await follower({ record: { settings: readSettings } });
  await backups.round();
  const [data, description] = upload.mock.calls;
  const versions = { 'etcd-version': '3.5.36', 'cluster-version': '3.5.0' };
  const metadata = { ...versions, 'cluster-id': 'c1', 'raft-index': '40', revision: '70' };
  expect(data?.slice(2)).toEqual([metadata, expect.any(Number), ago(-48)]);
  expect(description?.[0]).toBe(`base/token/log/0000000000000040-0000000000000042-${startMs}-${startMs}.json`);
  expect(description?.[4]).toBe(ago(-48));
  const backup = JSON.parse(String(description && (await buffer(description[1]))));
  expect(backup).toMatchObject({ key: data?.[0], sha256: 'sum', at: ago(0), raftIndex: 40, lastRevision: 70 });
  expect(backup).toMatchObject({
    clusterId: 'c1',
    archivedBytes: 9,
    writes: 4,
    copyRegion: 'eu-north-1',
    v2Api: false,
  });
  expect([world.backup, backups.lastAt]).toEqual([{ token: 7, last: backup, busyUntilMs: 0 }, ago(0)]);
  // The data has the snapshot that etcd sends, and never the database on the disk.
  await expect(data && buffer(data[1])).rejects.toThrow(GrpcError);
});

test('a backup without an archive says so, and is not locked by default', async () => {
  const { context, upload } = await follower({ record: { archive: async () => null } });
  const backup = await makeArchivedBackup(context, 1_000, Date.now);
  expect(backup).toMatchObject({ archive: 'without-log', clusterId: null, archivedBytes: 0, writes: 0 });
  expect(upload.mock.calls.map((call) => call[4])).toEqual([undefined, undefined]);
});

test.each([
  [10_000, 'log'],
  [10_001, 'this member has not received entry 40 of the WAL yet'],
])('a backup waits 10 s for the last archived entry: after %i ms, %s', async (waitedMs, outcome) => {
  fakeOnly(['performance']);
  const behind = jest.fn(() => raftStatus);
  behind.mockImplementationOnce(() => {
    jest.advanceTimersByTime(waitedMs);
    return { ...raftStatus, raftAppliedIndex: '39' };
  });
  const { context } = await follower({ etcd: { '/maintenance/status': behind } });
  const made = await makeArchivedBackup(context, 1_000, Date.now).catch((error: Error) => ({ archive: error.message }));
  expect(made.archive).toBe(outcome);
});

test.each([
  ['it serves the v2 API', { '/v2/stats/self': () => ({}) }, true],
  ['it does not answer whether it serves the v2 API', { '/v2/stats/self': refuse('timeout') }, true],
  ['it has no quorum for the member list', { '/cluster/member/list': refuse('no leader') }, false],
])('a member is backed up if %s', async (_, etcd, v2Api) => {
  expect(await makeBackup((await follower({ etcd })).context, 'key', 1_000)).toMatchObject({ key: 'key', v2Api });
});

test('a backup of 2.x requests no snapshot', async () => {
  const etcd = { '/version': () => ({ etcdserver: '2.3.8', etcdcluster: '2.3.0' }) };
  const { context, upload } = await follower({ etcd });
  expect(await makeBackup(context, 'key', 1_000)).toMatchObject({ revision: null, v2Api: true });
  for (const [, content] of upload.mock.calls) await buffer(content);
});

const locked = { lock: async () => ({ holder: 'arn:up' }) };
const renewed = { ...locked, archive: async () => ({ ...archive, id: 'new' }) };
const doubted = {
  agreements: async () => ({ agreedAtMs: { a: 5 }, doubtedAtMs: { a: 9 } }),
  requestBackup: async () => {},
};
const alone = [{ id: 'a' }, { id: 'b', isLearner: true }];
test.each([
  ['has a full database', { status: { alarms: ['NOSPACE'] } }, true],
  ['leads, and the only other member is a learner', { member: { isLeader: true, members: alone } }, true],
  ['sees a lock, but a new archive', { record: renewed }, true],
  ['sees a lock', { record: locked }, false],
  ['sees a lock, and the archive of an earlier cluster', { member: { clusterId: 'c2' }, record: renewed }, false],
  ['cannot read the lock', { record: { lock: refuse('throttled') } }, false],
  ['sees the alarm CORRUPT', { status: { alarms: ['CORRUPT'] } }, false],
  ['has no leader', { status: { leaderId: null } }, false],
  ['is a learner', { status: { learner: true } }, false],
  ['has other data than the majority', { differs: true }, false],
  ['was found to differ by an operation', { record: doubted }, false],
  ['belongs to a cluster that is not created yet', { record: { bootstrap: async () => ({}) } }, false],
  ['loses the claim to another member', { record: { replaceBackup: async () => false } }, false],
])('the daily backup of a member that %s', async (_, given, made) => {
  const { backups, upload } = await follower(given);
  await backups.round();
  expect(upload).toHaveBeenCalledTimes(made ? 2 : 0);
});

test.each([
  [true, ago(37), ['restore-test-overdue']],
  [false, null, []],
])('only the leader reports an overdue restore test: leads %s', async (isLeader, restoreTestedAt, headings) => {
  const { backups, context } = await follower({ member: { isLeader }, record: locked });
  await backups.round();
  expect(backups).toMatchObject({ lastAt: ago(25), restoreTestedAt });
  expect(context.reports.all().map(({ heading }) => heading)).toEqual(headings);
  expect(JSON.stringify(context.reports.all()).includes(ago(37))).toBe(isLeader);
});

test('the leader makes a backup that no follower makes, also if they keep claiming it', async () => {
  const { backups, upload, world } = await follower({ member: { isLeader: true } });
  await backups.round();
  world.backup = { ...world.backup, busyUntilMs: world.nowMs + 60_000 };
  world.nowMs += 50_000;
  await backups.round();
  expect(upload).not.toHaveBeenCalled();
  world.nowMs += 10_000;
  await backups.round();
  expect(world.backup.last).toMatchObject({ member: 'i-1' });
});

test('the leader leaves the backup to the followers after an operation has paused it', async () => {
  const readLock = jest.fn().mockImplementationOnce(locked.lock).mockResolvedValue(null);
  const { backups, upload, world } = await follower({ member: { isLeader: true }, record: { lock: readLock } });
  await backups.round();
  world.nowMs += 600_000;
  await backups.round();
  expect(upload).not.toHaveBeenCalled();
});

test('a requested backup is made once, also while an operation has the lock', async () => {
  let request: object | null = null;
  const { backups, upload } = await follower({ record: { ...locked, 'backup-request': async () => request } });
  await backups.round();
  expect(upload).not.toHaveBeenCalled();
  request = { at: ago(0) };
  for (const _ of [1, 2]) await backups.round();
  expect(upload).toHaveBeenCalledTimes(2);
});

test('the leader reports a failed restore test, although an earlier one has just succeeded', async () => {
  const readRestoreTest = async () => ({ state: ago(1), failure: { at: ago(0), cause: 'it lacks the entry 7' } });
  const { backups, context } = await follower({
    member: { isLeader: true },
    record: { ...locked, 'restore-test': readRestoreTest },
  });
  await backups.round();
  const text = expect.stringContaining('it lacks the entry 7');
  expect(context.reports.all()).toMatchObject([
    { text, heading: 'restore-test-failed', ways: [{ machine: 'TestRestore' }] },
  ]);
});

test('a failed backup keeps the last one, ends its claim, and is left to the others for a while', async () => {
  const { backups, upload, world } = await follower();
  upload.mockImplementationOnce(async () => {
    expect(world.backup).toMatchObject({ token: 6, last, busyUntilMs: startMs + 30_000 });
    throw new Error('SlowDown');
  });
  await expect(backups.round()).rejects.toThrow('SlowDown');
  world.nowMs += 20_000;
  await backups.round();
  expect(world.backup).toEqual({ token: 7, last, busyUntilMs: 0 });
  world.nowMs += 100_000;
  await backups.round();
  expect(world.backup.token).toBe(9);
});

test('the last backup of a member in doubt is marked before it exists', async () => {
  const { backups, upload } = await follower({ record: doubted });
  await backups.makeLastBackup();
  const [mark = '', , description = ''] = upload.mock.calls.map(([key]) => key);
  const [doubt, backup] = [parseDoubtKey(mark), parseBackupKey(description)];
  expect(doubt).toMatchObject({ member: 'i-1', sinceMs: 5 });
  expect(doubt && backup && isDuringDoubt(backup, doubt)).toBe(true);
});

const leaderless = { leaderId: null };
test.each([
  ['with all data makes the last backup', {}, 2, 0],
  ['makes it without a bootstrap record', { record: { bootstrap: async () => null } }, 2, 0],
  ['without a quorum makes it after 15 s', { status: leaderless }, 2, 15_000],
  ['whose etcd is down leaves after 15 s', { status: leaderless, etcd: { '/version': refuse('down') } }, 0, 15_000],
  ['that is a learner leaves at once', { status: { learner: true } }, 0, 0],
  ['with other data leaves at once', { differs: true }, 0, 0],
])('at the deletion, a member %s', async (_, given, uploads, waitedMs) => {
  const { backups, upload, world, audit } = await follower(given);
  await backups.makeLastBackup();
  expect([upload.mock.calls.length, world.nowMs - startMs, audit.mock.calls]).toEqual([uploads, waitedMs, []]);
});

test.each([
  ['throttled', { backup: refuse('throttled') }],
  ['another member is making it', { replaceBackup: async () => false }],
])('a member that has no last backup after a minute reports why: %s', async (why, record) => {
  const { backups } = await follower({ record });
  await expect(backups.makeLastBackup()).rejects.toThrow(why);
});
