/** `top` and `history` on the log of a real etcd, in an archive with all kinds of flaws. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import type { Mark } from '#model/formats/archive.ts';
import { field } from '#storage/protobuf/wire.ts';
import { healthPrefix } from '../../../../agent/clients/etcd/etcdClient.ts';
import { bucketName } from '../../../../infra/cdk/names.ts';
import { operatorPolicy } from '../../../../infra/cdk/operatorPolicies.ts';
import { parseCommandLine } from '../../../../infra/cli/commands.ts';
import { startCommand, startOnTerminal } from '../../../cluster/support/commands.ts';
import { credentialsWith } from '../../../cluster/support/operators.ts';
import { newFolder } from '../../../folders.ts';
import { expectLabelled } from '../../../jest/expectations.ts';
import { ownAddress } from '../../../loopback.ts';
import { localAwsFor } from '../../local/aws/localAwsFor.ts';
import { encoded, startNamedEtcd } from './namedEtcd.ts';
import { createArchive, etcdVersion } from './testArchive.ts';

const aws = localAwsFor('all');
const msOf = (second: number) => Date.UTC(2026, 0, 1, 0, 0, second);
const timeOf = (second: number) => new Date(msOf(second)).toISOString();
const oddKeys = ["-it's $(echo a) `b` !c\\", "<b>\x1b[2J\n\u009b\u202e'é/"];
const oddClient = '<i>\x1b[31m';

beforeAll(async () => {
  const etcd = await startNamedEtcd(etcdVersion, ownAddress(1));
  try {
    const archive = createArchive(aws, 'archive');
    const put = (key: string | Buffer, lease: number | null = null) =>
      etcd.call('shop', 'KV/Put', encoded(key, 'secret', lease));
    const remove = (key: string | Buffer, end = '', client = 'cleaner') =>
      etcd.call(client, 'KV/DeleteRange', encoded(key, end));
    const create = (key: string) =>
      etcd.call('kube', 'KV/Txn', encoded(encoded(0, 2, key), field(2, encoded(key, 'secret'))));
    let mark: Mark = { index: 0, atMs: 0 };
    async function cut(second: number, wrongBy = 0) {
      const [before, { index, revision }] = [mark, await etcd.status()];
      mark = { index, revision: revision + wrongBy, atMs: msOf(second) };
      return [await etcd.newEntries(), [before, mark]] as const;
    }
    await put('/app/a');
    await put('/app/a');
    await cut(0);
    await archive.addBackup(etcd, msOf(0));
    await create('/app/a');
    await create('/app/b');
    await put('/app/c', 404).catch(() => {});
    await put(`${healthPrefix}i-1`);
    const repeated = await cut(1);
    await archive.addPart(...repeated);
    await etcd.call('shop', 'Lease/LeaseGrant', encoded(600, 7));
    await put('/app/lock', 7);
    await etcd.call(null, 'Lease/LeaseRevoke', encoded(7));
    await remove('/app/', '/app0');
    const [entries] = await cut(2);
    await archive.addPart([...repeated[0], ...entries], [...repeated[1], mark]);

    for (const key of [...oddKeys.map((one) => Buffer.from(one)), 'raw/\xff\0']) {
      await put(key);
      await remove(key, '', oddClient);
    }
    // As before etcd 3.4.
    const [odd, marks] = await cut(3);
    await archive.addPart(
      odd,
      marks.map(({ revision, ...others }) => others),
    );

    await put('/app/lost');
    await archive.put(await archive.addPart(...(await cut(4))), Buffer.from('damaged'));
    await create('/app/lost');
    await remove('/', '0');
    await archive.addPart(...(await cut(5)));
    await archive.addBackup(etcd, msOf(5));
    await create('/app/late');
    await fetch(`${etcd.plainUrl}/v2/keys/app/old?value=1`, { method: 'PUT' });
    await archive.addPart(...(await cut(20)));

    await cut(30);
    await archive.put(await archive.addBackup(etcd, msOf(30), 'second'), Buffer.from('damaged'));
    await put('/app/late');
    await archive.addPart(...(await cut(31)), 'second');
    await archive.addBackup(etcd, msOf(31), 'second');
    for (const second of [50, 70]) {
      await put('/app/late');
      await archive.addPart(...(await cut(second, 100)), 'second');
    }
  } finally {
    await etcd.stop();
  }
});

const run = (...args: readonly string[]) =>
  startCommand(process.execPath, ['infra/cli/main.ts', ...args, '--data', aws.folder]).ended;
const during = (from: number, to: number) => ['--from', timeOf(from), '--to', timeOf(to)];

async function jsonOf(...args: readonly string[]) {
  const { code, stdout, stderr } = await run(...args, '--json');
  expectLabelled(code, stderr).toBe(0);
  return JSON.parse(stdout);
}

/** Returns the input of RestoreKeys if the command is pasted into a shell. */
async function pasted(command: string) {
  const words = execFileSync('bash', ['-c', `npx() { printf '%s\\0' "$@"; }\n${command}`], { encoding: 'utf8' });
  return (await parseCommandLine(words.split('\0').slice(1, -1))).input;
}

