import { describe, expect, test } from '@jest/globals';
import {
  type BackupFacts,
  type BackupRecord,
  decideLastBackupStep,
  isBackupDue,
  isBackupUrgent,
  type LastBackup,
  type LastBackupFacts,
  listBackupProblems,
} from '#model/data/backups.ts';
import { partly } from '../../../partly.ts';

const hour = 3_600_000;
const now = Date.parse('2026-01-10T00:00:00Z');
const lastBefore = (hours: number, busyUntilMs = 0): BackupRecord => ({
  cluster: 'etcd',
  item: 'backup',
  token: 1,
  busyUntilMs,
  last: {
    key: 'k',
    bytes: 1,
    sha256: 'a',
    etcdVersion: '3.6.17',
    member: 'i-1',
    revision: null,
    raftIndex: 1,
    v2Api: false,
    cluster: 'etcd',
    clusterId: 'c1',
    lastRevision: null,
    writes: 7,
    at: new Date(now - hours * hour).toISOString(),
    clusterVersion: '3.6.0',
    archive: 'a',
    archivedBytes: 5,
    copyRegion: 'none',
  },
});
const copied = { ...lastBefore(1), last: partly<LastBackup>({ ...lastBefore(1).last, copyRegion: 'eu-central-1' }) };
const follower = { healthy: true, isLeader: false, isLearner: false, differs: false, hasDamagedLog: false };
const due = (more: Partial<BackupFacts>) =>
  isBackupDue({
    record: lastBefore(24),
    nowMs: now,
    createdAtMs: 0,
    member: follower,
    voters: 3,
    neededForMs: 0,
    archive: { id: 'a', bytes: 5 },
    clusterVersion: '3.6.0',
    copyRegion: 'none',
    ...more,
  });

test.each<[string, Partial<BackupFacts>, boolean]>([
  ['24 hours after the last one', {}, true],
  ['not after 23 hours', { record: lastBefore(23) }, false],
  ['right after the creation', { record: null, createdAtMs: now }, true],
  [
    'not before the log of a new cluster is archived',
    { record: null, createdAtMs: now - 59_000, archive: null },
    false,
  ],
  ['a minute after the creation in any case', { record: null, createdAtMs: now - 60_000, archive: null }, true],
  ['if the archive began again', { record: lastBefore(1), archive: { id: 'b', bytes: 0 } }, true],
  ['if the archive gets a copy', { record: lastBefore(1), copyRegion: 'eu-central-1' }, true],
  ['not if the last one has its copy', { record: copied, copyRegion: 'eu-central-1' }, false],
  ['not if the archive no longer gets a copy', { record: copied }, false],
  ['not by the leader of two', { member: { ...follower, isLeader: true }, voters: 2 }, false],
  ['after a new minor', { record: lastBefore(1), clusterVersion: '3.7.0' }, true],
  ['not for 64 MiB of log', { record: lastBefore(1), archive: { id: 'a', bytes: 5 + 64 * 1024 ** 2 } }, false],
  ['for more log than data', { record: lastBefore(1), archive: { id: 'a', bytes: 6 + 64 * 1024 ** 2 } }, true],
  [
    'for 256 MiB of log, however large the data is',
    {
      record: { ...lastBefore(1), last: partly<LastBackup>({ ...lastBefore(1).last, bytes: 1e12 }) },
      archive: { id: 'a', bytes: 6 + 256 * 1024 ** 2 },
    },
    true,
  ],
  ['not because a foreign leader archives no log', { record: lastBefore(1), archive: null }, false],
  ['not before the creation', { record: null, createdAtMs: null }, false],
  ['not while another member makes one', { record: lastBefore(24, now + 1) }, false],
  ['once the time of another member is over', { record: lastBefore(24, now) }, true],
  ['not for an unknown cluster version', { record: lastBefore(1), clusterVersion: null }, false],
  ['by a follower, not by the leader', { member: { ...follower, isLeader: true } }, false],
  ['by the leader if it is the only member', { member: { ...follower, isLeader: true }, voters: 1 }, true],
  ['not by a learner', { member: { ...follower, isLearner: true } }, false],
  ['not by an unhealthy member', { member: { ...follower, healthy: false } }, false],
  ['not by a member with other data', { member: { ...follower, differs: true } }, false],
])('a backup is made %s', (_what, facts, expected) => expect(due(facts)).toBe(expected));

test.each([
  ['without an archive', null, false],
  ['for another archive', { id: 'b', bytes: 5 }, true],
  ['for 512 MiB of log', { id: 'a', bytes: 5 + 512 * 1024 ** 2 }, false],
  ['for more log', { id: 'a', bytes: 6 + 512 * 1024 ** 2 }, true],
])('whether a backup is made although an operation holds the lock, %s', (_what, archive, expected) =>
  expect(isBackupUrgent(lastBefore(1).last, archive)).toBe(expected),
);

