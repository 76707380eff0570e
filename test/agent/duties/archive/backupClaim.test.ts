/** A backup that takes long: S3 is slow, or the cluster changes meanwhile. */
import { randomBytes } from 'node:crypto';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import type { BackupRecord } from '#model/data/backups.ts';
import { createBackups } from '../../../../agent/duties/archive/backups.ts';
import { fakeOnly } from '../../../fakes/time.ts';
import { newFolder } from '../../../folders.ts';
import { partly } from '../../../partly.ts';
import { startEtcdStub } from '../../etcdStub.ts';
import { logFile } from '../../logFile.ts';
import { healthyMember } from '../../model/members.ts';
import { entry, hardState, logName, metadata, writeIn } from '../../storage/wal/logRecords.ts';
import { contextWith } from '../context.ts';

beforeEach(() => fakeOnly(['Date', 'setInterval', 'clearInterval']));
afterEach(() => void jest.useRealTimers());

const entries = Array.from({ length: 10 }, (_, at) => entry(1, at + 1, randomBytes(1_000_000)));
const log = logFile([metadata, ...entries, hardState(1, 10)], false);
const old = { at: '2020-01-01T00:00:00Z', archive: 'log', archivedBytes: 0, bytes: 1, member: 'i-0' };
const now = () => new Date().toISOString();
const pass = (seconds: number) => jest.advanceTimersByTimeAsync(seconds * 1_000);

/** A follower whose daily backup of 10 MB is due. */
async function follower() {
  const world = {
    backup: partly<BackupRecord>({ token: 1, last: old, busyUntilMs: 0 }),
    archive: 'log',
    request: null as { at: string } | null,
    isEtcdDown: false,
    isRecordDown: false,
    descriptions: 0,
    /** Run during the upload: after its first block, and after its last one. */
    inMiddle: async () => {},
    atEnd: async () => {},
  };
  const address = await startEtcdStub(1, (path) => {
    if (path !== '/version') return {};
    if (world.isEtcdDown && answersBeforeStop-- <= 0) throw new Error('stopped');
    return { etcdserver: '2.3.8', etcdcluster: '2.3.0' };
  });
  let answersBeforeStop = 1;
  const dataDir = newFolder();
  writeIn(dataDir, `wal/${logName(0)}`, log);
  const nothing = async () => null;
  const context = contextWith({
    identity: { instanceId: 'i-1', cluster: 'orders', address },
    layout: { dataDir, state: newFolder() },
    async uploadData(key, content) {
      const isData = key.endsWith('.tar.gz');
      let blocks = 0;
      for await (const _ of content) if (isData && blocks++ === 0) await world.inMiddle();
      if (isData) await world.atEnd();
      else world.descriptions++;
      return { bytes: 1, sha256: '' };
    },
    record: {
      backup: async () => world.backup,
      archive: async () => ({ id: world.archive, clusterId: 'c1', last: { index: 0 }, bytes: 0 }),
      bootstrap: async () => ({ clusterToken: 'token', createdAt: old.at }),
      'backup-request': async () => world.request,
      settings: nothing,
      agreements: nothing,
      data: nothing,
      lock: nothing,
      async replaceBackup(before, after) {
        if (world.isRecordDown) throw new Error('throttled');
        if (before?.token !== world.backup.token) return false;
        world.backup = partly({ ...after, token: before.token + 1 });
        return true;
      },
    },
    observe: async () => ({
      status: { ...healthyMember, clusterVersion: null },
      member: { id: 'a', clusterId: 'c1', members: [] },
    }),
    clock: { monotonicMs: () => Date.now(), sleep: async () => {} },
  });
  return { world, round: createBackups(context).round };
}

type World = Awaited<ReturnType<typeof follower>>['world'];

/** @param bytes how far the other member is */
function claimForOther(world: World, bytes: number): void {
  const running = { member: 'i-2', at: now(), bytes };
  world.backup = partly({ token: 500, last: old, busyUntilMs: Date.now() + 30_000, running });
}

test('the claim lasts through a slow end of the upload, but not for ever', async () => {
  const { world, round } = await follower();
  const isClaimed: boolean[] = [];
  world.atEnd = async () => {
    for (const seconds of [90, 900])
      isClaimed.push(await pass(seconds).then(() => world.backup.busyUntilMs > Date.now()));
  };
  await round();
  expect(isClaimed).toEqual([true, false]);
  expect(world.backup).toMatchObject({ last: { member: 'i-1' }, busyUntilMs: 0 });
});

test('a complete backup counts although another member has the claim', async () => {
  const { world, round } = await follower();
  world.atEnd = async () => {
    await pass(900);
    claimForOther(world, 0);
    await pass(10);
  };
  await round();
  expect(world).toMatchObject({ descriptions: 1, backup: { last: { member: 'i-1' } } });
  expect(world.backup.busyUntilMs).toBeGreaterThan(Date.now());
});

test('a complete backup does not replace a newer one in the record', async () => {
  const { world, round } = await follower();
  world.atEnd = async () => {
    await pass(900);
    world.backup = partly({ token: 500, last: { ...old, at: now(), member: 'i-2' }, busyUntilMs: 0 });
  };
  await round();
  expect(world).toMatchObject({ descriptions: 1, backup: { last: { member: 'i-2' } } });
});

test('a complete backup is recorded once the record answers again, and is not made twice', async () => {
  const { world, round } = await follower();
  world.atEnd = async () => void Object.assign(world, { isRecordDown: true });
  await expect(round()).rejects.toThrow('throttled');
  world.isRecordDown = false;
  await round();
  expect(world).toMatchObject({ descriptions: 1, backup: { last: { member: 'i-1' }, busyUntilMs: 0 } });
});

test('a backup counts if etcd stops while S3 completes it', async () => {
  const { world, round } = await follower();
  world.atEnd = async () => void Object.assign(world, { isEtcdDown: true });
  await round();
  expect(world.backup.last).toMatchObject({ member: 'i-1' });
});

test.each<[string, (world: World) => unknown, number]>([
  ['stops if its archive has ended', (world) => Object.assign(world, { archive: 'next' }), 0],
  ['stops if a newer one is requested', (world) => Object.assign(world, { request: { at: now() } }), 0],
  ['stops if another one is complete', (world) => Object.assign(world.backup, { last: { ...old, at: now() } }), 0],
  ['stops if another one is further', (world) => claimForOther(world, 5e6), 0],
  ['continues if another one has only begun', (world) => claimForOther(world, 100), 1],
  ['continues while the record rejects its renewals', (world) => outage(world), 1],
])('a routine backup %s', async (_, change, descriptions) => {
  const { world, round } = await follower();
  world.inMiddle = async () => {
    await pass(1);
    await change(world);
    await pass(10);
  };
  await round();
  expect(world.descriptions).toBe(descriptions);
  expect(world.backup.running?.member).not.toBe('i-1');
});

async function outage(world: World): Promise<void> {
  world.isRecordDown = true;
  await pass(60);
  world.isRecordDown = false;
}

test('the next backup begins at once, and ends although archives keep ending and requests keep coming', async () => {
  const { world, round } = await follower();
  world.inMiddle = async () => {
    await pass(1);
    Object.assign(world, { archive: `${world.archive}+`, request: { at: now() } });
    await pass(10);
  };
  await round();
  await round();
  expect(world).toMatchObject({ descriptions: 1, backup: { last: { archive: 'log+' } } });
});
