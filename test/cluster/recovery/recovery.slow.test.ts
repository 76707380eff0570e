/** The archive with real etcd: restores, restore tests, and the loss of all members. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { archivedBackupKey, archiveTime, logPartKey, parseBackupKey } from '#model/formats/archive.ts';
import { commonNames } from '#model/security/certificates.ts';
import { readProgress } from '../../../agent/clients/etcd/etcdProgress.ts';
import type { TlsIdentity } from '../../../agent/clients/http.ts';
import { read, readFolder, write } from '../../../infra/local/rehearse/kv.ts';
import { findNewestBackup } from '../../../tasks/recovery/decide/archivedState.ts';
import { newFolder } from '../../folders.ts';
import { isAll, testInAll } from '../../inAll.ts';
import { expectLabelled } from '../../jest/expectations.ts';
import { dnsAgrees } from '../support/afterScenario.ts';
import {
  archived,
  archiveKeys,
  countAt,
  damaged,
  etcd,
  flipByte,
  loseQuorum,
  partDeleted,
  restoredKeys,
  terminateThroughEc2,
  writeAll,
} from '../support/archive.ts';
import { createdCluster, eventually, type TestCluster } from '../support/cluster.ts';
import { keepEndpoints, problemsNow, startCli } from '../support/commands.ts';
import { etcdctlAs } from '../support/etcdctl.ts';
import { recover, recovered, startRecovery, stopAt, testRestore } from '../support/executions.ts';
import { type Member, settled } from '../support/group.ts';
import { itemOf, setInRecord } from '../support/record.ts';
import { startLoadBalancer } from './loadBalancer.ts';
import { type RecordedState, recordWrites } from './recordedWrites.ts';

let cluster: TestCluster;
beforeAll(async () => {
  // A restore test waits for a comparison after the backup.
  cluster = await createdCluster({ members: 3, etcd, tls: true, settings: { compareDataSeconds: 10 } });
  keepEndpoints(cluster);
});
afterAll(() => cluster?.close());

/** Returns the keys that one of the members lacks. */
async function missingOf(folder: string, count: number): Promise<readonly string[]> {
  const members = await settled(cluster, 3, 300_000);
  const found = await Promise.all(members.map(({ address }) => readFolder(address, etcd, folder)));
  const keys = Array.from({ length: count }, (_, n) => `${folder}/${n}`);
  return keys.filter((key) => found.some((one) => !one.has(key)));
}

/** Waits until the archive has a hash of the members' data. */
async function compared(): Promise<void> {
  await eventually('a comparison of the members', async () => {
    await writeAll(cluster, 'marker', 1);
    const { checkpoint } = (await itemOf(cluster, 'archive')) ?? {};
    // A restore test needs a backup from before the comparison.
    return checkpoint && findNewestBackup(archiveKeys(cluster), Date.parse(checkpoint.at));
  });
}

/** Returns an etcdctl for one of the members. */
async function anyMember(): ReturnType<typeof etcdctlAs> {
  const [{ address = '' } = {}] = await settled(cluster, 3, 300_000);
  return etcdctlAs(address, cluster.identity as TlsIdentity);
}

/** A restore is exact within a second. */
const toleranceMs = 1_000;

/** Expects that a dry run says how many writes are left out. */
async function leavesOut(request: object, writes: number): Promise<void> {
  const { output } = await recover(cluster, { ...request, dryRun: true });
  const [, said] = /about (\d+) newer writes/.exec(JSON.stringify(output)) ?? [];
  expect(Number(said)).toBeGreaterThanOrEqual(writes);
  // `archived` writes, too.
  expect(Number(said)).toBeLessThan(writes + 50);
}

test('a cluster that serves needs no recovery', async () => {
  const { status, cause } = await recover(cluster, {});
  expect([status, cause]).toEqual(['FAILED', expect.stringContaining('it answers reads and writes')]);
});

test('a restore test restores what the members had, and its backup is kept', async () => {
  await compared();
  await archived(cluster);
  const { status, output, cause } = await testRestore(cluster, {});
  expect([status, cause]).toEqual(['SUCCEEDED', undefined]);
  expect(JSON.parse(output ?? '')).toMatchObject({
    tested: { hashIsEqual: true },
    removed: { backups: 0, parts: 0 },
  });
});