test('history has each change once, and says what the archive does not tell', async () => {
  const { changes, notes } = await jsonOf('history', '--prefix', '/app/', '--failed', ...during(-5, 31));
  const lines = changes.map(
    (one: Record<string, string>) =>
      `${one.at?.slice(17, 19)} ${one.client} ${one.kind} ${one.key}: ${one.outcome}${one.undo ? ', undo' : ''}`,
  );
  expect(lines).toEqual([
    '01 kube put /app/a: comparison failed',
    '01 kube create /app/b: applied',
    '01 shop put /app/c: lease not found',
    '02 shop create /app/lock: applied',
    '02 null lease-end /app/lock: applied',
    '02 cleaner delete /app/a: applied, undo',
    '02 cleaner delete /app/b: applied, undo',
    '05 kube put /app/lost: attempted',
    '05 cleaner delete /: attempted',
    '20 kube create /app/late: applied',
    '20 null put /app/old: attempted',
    '31 shop put /app/late: attempted',
  ]);
  const note = (kind: string, from: number, to: number) => ({ kind, from: timeOf(from), to: timeOf(to) });
  expect(notes).toMatchObject([
    note('gap', -5, 0),
    note('gap', 3, 4),
    note('attempted', 4, 5),
    note('untimed', 5, 20),
    note('restored', 20, 30),
    note('attempted', 30, 31),
  ]);
  expect(JSON.stringify(changes)).not.toContain('secret');
});

test('the history of a key has the deletion of its range, with a command for the key and one for all', async () => {
  const { changes } = await jsonOf(
    'history',
    '--hex',
    Buffer.from('/app/b').toString('hex'),
    '--values',
    ...during(0, 2),
  );
  expect(changes).toMatchObject([{ value: 'secret' }, { kind: 'delete', range: { key: '/app/', end: '/app0' } }]);
  const restore = { deletedInRevision: changes[1].revision, put: true };
  expect(await pasted(changes[1].undo)).toEqual({ key: '/app/b', ...restore });
  expect(await pasted(changes[1].undoAll)).toEqual(restore);
});

test('the undo commands are the last lines before the result, also on a terminal', async () => {
  const words = ['history', '--prefix', '/app/', ...during(0, 31)];
  const piped = (await run(...words)).stdout;
  const [, command = '-'] = /undo: (.*)/.exec(piped) ?? [];
  const shown = (await startOnTerminal([...words, '--data', aws.folder]).ended).text;
  for (const text of [piped, shown]) expect(text.slice(text.lastIndexOf('/app/late'))).toContain(command);
});

test('the history of a long period first names recent deletions, on standard error', async () => {
  const { stdout, stderr } = await run('history', '/app/b', '--json', ...during(-7_200, 31));
  expect(stderr.match(/:\d\dZ, \w+ requested the deletion of prefix [\w/]+/g)).toEqual([
    ':02Z, cleaner requested the deletion of prefix /app/',
    ':05Z, cleaner requested the deletion of prefix /',
  ]);
  expect(JSON.parse(stdout).changes).toEqual((await jsonOf('history', '/app/b', ...during(-5, 31))).changes);
  expect((await run('history', '/app/b', ...during(-7_200, 1_800))).stderr).not.toContain('cleaner');
});

test('keys and names stay text in the terminal, in a shell, in JSON and in the page', async () => {
  const { stdout } = await run('history', '--prefix=', ...during(2, 3));
  const commands = [...stdout.matchAll(/undo: (.*)/g)].map(([, command = '']) => pasted(command));
  const revisions = [...stdout.matchAll(/ delete .*revision (\d+)/g)].map(([, revision]) => Number(revision));
  expect(await Promise.all(commands)).toMatchObject([0, 1, 2].map((at) => ({ deletedInRevision: revisions[at] })));
  for (const key of oddKeys) {
    const { changes } = await jsonOf('history', `--key=${key}`, ...during(2, 3));
    expect(await pasted(changes[1].undo)).toMatchObject({ key });
  }
  expect(stdout).toContain('"raw/\\xff\\x00"');
  const file = join(aws.folder, 'top.html');
  const top = await run('top', '--html', file, '--json', ...during(2, 3));
  expect(JSON.parse(top.stdout).clients[1].client).toBe(oddClient);
  const page = readFileSync(file, 'utf8');
  expect(page).toContain('&#60;i&#62;\\x1b[31m');
  expect(page).not.toMatch(/<[bi]>/);
  expect(stdout + top.stdout + page).not.toMatch(/(?!\n)\p{C}|secret/u);
});

