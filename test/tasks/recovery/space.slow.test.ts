/** Data that is too large for the cluster or the function is refused before anything is changed. */

import { hash } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { deflateSync, gzipSync, zstdCompressSync } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { zipSync } from 'fflate';
import { mebibyte } from '#model/data/volumeSpace.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { archiveMember } from '#storage/dataArchive.ts';
import { receiveSnapshot } from '../../../tasks/recovery/restoring/snapshotFile.ts';
import { withWorkspace } from '../../../tasks/recovery/restoring/workspace.ts';
import { stubVariable } from '../../environment.ts';
import { newFolder } from '../../folders.ts';
import { databaseOf } from '../../simulation/etcd/etcdDatabase.ts';
import { noKeys } from '../../simulation/etcd/etcdV3Store.ts';
import { recoveryHandler as handler } from '../explained.ts';
import { at, execution, member, one, record } from '../localCluster.ts';
import { fakeEtcd, restorableArchive } from './fakeEtcd.ts';
import { archived, backup, bucket, put, shortArchive, useLocalArchive } from './localArchive.ts';
import { writeLog } from './packedMember.ts';

const development = { quotaMiB: 512, dataVolumeGiB: 6, recoveryStorageMiB: 10_240 };
const temporary = useLocalArchive({ TLS: 'true' });
const limit = (more: object = {}) => stubVariable('RECOVERY_LIMITS', JSON.stringify({ ...development, ...more }));
beforeEach(() => void limit());
afterEach(() => void stubVariable('RESTORE_FROM', ''));

async function run(task: string, input: object) {
  return handler({ task, input, state: task, redrives: 0, execution });
}
async function plan(request: object) {
  return run('planRecovery', { execution, request: await run('checkRecovery', { request }) });
}
const refusal = (cause: RegExp) => ({ name: 'PreflightFailed', message: expect.stringMatching(cause) });

/** The first page of a database of this size. */
function headOf(mebibytes: number): Buffer {
  const head = Buffer.from(databaseOf(noKeys, 10).subarray(0, 4_096));
  head.writeBigUInt64LE(BigInt((mebibytes * mebibyte) / head.readUInt32LE(24)), 56);
  const step = (sum: bigint, byte: number) => BigInt.asUintN(64, (sum ^ BigInt(byte)) * 0x100000001b3n);
  head.writeBigUInt64LE([...head.subarray(16, 72)].reduce(step, 0xcbf29ce484222325n), 72);
  return head;
}

const zeros = (mebibytes: number) => Array(mebibytes).fill(Buffer.alloc(mebibyte));

describe('a snapshot file', () => {
  const snapshot = `s3://${bucket}/snapshots/etcd.db`;
  const planned = async (content: Buffer, more: object = {}) => {
    await Promise.all([put('snapshots/etcd.db', content), member(one)]);
    return plan({ snapshot, confirm: 'etcd', ...more });
  };

  test.each([
    ['plain', Buffer.from],
    ['gzip', gzipSync],
    ['zstd', zstdCompressSync],
    ['zlib', deflateSync],
    ['zip', (db: Buffer) => Buffer.from(zipSync({ db }))],
  ])('of 4 GB is refused for a small cluster, by its first page: %s', async (_, packed) => {
    await expect(planned((packed as (file: Buffer) => Buffer)(headOf(4_000)))).rejects.toMatchObject(
      refusal(/4000 MiB, and quotaMiB is 512.*needs 8128 MiB.*dataVolumeGiB from 6 to 13.*"ignore"/),
    );
  });

  test('above the quota passes that check with "ignore"', async () => {
    await expect(planned(headOf(600))).rejects.toMatchObject(refusal(/quotaMiB is 512/));
    await expect(planned(headOf(600), { ignore: ['space'] })).rejects.toMatchObject(refusal(/cut short/));
  });

  test('is compared with the storage of the function, also with "ignore"', async () => {
    limit({ recoveryStorageMiB: 512 });
    await expect(planned(headOf(300), { ignore: ['space'] })).rejects.toMatchObject(
      refusal(/300 MiB.*224 MiB.*recoveryStorageMiB/),
    );
  });

  test('is unpacked only up to the limit, whatever size it declares', async () => {
    limit({ recoveryStorageMiB: 68 });
    const content = gzipSync(Buffer.concat([headOf(1), Buffer.alloc(8 * mebibyte)]));
    await expect(planned(content)).rejects.toMatchObject(refusal(/more than 2.0 MiB/));
    expect(readdirSync(temporary).filter((name) => name.startsWith('restored-'))).toEqual([]);
  });

  test('that is no database is refused without reading its end', async () => {
    const packed = gzipSync(Buffer.alloc(mebibyte));
    let sent = 0;
    // A gzip file can have any number of members.
    const content = Readable.from(
      (function* () {
        for (; sent < 200; sent++) yield packed;
      })(),
    );
    const accepts = () => null;
    const received = receiveSnapshot(async () => content, `${newFolder()}/file`, {
      declared: accepts,
      unpacked: accepts,
    });
    await expect(received).rejects.toThrow('no file of etcdctl');
    expect(sent).toBeLessThan(200);
  });

  test('for a clone is compared with the volume', async () => {
    await put('snapshots/etcd.db', headOf(4_000));
    stubVariable('RESTORE_FROM', JSON.stringify({ snapshot, etcdVersion: latestPatch('3.5') }));
    await expect(run('restoreClone', { execution })).rejects.toMatchObject(refusal(/dataVolumeGiB from 6/));
  });
});