test('keys are read from the archive as they were at any time and revision, and written back', async () => {
  const [{ address = '' } = {}] = await cluster.members();
  const states = await recordWrites(address, etcd, 'random', 300);
  await archived(cluster);
  const restored = (to: unknown) => restoredKeys(cluster, { prefix: 'random/', to });
  const [first] = states as readonly [RecordedState];
  for (let times = isAll ? 10 : 1; times > 0; times--) {
    const { revision, keys } = states[Math.floor(Math.random() * states.length)] ?? first;
    expect([revision, await restored({ revision })]).toEqual([revision, keys]);
    const atMs = first.toMs + toleranceMs + Math.random() * ((states.at(-1)?.toMs ?? 0) - first.toMs - toleranceMs);
    const possible = states.filter(
      ({ fromMs }, index) => fromMs <= atMs + toleranceMs && (states[index + 1]?.toMs ?? atMs) >= atMs - toleranceMs,
    );
    expect(possible.map(({ keys }) => keys)).toContainEqual(await restored(new Date(atMs).toISOString()));
  }
  const [[key, value] = ['', '']] = first.keys;
  const out = join(newFolder(), 'keys.json');
  const { keys: newest, revision } = states.at(-1) ?? first;
  const wanted = ['--prefix', 'random/', '--revision', String(revision), '--out', out];
  expect((await startCli(cluster, 'restore', ...wanted).ended).code).toBe(0);
  const listing = await (await anyMember())('get', 'random/', '--prefix', `--rev=${revision}`, '--write-out=json');
  const { kvs, count } = JSON.parse(listing);
  expect([newest.size, JSON.parse(readFileSync(out, 'utf8'))]).toEqual([count, { kvs, count }]);
  const args = ['--key', key, '--revision', String(first.revision), '--put'];
  await write(address, etcd, key, 'newer');
  const compared = await startCli(cluster, 'restore', ...args, '--dry-run', '--only-missing').ended;
  expect(compared.stderr).toMatch(/Changes +1 key would be left alone, with another value\.\n +Lost +Nothing/);
  expect(await read(address, etcd, key)).toBe('newer');
  const { code, stdout, stderr } = await startCli(cluster, 'restore', ...args, '--values').ended;
  expectLabelled(code, stderr).toBe(0);
  expect(JSON.parse(stdout)).toMatchObject({ count: 1 });
  expect(await read(address, etcd, key)).toBe(value);
  const listed = await startCli(cluster, 'backups').ended;
  expect([listed.code, listed.stdout]).toEqual([0, expect.stringMatching(/20\d\d-\d\d-\d\d/)]);
});

test('all members and disks are lost: the archive has the writes, their revisions, leases and users', async () => {
  await writeAll(cluster, 'lost', 200);
  expect(await missingOf('lost', 200)).toEqual([]);
  const before = await anyMember();
  const [lease = ''] = /[0-9a-f]{16}/.exec(await before('lease', 'grant', '3600')) ?? [];
  await before('put', 'leased', 'v', `--lease=${lease}`);
  await before('user', 'add', 'app1', '--no-password');
  const leased = JSON.parse(await before('get', 'leased', '-w', 'json'));
  const loadBalancer = await startLoadBalancer(() => cluster);
  const client = await etcdctlAs(loadBalancer.address, cluster.identity as TlsIdentity);
  const watchFrom = (revision: number) =>
    client('watch', 'watched/', '--prefix', `--rev=${revision}`, '--insecure-skip-tls-verify');
  const watch = watchFrom(leased.header.revision + 1).catch((error: Error) => error);
  await writeAll(cluster, 'watched', 20);
  await archived(cluster);
  await terminateThroughEc2(cluster, await cluster.members());
  await eventually('the diagnosis', async () => (await problemsNow(cluster))[0]?.heading === 'all-members-lost');
  const { source } = await recovered(cluster);
  expect(source).toBe('archive');
  expect(await missingOf('lost', 200)).toEqual([]);
  await dnsAgrees(cluster, await settled(cluster, 3));
  const after = await anyMember();
  expect(JSON.parse(await after('get', 'leased', '-w', 'json')).kvs).toEqual(leased.kvs);
  expect(await after('lease', 'timetolive', lease, '--keys')).toContain('leased');
  expect(await after('user', 'list')).toBe('app1\n');
  // The client connects to the new members, unless its watch has ended before. Without an error, it would miss events.
  await writeAll(cluster, 'watched', 30);
  const { message, stdout } = (await watch) as Error & { stdout: string };
  expect(message).toContain('watch is canceled by the server');
  expect(stdout.match(/^watched\/\d+$/gm)).toEqual(Array.from({ length: 20 }, (_, n) => `watched/${n}`));
  const continued = watchFrom(leased.header.revision + 21).finally(loadBalancer.close);
  await expect(continued).rejects.toThrow('required revision has been compacted');
});

