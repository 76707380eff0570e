import { expect, jest, test } from '@jest/globals';
import * as tasks from '../../../tasks/recovery/testing/checkCopy.ts';
import { handler as testRestore } from '../../../tasks/recovery/testing/testRestore.ts';
import { stubVariable } from '../../environment.ts';
import { at, deny, fault, item, localAws, ms } from '../localCluster.ts';
import { fakeEtcd, restorableArchive } from './fakeEtcd.ts';
import { backup, bucket, part, put, useLocalArchive } from './localArchive.ts';

const copy = 'copy-other';
const copyRegion = 'eu-west-3';
useLocalArchive({ COPY_BUCKET: copy, COPY_REGION: copyRegion });

const wait = (minutes: number) => jest.setSystemTime(Date.now() + minutes * 60_000);

/** Stores the same archive in both buckets, and lets more than an hour pass. */
async function copiedArchive() {
  const store = async (into: string) => ({
    ...(await backup(10, 1, { into, copyRegion })),
    first: await part(11, 20, 10, { into }),
    last: await part(21, 30, 20, { into }),
  });
  await store(copy);
  const keys = await store(bucket);
  wait(61);
  return keys;
}

test.each(['key', 'data', 'first', 'last'] as const)(
  'the object "%s" must be in the copy, with its size',
  async (which) => {
    const { [which]: key } = await copiedArchive();
    await put(key, 'short', copy);
    await expect(tasks.checkCopy({})).rejects.toMatchObject(fault('CopyIncomplete', `${key} has 5 bytes`));
    localAws.services.s3.store.delete(copy, key);
    await expect(tasks.checkCopy({})).rejects.toMatchObject(fault('CopyIncomplete', `${key} is missing`));
  },
);

test.each([
  ['a late part', () => part(31, 40, 30)],
  ['a backup', () => backup(30, 30, { copyRegion })],
  ['the backup of a recovered cluster', () => backup(2, 30, { copyRegion, archive: '20261217T100025Z-i-2' })],
])('S3 has an hour from the upload of %s', async (_, upload) => {
  await copiedArchive();
  await upload();
  wait(59);
  expect(await tasks.checkCopy({})).toMatchObject({ state: at(20) });
  wait(2);
  await expect(tasks.checkCopy({})).rejects.toMatchObject({ name: 'CopyIncomplete' });
});

test('an idle cluster passes, without the objects from before the copy', async () => {
  await backup(1, -20, { copyRegion: 'none' });
  await part(2, 10, -10);
  await copiedArchive();
  jest.setSystemTime(ms(90 * 86_400));
  expect(await tasks.checkCopy({})).toMatchObject({ state: at(20) });
});

test.each(['none', 'eu-north-1'])(
  'a copy that follows %s is checked once its first backup is an hour old',
  async (before) => {
    await backup(1, -20, { copyRegion: before });
    wait(61);
    await backup(10, 1, { copyRegion });
    expect(await tasks.checkCopy({})).toEqual({ region: copyRegion, at: expect.any(String) });
    wait(61);
    await expect(tasks.checkCopy({})).rejects.toMatchObject({ name: 'CopyIncomplete' });
  },
);

test('a copy that cannot be listed does not pass', async () => {
  await copiedArchive();
  deny('s3', new RegExp(copy));
  await expect(tasks.checkCopy({})).rejects.toMatchObject({ name: 'AccessDenied' });
});

test('a failure requests no backup, and outlasts a test of the archive while the cluster has that copy', async () => {
  await tasks.recordFailedCopy({ failure: { Error: 'Sandbox.Timedout', Cause: 'Task timed out' } });
  expect(await item('backup-request')).toBeUndefined();
  await restorableArchive();
  fakeEtcd();
  await testRestore({});
  expect(await item('restore-test')).toMatchObject({ copy: { failure: 'Task timed out' } });
  stubVariable('COPY_REGION', '');
  await testRestore({});
  expect(await item('restore-test')).not.toHaveProperty('copy');
});
