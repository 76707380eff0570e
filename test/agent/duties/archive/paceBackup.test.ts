/** How long the backups of the duty pause, in simulated time. Their data is a log of etcd 2.3 that does not compress. */
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { expect, test } from '@jest/globals';
import { createBackups } from '../../../../agent/duties/archive/backups.ts';
import { paceBackup } from '../../../../agent/duties/archive/paceBackup.ts';
import { replace } from '../../../fakes/builtins.ts';
import { newFolder } from '../../../folders.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { logFile } from '../../logFile.ts';
import { healthyMember } from '../../model/members.ts';
import { entry, hardState, logName, metadata, writeIn } from '../../storage/wal/logRecords.ts';
import { contextWith } from '../context.ts';

const mebibyte = 1024 ** 2;
const block = Buffer.alloc(mebibyte);

/** Returns the milliseconds that a backup has paused. */
async function pausedMs({ blocks = 1_024, workMs = 10, uploadMs = 0, afterBlock = (_number, _dataDir) => {} }: Pace) {
  const dataDir = newFolder();
  writeIn(dataDir, `wal/${logName(7)}`, '');
  let nowMs = 0;
  async function* content() {
    for (let number = 0; number < blocks; number++) {
      nowMs += workMs;
      yield block;
    }
  }
  const clock = { monotonicMs: () => nowMs, sleep: async (ms: number) => (nowMs += ms) };
  let received = 0;
  for await (const _ of paceBackup(content(), contextWith({ layout: { dataDir }, clock }), () => false)) {
    nowMs += uploadMs;
    afterBlock(++received, dataDir);
  }
  expect(received).toBe(blocks);
  return nowMs - blocks * (workMs + uploadMs);
}

interface Pace {
  readonly blocks?: number;
  readonly workMs?: number;
  readonly uploadMs?: number;
  readonly afterBlock?: (number: number, dataDir: string) => void;
}

test('a large backup works for less than half of the time', async () => {
  expect(await pausedMs({ workMs: 10 })).toBeGreaterThan(1_024 * 10);
});

test('a small backup does not pause', async () => {
  expect(await pausedMs({ blocks: 5 })).toBe(0);
});

test('a slow upload does not lengthen the pauses', async () => {
  expect(await pausedMs({ uploadMs: 500 })).toBe(await pausedMs({}));
});

test('on a slow machine, the pauses add less than a minute for a GiB', async () => {
  expect(await pausedMs({ workMs: 1_000 })).toBeLessThan(60_000);
});

test('the pauses end under heavy writes, but not at the first new file of the log', async () => {
  function afterBlock(number: number, dataDir: string) {
    if (number === 100) writeIn(dataDir, `wal/${logName(8)}`, '');
    if (number === 201) writeIn(dataDir, `wal/${logName(9)}`, '');
  }
  expect(await pausedMs({ afterBlock })).toBe(await pausedMs({ blocks: 200 }));
});

test('the pace is set without calls that block the agent on a stalled volume', async () => {
  replace(fs, 'readdirSync', () => {
    throw new Error('the main thread waits for the volume');
  });
  expect(await pausedMs({ blocks: 20 })).toBeGreaterThan(0);
});

const incompressible = logFile(
  [metadata, ...Array.from({ length: 10 }, (_, at) => entry(1, at + 1, randomBytes(mebibyte))), hardState(1, 10)],
  false,
);

/** A follower whose daily backup is due. */
async function follower({
  archiveOfLast = 'log',
  isRequested = false,
  alarms = [] as string[],
  duringUpload = () => {},
} = {}) {
  const answers: Record<string, object> = { '/version': { etcdserver: '2.3.8', etcdcluster: '2.3.0' } };
  const address = await startEtcdStub(1, (path) => answers[path] ?? {});
  const dataDir = newFolder();
  writeIn(dataDir, `wal/${logName(0)}`, incompressible);
  const last = { at: '2020-01-01T00:00:00Z', archive: archiveOfLast };
  const counts = { pauses: 0, uploads: 0 };
  const backups = createBackups(
    contextWith({
      identity: { instanceId: 'i-1', cluster: 'orders', address },
      layout: { dataDir, state: newFolder() },
      async uploadData(_key, content) {
        if (counts.uploads++ === 0) duringUpload();
        for await (const _ of content);
        return { bytes: 1, sha256: '' };
      },
      record: {
        backup: async () => ({ token: 1, last, busyUntilMs: 0 }),
        archive: async () => ({ id: 'log', clusterId: 'c1', last: { index: 0 }, bytes: 0 }),
        bootstrap: async () => ({ clusterToken: 'token', createdAt: last.at }),
        'backup-request': async () => (isRequested ? { at: '2021-01-01T00:00:00Z' } : null),
        settings: async () => null,
        agreements: async () => null,
        data: async () => null,
        lock: async () => null,
        replaceBackup: async () => true,
      },
      observe: async () => ({
        status: { ...healthyMember, alarms },
        member: { id: 'a', clusterId: 'c1', members: [] },
      }),
      clock: { sleep: async () => counts.pauses++ },
    }),
  );
  return { backups, counts };
}

test('the daily backup pauses', async () => {
  const { backups, counts } = await follower();
  await backups.round();
  expect(counts.pauses).toBeGreaterThan(0);
});

test.each([
  ['the archive cannot be restored without it', { archiveOfLast: 'earlier' }],
  ['an operator waits for it', { isRequested: true }],
  ['a full database waits for its defragmentation', { alarms: ['NOSPACE'] }],
])('a backup does not pause if %s', async (_, situation) => {
  const { backups, counts } = await follower(situation);
  await backups.round();
  expect(counts).toEqual({ pauses: 0, uploads: 2 });
});

test('neither the last backup nor a running one pauses once the cluster is deleted', async () => {
  let lastBackup: Promise<void> | undefined;
  const duringUpload = () => {
    lastBackup = backups.makeLastBackup();
  };
  const { backups, counts } = await follower({ duringUpload });
  await backups.round();
  await lastBackup;
  expect(counts).toEqual({ pauses: 0, uploads: 4 });
});