test('a burst of deletions has a command, which is on standard error with --json', async () => {
  const words = ['history', '--prefix=', ...during(2, 3)];
  const shown = (await startOnTerminal([...words, '--data', aws.folder]).ended).text;
  const commands = [...shown.matchAll(/undo[^:\n]*: (.*)/g)].map(([, command = '']) => command);
  const period = { deletedSince: timeOf(2), deletedUntil: timeOf(3), deletedBy: oddClient };
  expect(await pasted(commands.at(-1) ?? '')).toMatchObject({ prefix: '', ...period, put: true });
  // One of a few deletions may have been on purpose, so each has its own command too.
  expect(commands).toHaveLength(4);
  const { stdout, stderr } = await run(...words, '--json');
  expect([stdout.includes('--deleted-since'), stderr.includes(commands.at(-1) ?? '-')]).toEqual([false, true]);
});

test('top counts what etcd applied, without the checks of the agents', async () => {
  const { prefixes, clients, total } = await jsonOf('top', ...during(0, 2));
  expect(total).toEqual({
    writes: 2,
    bytes: 27,
    deletions: 3,
    growth: -12,
    failed: 2,
    attempted: 0,
    attemptedBytes: 0,
  });
  for (const { prefix } of prefixes) expect(prefix).toMatch(/^\/app\//);
  expect(clients).toMatchObject([
    { client: 'shop', bytes: 15 },
    { client: 'kube', bytes: 12 },
    { client: 'cleaner', deletions: 2 },
    { endedLeases: true, deletions: 1 },
  ]);
});

test('top --size tells the current keys from their history', async () => {
  expect(await jsonOf('top', '--size', '--prefix', '/app/la')).toMatchObject({
    at: timeOf(31),
    total: { keys: 1, bytes: 15, bytesWithHistory: 30 },
  });
});

test('a replay that contradicts the revisions of etcd fails the command', async () => {
  const { code, stdout } = await run('top', ...during(31, 90));
  expect(stdout).toMatch(/can be wrong.*\nNo WAL from 2026-01-01T00:01:10Z/);
  expect(code).toBe(1);
});

test('in the text, the time before the archive is no gap, and a later gap stays one', async () => {
  const words = ['history', '--prefix', '/app/', ...during(-86_400, 31)];
  const changesIn = (text: string) => text.match(/^2026-\S+ .*\S/gm);
  const piped = (await run(...words)).stdout;
  const shown = (await startOnTerminal([...words, '--data', aws.folder]).ended).text.replaceAll('\r\u001b[K', '\n');
  for (const text of [piped, shown]) {
    expect(text).not.toContain('Gap from 2025');
    expect(text).toContain('Gap from 2026-01-01T00:00:03Z');
  }
  expect(changesIn(shown)).toEqual(changesIn(piped));
});

/** Runs a command with nothing but the policy `read`. */
function runAsReader(...args: readonly string[]) {
  const { account, region } = aws.localAws.context;
  const cluster = { cluster: 'etcd', partition: 'aws', account, regions: [region], hostedZoneId: undefined } as const;
  const policy = JSON.stringify(operatorPolicy('read', cluster)).replaceAll(
    bucketName('etcd', region, cluster),
    'archive',
  );
  const credentials = credentialsWith(aws.localAws, 'reader', JSON.parse(policy));
  const [folder, file] = [newFolder(), 'endpoints.json'];
  const endpoints = JSON.parse(readFileSync(join(aws.folder, file), 'utf8'));
  writeFileSync(join(folder, file), JSON.stringify({ ...endpoints, credentials }));
  return startCommand(process.execPath, ['infra/cli/main.ts', ...args, '--data', folder]).ended;
}

test.each([
  ['history', '--prefix', '/app/', ...during(0, 3)],
  ['top', ...during(0, 3)],
  ['top', '--size'],
])('with the policy read, %s %s shows nothing of the archive, and names the policy that it needs', async (...args) => {
  const { code, stdout, stderr } = await runAsReader(...args);
  expect([code, stdout]).toEqual([1, '']);
  expect(stderr).toMatch(/s3:GetObject[\s\S]*policy operate/);
});