/** Waits for the backup that a failed restore test has made due. */
function newBackup(): Promise<unknown> {
  return eventually('the requested backup', async () => {
    const { at = '' } = (await itemOf(cluster, 'backup-request')) ?? {};
    return ((await itemOf(cluster, 'backup'))?.last?.at ?? '') >= at;
  });
}

testInAll.each([
  ['a flipped byte in the log since the last comparison', 'log', /with the WAL until|cannot use log/],
  ['a flipped byte in the backup', 'base', /has a damaged backup|is missing or damaged/],
] as const)('a restore test finds %s', async (_what, where, text) => {
  await compared();
  await archived(cluster);
  const repair = damaged(cluster, where, flipByte);
  const { status, cause } = await testRestore(cluster, {});
  repair();
  expect([status, cause]).toEqual(['FAILED', expect.stringMatching(text)]);
  await newBackup();
});

testInAll('a restore test finds a deleted part of the log, reports it, and gets a new backup', async () => {
  await archived(cluster);
  await archived(cluster);
  const repair = await partDeleted(cluster);
  const { status, cause } = await testRestore(cluster, {});
  expect([status, cause]).toEqual(['FAILED', expect.stringMatching(/lacks the entry|has no state of/)]);
  expect((await startCli(cluster, 'status').ended).stdout).toContain('#restore-test-failed');
  await newBackup();
  expect((await testRestore(cluster, {})).cause).toBeUndefined();
  await eventually('the end of the problem', async () => {
    return !(await startCli(cluster, 'status').ended).stdout.includes('#restore-test-failed');
  });
  await repair();
});

testInAll('an operator asks for a backup, which is then tested', async () => {
  const { output, cause } = await testRestore(cluster, { backup: true });
  expect(cause).toBeUndefined();
  const { backup, tested } = JSON.parse(output ?? '');
  expect(parseBackupKey(tested.base)?.beganMs).toBeGreaterThanOrEqual(Date.parse(backup.requestedAt));
});

testInAll('a restore test deletes expired backups and their log', async () => {
  const { store } = cluster.localAws.services.s3;
  const bucket = cluster.outputs.BucketName ?? '';
  const [, token = ''] = store.list(bucket, 'base/', '', 1)[0]?.key.split('/') ?? [];
  const dayMs = 86_400_000;
  const put = async (days: number) => {
    const atMs = Date.now() - days * dayMs;
    const archive = `${archiveTime(atMs)}-i-1`;
    const data = `base/${token}/${archive}/data.tar.gz`;
    const base = archivedBackupKey(token, { archive, from: 5, upTo: 5, beganMs: atMs, atMs });
    const part = logPartKey(token, { archive, first: 6, last: 7, term: 1, atMs });
    await store.put(bucket, base, Readable.from([JSON.stringify({ key: data, bytes: 1, etcdVersion: etcd })]));
    for (const key of [data, part]) await store.put(bucket, key, Readable.from(['x']));
    return [base, data, part];
  };
  const [expired, needed] = [await put(40), await put(8)];
  const { output, cause } = await testRestore(cluster, {});
  expect([cause, JSON.parse(output ?? '').removed]).toEqual([undefined, { backups: 1, parts: 1 }]);
  expect([...expired, ...needed].filter((key) => store.get(bucket, key) !== null)).toEqual(needed);
});

testInAll('a restore test finds an archive that has stopped', async () => {
  await setInRecord(cluster, 'archive', 'at', new Date(Date.now() - 2 * 3_600_000).toISOString());
  const { status, cause } = await testRestore(cluster, {});
  expect([status, cause]).toEqual(['FAILED', expect.stringContaining('has no writes since')]);
  await newBackup();
});

testInAll('members whose agents have no etcd user are not replaced', async () => {
  const etcdctl = await anyMember();
  await etcdctl('user', 'add', 'root:secret');
  await etcdctl('auth', 'enable');
  try {
    await eventually('the lock-out', async () =>
      (await cluster.members()).every(({ status }) => !status?.answersReads),
    );
    const { status, cause } = await recover(cluster, {});
    expect([status, cause]).toEqual(['FAILED', expect.stringMatching(/may be serving.*Agents without etcd user/)]);
    const { problems } = JSON.parse((await startCli(cluster, 'status', '--json').ended).stdout);
    expect(problems[0].heading).toBe('agents-without-etcd-user');
  } finally {
    await etcdctl('--user=root:secret', 'auth', 'disable');
    await etcdctl('user', 'delete', 'root');
    await etcdctl('role', 'delete', 'root');
  }
});

