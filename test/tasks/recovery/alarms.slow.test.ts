/** Data that etcd had marked as corrupt, in a snapshot file and in the archive, with real etcd. */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { archiveMember } from '#storage/dataArchive.ts';
import { testInAll } from '../../inAll.ts';
import { recoveryHandler as handler } from '../explained.ts';
import { at, execution, fault, member, one } from '../localCluster.ts';
import { backup, bucket, put, storedData, useLocalArchive } from './localArchive.ts';
import { filledEtcd, linkRelease, type RunningEtcd, snapshotOf, startedWith } from './snapshotSource.ts';

const releases = join(useLocalArchive(), 'etcd-releases');
const version = latestPatch('3.5');
const refusal = fault('PreflightFailed', 'marked the data as corrupt');

async function plan(input: object) {
  const call = (task: string, given: object) => handler({ task, input: given, state: task, redrives: 0, execution });
  const request = await call('checkRecovery', { request: { confirm: 'etcd', ...input } });
  return call('planRecovery', { execution, request });
}

async function corruptEtcd(): Promise<RunningEtcd> {
  await linkRelease(releases, version);
  member(one, { answersReads: true });
  const etcd = await filledEtcd(version);
  await etcd.raise('CORRUPT', '4660');
  return etcd;
}

/** Makes the data the only backup of the archive, at second 1. */
async function archived(etcd: RunningEtcd) {
  await etcd.kill();
  const content = await buffer(archiveMember(etcd.dataDir));
  const sha256 = hash('sha256', content);
  const { data } = await backup(1, 1, { sha256 });
  return { ...storedData(await put(data, content), 'archive'), sha256 };
}

test('the plan refuses a file and an archived state, unless the input accepts the alarm', async () => {
  const etcd = await corruptEtcd();
  const snapshot = `s3://${bucket}/${await put('snapshots/etcd.db', await snapshotOf(etcd))}`;
  await expect(plan({ snapshot })).rejects.toMatchObject(refusal);
  await archived(etcd);
  await expect(plan({ to: at(1) })).rejects.toMatchObject(refusal);
  expect(await plan({ to: at(1), acceptCorrupt: true })).toMatchObject({
    alarms: ['CORRUPT'],
    acceptCorrupt: true,
    steps: expect.arrayContaining([expect.stringContaining('Clear the alarm CORRUPT')]),
  });
});

testInAll('the agent clears the alarm only if it was accepted, and ends old locks in both cases', async () => {
  const data = await archived(await corruptEtcd());
  const marked = await startedWith(data);
  expect([await marked.alarms(), await marked.keys()]).toEqual([['CORRUPT'], ['/color', '/session']]);
  await expect(marked.etcdctl('put', '/new', 'red')).rejects.toThrow('corrupt cluster');
  await marked.kill();
  const cleared = await startedWith({ ...data, clearsCorrupt: true });
  await cleared.etcdctl('put', '/new', 'red');
  expect([await cleared.alarms(), await cleared.keys()]).toEqual([[], ['/color', '/new', '/session']]);
});
