/** Snapshot files as other tools save them. Real etcd, zip, tar and OpenSSL make the files. */
import { execFileSync, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { deflateSync, gzipSync, zstdCompressSync } from 'node:zlib';
import { afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { enableDowngrade } from '../../../agent/clients/etcd/etcdDowngrade.ts';
import { exchange } from '../../../agent/clients/http.ts';
import { importSnapshot } from '../../../tasks/recovery/restoring/importSnapshot.ts';
import { convertCopyToStoredData } from '../../../tasks/recovery/restoring/recoveredData.ts';
import { eventually } from '../../cluster/support/cluster.ts';
import { stubVariable } from '../../environment.ts';
import { newest } from '../../etcdVersions.ts';
import { newFolder } from '../../folders.ts';
import { ownAddress } from '../../loopback.ts';
import { installPackage } from '../../packages.ts';
import { recoveryHandler as handler, rethrowExplained } from '../explained.ts';
import { execution, member, one } from '../localCluster.ts';
import { bucket, put, useLocalArchive } from './localArchive.ts';
import { linkRelease, runningEtcd, snapshotOf, startedWith } from './snapshotSource.ts';

const releases = join(useLocalArchive({ TLS: 'true' }), 'etcd-releases');
const usual = latestPatch('3.5');
const url = `s3://${bucket}/snapshots/file`;
beforeAll(() => {
  if (spawnSync('zip', ['-v']).error) expect(installPackage('zip', 'the tests of snapshot files')).toBeNull();
}, 300_000);
afterEach(() => void stubVariable('RESTORE_FROM', ''));

async function imported(content: Buffer, version = usual, more: object = {}) {
  await Promise.all([linkRelease(releases, version), put('snapshots/file', content)]);
  return importSnapshot(url, { version, isSecure: true, ...more }, 'data/file.tar.gz').catch(rethrowExplained);
}

const refusal = (cause: RegExp) => ({ name: 'PreflightFailed', message: expect.stringMatching(cause) });

/** Returns the snapshot of a new etcd after these commands of etcdctl. */
async function savedAfter(version: string, ...commands: readonly string[]): Promise<Buffer> {
  const etcd = await runningEtcd(version);
  for (const command of commands) await etcd.etcdctl(...command.split(' '));
  return snapshotOf(etcd).finally(etcd.kill);
}

/** Its value is the signature of zip's data descriptor, at which a reader without the directory ends the entry. */
let usualFile: Promise<Buffer> | undefined;
const savedOnce = () => (usualFile ??= savedAfter(usual, `put /color ${'PK\x07\x08'.repeat(8)}`));

/** Returns the output of a shell command in a folder with these files. */
function outputOf(command: string, files: Readonly<Record<string, Buffer | string>>): Buffer {
  const cwd = newFolder();
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), content);
  }
  return execFileSync('sh', ['-ec', command], { cwd });
}

/** With the sizes before the data. */
const zipped = (files: Readonly<Record<string, Buffer | string>>, options = '') =>
  outputOf(`zip -qr ${options} out.zip .; cat out.zip`, files);

const state = '{"desiredState": {}}';
const skippableFrame = Buffer.from('502a4d180400000000000000', 'hex');