testInAll('a deleted folder comes back with the state of an earlier time', async () => {
  await writeAll(cluster, 'deleted', 50);
  const to = await archived(cluster);
  await writeAll(cluster, 'later', 10);
  await archived(cluster);
  expect((await recover(cluster, { to })).cause).toContain('"confirm": "etcd"');
  const { store } = cluster.localAws.services.s3;
  const backups = archiveKeys(cluster).filter((key) => key.endsWith('.tar.gz'));
  const files = backups.map((key) => store.get(cluster.outputs.BucketName ?? '', key)?.file ?? '');
  files.forEach(flipByte);
  const refused = await recover(cluster, { to, confirm: 'etcd' });
  files.forEach(flipByte);
  expect([refused.status, refused.cause]).toEqual(['FAILED', expect.stringContaining('is missing or damaged')]);
  expect(await countAt(cluster, 'later')).toEqual([10, 10, 10]);
  await leavesOut({ to }, 10);
  const { stored } = await recovered(cluster, { to, confirm: 'etcd' });
  expect(stored).toHaveLength(3);
  expect(await countAt(cluster, 'deleted')).toEqual([50, 50, 50]);
  expect(await countAt(cluster, 'later')).toEqual([0, 0, 0]);
});

testInAll('a restore can be undone', async () => {
  await writeAll(cluster, 'since', 20);
  await archived(cluster);
  await leavesOut({ action: 'undo' }, 20);
  const { members: [replaced = ''] = [] } = (await itemOf(cluster, 'recovering')) ?? {};
  await setInRecord(cluster, `copy#${replaced}`, 'data.etcdVersion', '3.5.999');
  const { cause } = await recover(cluster, { action: 'undo', confirm: 'etcd' });
  expect(cause).toContain('etcd 3.5.999 for');
  await setInRecord(cluster, `copy#${replaced}`, 'data.etcdVersion', etcd);
  const { stored, laterWrites } = await recovered(cluster, { action: 'undo', confirm: 'etcd' });
  expect([stored.length, laterWrites >= 20]).toEqual([3, true]);
  expect(await countAt(cluster, 'later')).toEqual([10, 10, 10]);
  // This one is stopped, and resumed.
  const undo = { action: 'undo', confirm: 'etcd' };
  await stopAt(cluster, await startRecovery(cluster, undo), 'Terminate the old members');
  await recovered(cluster, undo);
  expect(await countAt(cluster, 'later')).toEqual([0, 0, 0]);
});

testInAll('after a total loss, users log in with their passwords', async () => {
  const before = await anyMember();
  await before('role', 'add', 'root');
  for (const user of [['root:secret'], [commonNames.client, '--no-password']]) {
    await before('user', 'add', ...user);
    await before('user', 'grant-role', user[0]?.split(':')[0] ?? '', 'root');
  }
  await archived(cluster);
  await before('auth', 'enable');
  const [{ address = '' } = {}] = await cluster.members();
  const { commit } = await readProgress(address, etcd);
  // That entry can be a health check, which waits for the next write of a client.
  await before('--user=root:secret', 'put', 'marker', 'v');
  await eventually('the archive', async () => {
    const { last } = (await itemOf(cluster, 'archive')) ?? {};
    return last !== undefined && last.index >= commit;
  });
  await terminateThroughEc2(cluster, await cluster.members());
  await recovered(cluster);
  const after = await anyMember();
  await expect(after('--user=root:wrong', 'put', 'a', 'b')).rejects.toThrow('authentication failed');
  await after('--user=root:secret', 'auth', 'disable');
});

testInAll('the archive is restored if etcd cannot load the data of the last member', async () => {
  await writeAll(cluster, 'damaged', 20);
  await archived(cluster);
  // `archived` writes markers. If only the damaged member had the last one, the recovery would rightly halt.
  const writtenAt = new Date().toISOString();
  await eventually('the last marker in the archive', async () => {
    const { at = '', quietUntil = at } = (await itemOf(cluster, 'archive')) ?? {};
    return quietUntil > writtenAt;
  });
  const [member] = (await cluster.members()) as [Member];
  await loseQuorum(cluster, member);
  const kept = member.instanceId;
  const { root = '' } = cluster.localAws.services.ec2.machine(kept) ?? {};
  writeFileSync(join(root, 'var/lib/etcd/data/member/snap/db'), Buffer.alloc(65_536, 1));
  const { source, notLoaded } = await recovered(cluster);
  expect([source, notLoaded]).toEqual(['archive', [kept]]);
  expect(await countAt(cluster, 'damaged')).toEqual([20, 20, 20]);
});
