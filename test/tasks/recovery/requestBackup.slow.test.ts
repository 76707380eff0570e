/** A failed restore test and an operator's request make a backup due, which the next test restores. */

import { expect, jest, test } from '@jest/globals';
import { type BackupRecord, isBackupDue } from '#model/data/backups.ts';
import * as tasks from '../../../tasks/recovery/testing/requestBackup.ts';
import { handler as testRestore } from '../../../tasks/recovery/testing/testRestore.ts';
import { partly } from '../../partly.ts';
import { at, fault, item, ms, now, record } from '../localCluster.ts';
import { fakeEtcd, restorableArchive } from './fakeEtcd.ts';
import { archived, backup, storedData, useLocalArchive } from './localArchive.ts';

useLocalArchive();

/** Returns whether a healthy follower replaces a backup of an hour ago. */
async function isDue(): Promise<boolean> {
  const requestedAt = (await item('backup-request'))?.at;
  const member = { healthy: true, isLeader: false, isLearner: false, differs: false, hasDamagedLog: false };
  const facts = {
    nowMs: ms(3_600),
    createdAtMs: 0,
    member,
    neededForMs: 0,
    voters: 3,
    archive: null,
    copyRegion: 'none',
    requestedAt,
  };
  return isBackupDue({
    ...facts,
    clusterVersion: null,
    record: partly<BackupRecord>({ last: { at: at(0) }, busyUntilMs: 0 }),
  });
}

test.each([
  [{ Error: 'RestoreTestFailed', Cause: '{"errorMessage": "it lacks the entry 7"}' }, 'it lacks the entry 7'],
  [{ Error: 'Sandbox.Timedout', Cause: 'Task timed out' }, 'Task timed out'],
])('a failed test is recorded until one succeeds, and makes a backup due: %j', async (failure, cause) => {
  await record({ 'restore-test': { state: at(0) } });
  expect(await isDue()).toBe(false);
  await tasks.recordFailedTest({ failure });
  expect(await item('restore-test')).toMatchObject({ state: at(0), failure: { at: now, cause } });
  expect(await isDue()).toBe(true);
  await restorableArchive();
  fakeEtcd();
  await testRestore({});
  expect(await item('restore-test')).not.toHaveProperty('failure');
});

test('the next test restores the new backup, although the members last compared their data before it', async () => {
  await backup(2, -20);
  const { key } = await restorableArchive();
  await record({ archive: { ...archived, checkpoint: { index: 6, at: at(-10) } }, 'backup-request': { at: at(-5) } });
  fakeEtcd();
  expect(await testRestore({})).toMatchObject({ base: key });
});

test('an operator waits for a backup that begins after the request, for as long as a member is busy', async () => {
  await record({ backup: { last: { at: at(3_599), key: 'old' }, busyUntilMs: ms(3_900) } });
  let requested = await tasks.requestBackup({ request: { backup: true } });
  expect(await isDue()).toBe(true);
  for (const seconds of [3_890, 3_910]) {
    jest.setSystemTime(ms(seconds));
    requested = await tasks.checkBackup({ backup: requested });
    expect(requested.isAwaited).toBe(true);
  }
  await record({ backup: { last: { at: at(3_905), key: 'new' }, busyUntilMs: 0 } });
  expect(await tasks.checkBackup({ backup: requested })).toEqual({ isAwaited: false, requestedAt: now, key: 'new' });
});

test('the request fails if no member begins the backup', async () => {
  const requested = await tasks.requestBackup({ request: { backup: true } });
  jest.setSystemTime(ms(4_000));
  await expect(tasks.checkBackup({ backup: requested })).rejects.toMatchObject(fault('BackupFailed', now));
});

test('a wrong request, and one for a cluster without members, change nothing', async () => {
  await expect(tasks.requestBackup({ request: { backup: 'yes' } })).rejects.toMatchObject(
    fault('InvalidInput', 'backup is "yes"'),
  );
  await record({ dormant: { token: 1, data: storedData() } });
  await expect(tasks.requestBackup({ request: { backup: true } })).rejects.toMatchObject(
    fault('PreflightFailed', 'no members'),
  );
  expect(await isDue()).toBe(false);
});

test.each([{}, { backup: false }])('%j requests no backup', async (request) => {
  expect([await tasks.requestBackup({ request }), await isDue()]).toEqual([{ isAwaited: false }, false]);
});