describe('a snapshot', () => {
  test('in a backup of RKE starts a cluster', async () => {
    // Into a pipe, zip writes data descriptors, as Go does.
    const files = { 'backup/daily': await savedOnce(), 'etc/kubernetes/daily.rkestate': state };
    const { data } = await imported(outputOf('zip -q - backup/daily etc/kubernetes/daily.rkestate | cat', files));
    expect(await (await startedWith(convertCopyToStoredData(data))).keys()).toEqual(['/color']);
  });

  test.each<[string, (db: Buffer) => Buffer]>([
    ['zlib', (db) => deflateSync(db)],
    [
      'zstd with several frames',
      (db) =>
        Buffer.concat(
          [db.subarray(0, 999), db.subarray(999)].flatMap((part) => [skippableFrame, zstdCompressSync(part)]),
        ),
    ],
    ['zip, stored, with a data descriptor', (db) => outputOf('zip -q0 - db | cat', { db })],
    [
      'zip64, after other files',
      (db) => outputOf('zip -q -fz o.zip a.db b/._db db; cat o.zip', { 'a.db': state, 'b/._db': 'x', db }),
    ],
    ['zip64 with a data descriptor', (db) => outputOf('cat db | zip -q - - | cat', { db })],
    ['zip with a comment', (db) => outputOf('echo "of the night" | zip -qz o.zip db; cat o.zip', { db })],
    ['gzip in zip', (db) => zipped({ 'main/etcd.backup.gz': gzipSync(db), 'main/_etcd_backup.meta': '{}' })],
  ])('loads from %s', async (_, pack) => {
    const file = await savedOnce();
    expect(await imported(pack(file))).toMatchObject({ revision: 2, checksum: file.toString('hex', file.length - 32) });
  });

  test.each(['3.0.17', '3.4.15', usual])('of etcd %s starts a cluster with the newest minor', async (version) => {
    const { data } = await imported(await savedAfter(version, 'put /color blue'), newest);
    expect(await (await startedWith(convertCopyToStoredData(data))).keys()).toEqual(['/color']);
  });
});

