/** TestRestore: what it reports, and what it deletes afterwards. */
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { handler as removeExpired } from '../../../tasks/recovery/archive/removeExpired.ts';
import { handler as testRestore } from '../../../tasks/recovery/testing/testRestore.ts';
import { stubVariable } from '../../environment.ts';
import { deadlines } from '../../fakes/time.ts';
import { at, deny, fault, item, localAws, lock, ms, now, record } from '../localCluster.ts';
import { fakeEtcd, restorableArchive } from './fakeEtcd.ts';
import {
  archived,
  backup,
  exists,
  folder,
  part,
  put,
  recovering,
  remove,
  shortArchive,
  storedData,
  useLocalArchive,
} from './localArchive.ts';

const temporary = useLocalArchive({ RESTORE_DAYS: '2', BACKUP_DAYS: '5' });

/** The test has passed all checks of the archive. */
const restores = `with the WAL until ${at(20)} failed`;
const compared = (seconds: number) => ({ ...archived, checkpoint: { index: 25, at: at(seconds) } });
/** Stores a backup that is eight hours older than this second. The log does not continue it. */
const early = (seconds: number) => () => backup(5, seconds - 8 * 3_600);
test.each<[string, object, string, ((objects: Awaited<ReturnType<typeof shortArchive>>) => unknown)?]>([
  ['no writes for more than an hour', { ...archived, at: at(-1) }, `has no writes since ${at(-1)}`],
  ['no writes for an hour', { ...archived, at: at(0) }, restores],
  ['no members', { ...archived, at: at(-1) }, restores, () => record({ dormant: { token: 1, data: storedData() } })],
  ['no backup', archived, 'has no backup yet', ({ key }) => remove(key)],
  [
    'a newest backup without data',
    archived,
    'is missing in the bucket',
    async () => remove((await backup(20, 11)).data),
  ],
  ['a gap in the log', archived, 'lacks the entry 21', ({ last }) => remove(last)],
  ['a log that has begun again', { ...archived, id: 'later', last: { index: 99 } }, 'continues only after a gap'],
  ['no backup since a recovery', { ...archived, id: 'later', clusterId: 'd', last: { index: 99 } }, restores],
  ['a damaged log at the comparison', compared(15), '.gz (incorrect header check)', ({ last }) => put(last, 'data')],
  ['a comparison before the first backup', compared(0), restores],
  ['a comparison before the first backup of this log', compared(0), restores, () => backup(5, -1, { archive: '1' })],
  ['a comparison that is almost eight hours old', compared(21 - 8 * 3_600), 'lacks the entry 6', early(21)],
  ['a comparison that is eight hours old', compared(20 - 8 * 3_600), restores, early(20)],
])('the restore test of an archive with %s', async (_what, archive, text, change = undefined) => {
  const objects = await shortArchive();
  await change?.(objects);
  await record({ archive });
  await expect(testRestore({})).rejects.toMatchObject(fault('RestoreTestFailed', text));
  expect(await item('restore-test')).toBeUndefined();
});

test('an error of S3 is passed on, and does not count as a failed restore test', async () => {
  deny('s3');
  await expect(testRestore({})).rejects.toMatchObject({ name: 'AccessDenied' });
});

test('a failed restore deletes its folder, and that of an attempt that timed out', async () => {
  mkdirSync(join(temporary, 'restored-earlier'));
  await shortArchive();
  await expect(testRestore({})).rejects.toThrow(restores);
  expect(readdirSync(temporary).filter((name) => /^(restored|etcd)-/.test(name))).toEqual(['etcd-releases']);
});

const checkpoint = { index: 25, at: at(15), revision: 25, hash: 1_025, compactRevision: 5 };
test.each<[string, Record<string, object>, object]>([
  ["the members' hash", { archive: { ...archived, checkpoint } }, { state: at(15), revision: 25, hashIsEqual: true }],
  [
    'a compaction after the comparison',
    { archive: { ...archived, checkpoint: { ...checkpoint, hash: 1, compactRevision: 4 } } },
    { state: at(15), revision: 25, hashIsEqual: false },
  ],
  [
    'a comparison within the backup',
    { archive: { ...archived, checkpoint: { ...checkpoint, index: 11, at: at(5), revision: 11, hash: 1_011 } } },
    { state: at(5), revision: 12, hashIsEqual: true },
  ],
  ['no members', { dormant: { token: 1, data: storedData() } }, { state: now, revision: 30, hashIsEqual: false }],
])('the restore test passes and is recorded with %s', async (_what, items, expected) => {
  const { key } = await restorableArchive();
  await record(items);
  const { starts } = fakeEtcd();
  const { allMs } = deadlines();
  const result = { cluster: 'etcd', item: 'restore-test', at: now, base: key, ...expected };
  expect([await testRestore({}), await item('restore-test')]).toEqual([result, result]);
  expect(allMs()).toContain(120_000);
  expect(starts[0]?.command).not.toContain('--enable-v2=true');
});

test.each<[string, object | null]>([
  ['its revision is 30, but the members had 31', null],
  ['its revision is 25, but the members had 26', { revision: 26 }],
  ['it was compacted at 5, but the members at 6', { compactRevision: 6 }],
  ['its hash at revision 25 is 1025, but that of the members was 7', { hash: 7 }],
])('the restore test fails if %s', async (text, more) => {
  await restorableArchive({ revision: 31 });
  await record({ archive: { ...archived, ...(more && { checkpoint: { ...checkpoint, ...more } }) } });
  fakeEtcd();
  await expect(testRestore({})).rejects.toMatchObject(fault('RestoreTestFailed', `${restores}: ${text}`));
  expect(await item('restore-test')).toBeUndefined();
});