test('a backup that is more than two days old is a problem, and so is none two days after the creation', () => {
  const problems = (record: BackupRecord | null, createdAtMs: number | null) =>
    listBackupProblems({ record, nowMs: now, createdAtMs, testedAtMs: now }).map(({ text }) => text);
  expect(problems(lastBefore(48), 0)).toEqual([]);
  expect(problems(lastBefore(49), 0)).toEqual([expect.stringContaining('was made at 2026-01-07T23:00:00.000Z')]);
  expect(problems(null, now - 47 * hour)).toEqual([]);
  expect(problems(null, now - 49 * hour)).toEqual([expect.stringContaining('has no backup')]);
  expect(problems(null, null)).toEqual([]);
});

test('a last restore test of more than 36 hours ago is a problem', () => {
  const problems = (testedAtMs: number) =>
    listBackupProblems({ record: lastBefore(1), nowMs: now, createdAtMs: 0, testedAtMs }).map(({ heading }) => heading);
  expect(problems(now - 36 * hour)).toEqual([]);
  expect(problems(now - 37 * hour)).toEqual(['restore-test-overdue']);
});

test('a cluster without a restore test is reported 36 hours after its creation', () => {
  const problems = (createdAtMs: number | null) =>
    listBackupProblems({ record: lastBefore(1), nowMs: now, createdAtMs, testedAtMs: null }).map(({ text }) => text);
  expect([null, now - 36 * hour, now - 36 * hour - 1].map(problems)).toEqual([
    [],
    [],
    ['no restore test has restored a state since 2026-01-08T11:59:59.999Z'],
  ]);
});

describe('before a deleted cluster stops', () => {
  const current = { isCurrent: true, isLearner: false, differs: false, hasDamagedLog: false, revision: 9 };
  const cutOff = { ...current, isCurrent: false };
  const second = 1_000;
  const lastWith = (revision: number, hours = 20) => {
    const record = lastBefore(hours);
    return partly<BackupRecord>({ ...record, last: { ...record.last, revision } });
  };
  const step = (member: LastBackupFacts['member'], record: BackupRecord | null = lastBefore(20), forMs = 0) =>
    decideLastBackupStep({ record, nowMs: now, sinceMs: now - forMs, member });

  test('a member with all data makes the backup', () => {
    expect(step(current)).toBe('make');
    expect(step(current, null)).toBe('make');
    expect(step(current, lastBefore(20))).toBe('make');
  });

  test('all members wait for the one that makes it, and leave when it is made', () => {
    expect(step(current, lastBefore(20, now + second))).toBe('wait');
    expect(step(cutOff, lastBefore(20, now + second), 20 * second)).toBe('wait');
    expect(step(current, lastBefore(0), 60 * second)).toBe('leave');
  });

  test('a backup from just before the deletion is the last one only if it has all writes', () => {
    const tenSeconds = 10 / 3_600;
    expect(step({ ...current, revision: 9 }, lastWith(8, tenSeconds))).toBe('make');
    expect(step({ ...current, revision: 9 }, lastWith(9, tenSeconds))).toBe('leave');
  });

  test('a learner, a member with other data and one without etcd make none', () => {
    expect(step({ ...current, isLearner: true })).toBe('leave');
    expect(step({ ...current, differs: true })).toBe('leave');
    expect(step({ ...cutOff, revision: undefined }, lastBefore(20), 20 * second)).toBe('leave');
  });

  test('a member without a quorum lets the others go first, and never replaces newer data', () => {
    expect(step(cutOff, lastWith(8), 5 * second)).toBe('wait');
    expect(step(cutOff, lastWith(8), 20 * second)).toBe('make');
    expect(step(cutOff, lastWith(9), 20 * second)).toBe('leave');
    expect(step(cutOff, null, 20 * second)).toBe('make');
    expect(step({ ...cutOff, revision: 1 }, null, 20 * second)).toBe('make');
  });

  test('of several members without a quorum, the one with the newest data makes the remaining backup', () => {
    expect(step(cutOff, lastWith(8, 0), 20 * second)).toBe('make');
    expect(step(cutOff, lastWith(10, 0), 20 * second)).toBe('leave');
  });

  test('the limits of time include their ends', () => {
    expect(step(current, lastBefore(20, now))).toBe('make');
    expect(step(current, lastWith(8, 0))).toBe('leave');
    expect(step(current, lastWith(9, 15 / 3_600))).toBe('leave');
    expect(step(current, lastWith(9, 16 / 3_600))).toBe('make');
    expect(step(cutOff, lastWith(8), 15 * second)).toBe('make');
  });

  test('data of the v2 API has no revision: one backup is enough', () => {
    const old = { ...cutOff, revision: null };
    expect(step(old, lastBefore(20), 20 * second)).toBe('make');
    expect(step(old, lastBefore(0), 20 * second)).toBe('leave');
  });
});