describe('a refusal names', () => {
  const events = '[{"etcdEvent":{"kv":{"key":"L2E=","mod_revision":3}},"time":"2026-12-17T14:02:10Z"}]';
  const delta = Buffer.concat([Buffer.from(events), hash('sha256', events, 'buffer')]);
  const encrypt = 'openssl enc -aes-256-cbc -pbkdf2 -k secret -in db';
  const many = Object.fromEntries(Array.from({ length: 101 }, (_, at) => [`file-${at}`, 'x']));

  test.each<[RegExp, (db: Buffer) => Buffer]>([
    [/encrypted with OpenSSL. Decrypt/, (db) => outputOf(encrypt, { db })],
    [/encrypted with OpenSSL/, (db) => outputOf(`${encrypt} -a`, { db })],
    [/encrypted with age. Decrypt/, () => Buffer.from('age-encryption.org/v1\n-> X25519 ')],
    [/encrypted zip archive. Unpack/, (db) => zipped({ db }, '-P secret')],
    [/tar archive. Unpack/, (db) => outputOf('tar -cz db', { db })],
    [/further zip file. Unpack/, (db) => gzipSync(zipped({ db }))],
    [
      /split zip archive/,
      (db) => outputOf('zip -q0 -s 64k o.zip db large; cat o.z01', { db, large: Buffer.alloc(99_000) }),
    ],
    [/compression method 12/, (db) => zipped({ db }, '-Z bzip2')],
    [/zip archive without a snapshot \(it has "daily.rkestate"\)/, () => zipped({ 'daily.rkestate': state })],
    [/several databases \((?=.*"main")(?=.*"events")/, (db) => zipped({ main: db, events: db, state })],
    [/more than 100 files/, () => zipped(many)],
    [/zip data is damaged or cut short/, (db) => zipped({ db }).subarray(0, -30)],
    [/zip data is damaged.*checksum/, (db) => zipped({ db }, '-0').fill(1, 9_000, 9_009)],
    [/zlib data is damaged or cut short/, (db) => deflateSync(db).subarray(0, -20)],
    [/delta snapshot of Gardener.*Full/, () => delta],
    [/delta snapshot of Gardener/, () => gzipSync(delta)],
    [/SQLite/, () => Buffer.from('SQLite format 3\0')],
  ])('%s', async (cause, make) => {
    await expect(imported(make(await savedOnce()))).rejects.toMatchObject(refusal(cause));
  });

  test('the damage that etcdutl finds, without its stack', async () => {
    // Later releases store no list of free pages. Each meta page has its id at byte 48.
    const database = (await savedAfter('3.0.17', 'put /color blue')).subarray(0, -32);
    for (const meta of [0, 4_096]) database.writeUInt16LE(2, Number(database.readBigUInt64LE(meta + 48)) * 4_096 + 8);
    const importing = imported(database, newest, { acceptDatabaseFile: true });
    await expect(importing).rejects.toMatchObject(refusal(/damaged.*invalid freelist page.*another file/));
    await expect(importing).rejects.not.toThrow(/goroutine|\.go:\d/);
  });

  test('the downgrade during which a file was saved, and the minor that loads it', async () => {
    const version = latestPatch('3.6');
    const etcd = await runningEtcd(version);
    await etcd.etcdctl('put', '/color', 'blue');
    await enableDowngrade({ address: etcd.address, version }, '3.5.0');
    await eventually('the older format', async () => {
      const answer = await exchange({ method: 'GET', url: `http://${etcd.address}:2379/version`, timeoutMs: 30_000 });
      return answer.body.includes('"storage":"3.5');
    });
    const file = await snapshotOf(etcd).finally(etcd.kill);
    await expect(imported(file, version)).rejects.toMatchObject(refusal(/during a downgrade.*Use a cluster with 3.5/));
    const { data } = await imported(file, usual);
    expect(await (await startedWith(convertCopyToStoredData(data))).keys()).toEqual(['/color']);
  });
});

describe('a snapshot without keys', () => {
  const asEmpty = refusal(/empty.*v2 API.*only by an adoption.*"ignore": \["empty"\]/);
  const run = (task: string, input: object) => handler({ task, input, state: task, redrives: 0, execution });

  test.each(['3.4.15', usual])('of an etcd %s with v2 keys is refused, unless that is overridden', async (version) => {
    const etcd = await runningEtcd(version, newFolder(), ownAddress(2), ['--enable-v2=true']);
    await exchange({ method: 'PUT', url: `http://${etcd.address}:2379/v2/keys/old?value=1`, timeoutMs: 60_000 });
    const file = await snapshotOf(etcd).finally(etcd.kill);
    await expect(imported(file)).rejects.toMatchObject({
      ...refusal(/empty.*v2 API.*only by an adoption/),
      facts: { ways: [{ input: { ignore: ['empty'] } }] },
    });
    const { data } = await imported(file, usual, { ignore: ['empty'] });
    expect(data.warnings).toEqual([expect.stringContaining('no keys')]);
    const started = await startedWith(convertCopyToStoredData(data));
    await started.etcdctl('put', '/new', 'red');
    expect(await started.keys()).toEqual(['/new']);
  });

  test('after a deletion is refused for a recovery, unless its input ignores that', async () => {
    await put('snapshots/file', await savedAfter(usual, 'put /color blue', 'del /color'));
    await Promise.all([linkRelease(releases, usual), member(one)]);
    async function plan(more: object) {
      const request = await run('checkRecovery', { request: { snapshot: url, dryRun: true, ...more } });
      return run('planRecovery', { execution, request });
    }
    await expect(plan({})).rejects.toMatchObject(asEmpty);
    await expect(plan({ ignore: ['space'] })).rejects.toThrow('"ignore": ["space","empty"]');
    expect(await plan({ ignore: ['empty'] })).toMatchObject({
      warnings: expect.arrayContaining([expect.stringContaining('no keys')]),
    });
    await expect(plan({ snapshot: undefined, ignore: ['empty'] })).rejects.toThrow(/"empty".*needs snapshot/);
  });

  test('is refused for restoreFrom, unless that ignores it', async () => {
    await Promise.all([put('snapshots/file', await savedAfter(usual)), linkRelease(releases, usual)]);
    function clone(more: object) {
      stubVariable('RESTORE_FROM', JSON.stringify({ snapshot: url, etcdVersion: usual, ...more }));
      return run('restoreClone', { execution });
    }
    await expect(clone({})).rejects.toMatchObject({
      ...refusal(/empty.*v2 API.*restoreFrom.ignore to \["empty"\]/),
      ways: undefined,
    });
    expect(await clone({ ignore: ['empty'] })).toMatchObject({ isRestored: true });
  });
});