test.each([
  ['lower', 29, 'marks'],
  ['higher', 31, 'marks'],
  ['lower', 29, 'record'],
])(
  'without a hash, the restore test fails if the members had a %s revision (%i), by the %s',
  async (_, revision, by) => {
    await restorableArchive();
    const marks = (by === 'marks' ? [20, 25] : [20]).map((seconds) => ({
      index: 30,
      atMs: ms(seconds),
      tookMs: 0,
      revision,
    }));
    await part(31, 40, 25, { marks });
    const quiet = by === 'record' && { quietUntil: at(35), quietRevision: revision };
    await record({ archive: { ...archived, last: { index: 40, term: 2 }, ...quiet } });
    fakeEtcd();
    await expect(testRestore({})).rejects.toMatchObject(fault('RestoreTestFailed', `but the members had ${revision}`));
  },
);

test('the restore test also reads the log after the comparison', async () => {
  await restorableArchive();
  const damaged = await put(await part(31, 40, 30), 'damaged');
  await record({ archive: { ...archived, checkpoint } });
  fakeEtcd();
  await expect(testRestore({})).rejects.toMatchObject(fault('RestoreTestFailed', `${at(30)} failed: ${damaged}`));
});

test.each([
  [latestPatch('3.5'), 30, 32, true],
  ['2.3.8', null, 31, false],
])('etcd %s runs for ten minutes, without auth for v3 data', async (etcdVersion, revision, lastIndex, hasFlag) => {
  await restorableArchive({ etcdVersion, v2Api: true });
  const { starts } = fakeEtcd();
  expect(await testRestore({})).toMatchObject({ revision, state: at(20) });
  const command = expect.stringContaining(` 660 ${join(temporary, 'etcd-releases', etcdVersion, 'etcd')} `);
  expect(starts).toEqual([{ revision: 30, lastIndex, command }]);
  expect(starts[0]?.command.includes('--enable-v2=true')).toBe(hasFlag);
});

const daysAgo = (days: number) => 3_600 - days * 86_400;

/** The backup from three days ago is the first that the last two days need. */
async function oldArchive() {
  const [expired, daily, first] = [
    await backup(10, daysAgo(6)),
    await backup(20, daysAgo(4)),
    await backup(30, daysAgo(3)),
  ];
  const [before, after] = [await part(21, 30, daysAgo(3)), await part(31, 40, daysAgo(2.5))];
  return { expired, before, kept: [daily.key, daily.data, first.key, first.data, after] };
}

test('expired backups are deleted with their data, and the log before the first needed backup', async () => {
  const { expired, before, kept } = await oldArchive();
  expect(await removeExpired({})).toEqual({ backups: 1, parts: 1 });
  expect([expired.key, expired.data, before, ...kept].filter(exists)).toEqual(kept);
});

test('the description of a backup stays until its data is deleted', async () => {
  const { expired } = await oldArchive();
  deny('s3', /^DELETE .*tar\.gz$/);
  await expect(removeExpired({})).rejects.toThrow('denied');
  expect(exists(expired.key)).toBe(true);
});

test('nothing is deleted during a recovery', async () => {
  const { expired, before } = await oldArchive();
  const all = [expired.data, before, await put(`${folder}data.tar.gz`)];
  await record({ lock });
  expect([await removeExpired({}), all.filter(exists)]).toEqual([{ backups: 0, parts: 0 }, all]);
});

test('the deletion stops when a recovery takes the lock', async () => {
  const { expired, before } = await oldArchive();
  const { s3 } = localAws.services;
  const { handle } = s3;
  jest.spyOn(s3, 'handle').mockImplementationOnce((...call) => record({ lock }).then(() => handle(...call)));
  expect(await removeExpired({})).toEqual({ backups: 0, parts: 0 });
  expect([expired.data, before].map(exists)).toEqual([true, true]);
});

test.each([
  [5, 7],
  [9, 9],
])('with backups for %i days, the data of replaced members stays for %i days', async (backupDays, days) => {
  stubVariable('BACKUP_DAYS', String(backupDays));
  const copy = (seconds: number) => put(`backups/etcd/${at(seconds).replace(/:|\.\d+/g, '')}-recover-i-1.tar.gz`);
  const copies = [await copy(daysAgo(days) - 1), await copy(daysAgo(days))];
  expect([await removeExpired({}), copies.map(exists)]).toEqual([{ backups: 0, parts: 0 }, [false, true]]);
});

test('restored data is deleted unless the record refers to its folder', async () => {
  const [data, log] = ['data/restored/2/data.tar.gz', 'data/etcd/recovered-3/log-000000.gz'];
  const kept = [data, 'data/restored/2/log-000000.gz', log, `${folder}data.tar.gz`, storedData().key];
  const all = [...kept, 'data/restored/1/data.tar.gz', 'data/etcd/recovered-4/data.tar.gz'];
  for (const key of all) await put(key);
  await record({ recovering, dormant: { token: 1, data: { ...storedData(data), log: [log] } } });
  await removeExpired({});
  expect(all.filter(exists)).toEqual(kept);
});