describe('an archived state', () => {
  const databaseBytes = 4_000 * mebibyte;

  test('that is the newest one only gets warnings, since the cluster is down', async () => {
    await shortArchive();
    await Promise.all([backup(10, 1, { databaseBytes }), record({ archive: archived })]);
    expect(await plan({})).toMatchObject({
      space: { databaseBytes, quotaBytes: 512 * mebibyte },
      warnings: expect.arrayContaining([
        expect.stringContaining('quotaMiB is 512'),
        expect.stringContaining('dataVolumeGiB from 6'),
      ]),
    });
  });

  test('that is an earlier one is refused if it does not fit on the volume, unless the input ignores that', async () => {
    await restorableArchive();
    // Too small even for an empty database.
    limit({ dataVolumeGiB: 0.2 });
    fakeEtcd();
    const request = { to: { revision: 22 }, confirm: 'etcd' };
    await expect(plan(request)).rejects.toMatchObject(refusal(/was not changed.*needs 192 MiB.*has 136 MiB/));
    expect(await plan({ ...request, ignore: ['space'] })).toMatchObject({ warnings: [expect.any(String)] });
  });

  test('shows what it needs and what the members have', async () => {
    await restorableArchive();
    fakeEtcd();
    const { space, warnings } = (await plan({ to: at(15), confirm: 'etcd', dryRun: true })) as never;
    expect([space, warnings]).toMatchObject([{ volumeNeededBytes: expect.any(Number) }, undefined]);
  });

  test('is not restored in a function with too little storage', async () => {
    await restorableArchive({ databaseBytes: 600 * mebibyte });
    limit({ recoveryStorageMiB: 512 });
    member(one);
    const { starts } = fakeEtcd();
    await expect(plan({ to: at(15), confirm: 'etcd' })).rejects.toThrow(/600 MiB.*512 MiB.*recoveryStorageMiB/);
    expect(starts).toEqual([]);
  });

  test('is not cloned into a volume that is too small, but into a quota that is', async () => {
    await shortArchive({ into: 'other' });
    await backup(10, 1, { into: 'other', databaseBytes });
    stubVariable('RESTORE_FROM', JSON.stringify({ bucket: 'other' }));
    await expect(run('restoreClone', { execution })).rejects.toMatchObject(refusal(/dataVolumeGiB from 6 to 13/));
    limit({ dataVolumeGiB: 13 });
    expect(await run('restoreClone', { execution })).toMatchObject({ isRestored: true });
  });

  test('of an earlier release is compared by its unpacked size', async () => {
    const dataDir = newFolder();
    writeLog(dataDir);
    const content = archiveMember(dataDir, async () => ({ bytes: 80 * mebibyte, content: Readable.from(zeros(80)) }));
    const packed = await buffer(content);
    const { data } = await backup(10, 1, { into: 'other', sha256: hash('sha256', packed) });
    await put(data, packed, 'other');
    stubVariable('RESTORE_FROM', JSON.stringify({ bucket: 'other' }));
    // Enough for an empty database.
    limit({ dataVolumeGiB: 0.3 });
    await expect(run('restoreClone', { execution })).rejects.toMatchObject(refusal(/needs 288 MiB/));
  });
});

test('a function that runs out of storage names the setting, and does not blame the data', async () => {
  await expect(withWorkspace(() => writeFile('/dev/full', 'x'))).rejects.toMatchObject(refusal(/recoveryStorageMiB/));
});
