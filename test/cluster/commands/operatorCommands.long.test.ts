/** The commands of `etcd-appliance` as an operator types them, against a cluster of one member with TLS. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { StopExecutionCommand } from '@aws-sdk/client-sfn';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { shellWords } from '../../../infra/cli/shared/text.ts';
import { resolveEtcdctl } from '../../../infra/local/etcd/resolve.ts';
import { expectLabelled } from '../../jest/expectations.ts';
import { createdCluster, eventually, type TestCluster } from '../support/cluster.ts';
import { keepEndpoints, startCommand, startOnTerminal } from '../support/commands.ts';
import { auditTrail, lockOf } from '../support/record.ts';

let cluster: TestCluster;
let env: NodeJS.ProcessEnv;
beforeAll(async () => {
  cluster = await createdCluster({ members: 1, etcd: latestPatch('3.5'), tls: true });
  keepEndpoints(cluster);
  const bin = join(cluster.folder, 'bin');
  mkdirSync(bin);
  symlinkSync(await resolveEtcdctl(), join(bin, 'etcdctl'));
  env = { ...process.env, PATH: `${bin}:${process.env.PATH}`, ETCD_APPLIANCE_DATA: cluster.folder };
  await eventually('no problems', async () => (await run('status')).code === 0);
});
afterAll(() => cluster?.close());

const main = 'infra/cli/main.ts';
const start = (...words: string[]) => startCommand(process.execPath, [main, ...words], { env });
const run = (...words: string[]) => start(...words).ended;
const instances = async () => (await cluster.members()).map(({ instanceId }) => instanceId);

/** Returns the standard output of a command that has succeeded, and has named its cluster first. */
async function stdoutOf(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(...words);
  expectLabelled([code, stderr], stdout).toEqual([0, expect.stringMatching(/^Clusters? /)]);
  return stdout;
}
const jsonOf = async (...words: string[]) => JSON.parse(await stdoutOf(...words, '--json'));

/** Runs a command on a terminal, and answers its question. */
async function answering(answer: string, ...words: string[]) {
  const command = startOnTerminal(words, { env });
  await command.printed(/Continue\? \[y\/N\]/);
  command.child.stdin?.write(`${answer}\n`);
  return command.ended;
}

test('etcdctl names the command for its certificate, and then reaches the cluster', async () => {
  const missing = await run('etcdctl', 'get', 'a');
  expect(missing.code).toBe(2);
  const issue = /npx etcd-appliance (client-certificate .*)/.exec(missing.stderr)?.[1] ?? '';
  expect(await jsonOf(...issue.split(' '))).toMatchObject({ name: 'operator' });
  expect(await stdoutOf('etcdctl', 'put', 'greeting', 'hello')).toBe('OK\n');
  const [member = ''] = await instances();
  const variables = await stdoutOf('etcdctl', '--member', member);
  const shell = await startCommand('sh', ['-c', `${variables}etcdctl get greeting`], { env }).ended;
  expect(shell.stdout).toBe('greeting\nhello\n');
  expect((await run('etcdctl', '--', 'member', 'remove', '1')).code).toBe(1);
});

test('backup makes one, which backups and list show', async () => {
  const before = Date.now();
  expect(await stdoutOf('backup')).toMatch(/^Backed up: /m);
  expect((await jsonOf('backups')).periods).not.toEqual([]);
  const { clusters } = await jsonOf('list');
  expect(clusters).toMatchObject([
    { cluster: 'etcd', stack: 'etcd-etcd', versions: [latestPatch('3.5')], health: 'healthy' },
  ]);
  expect(Date.parse(clusters[0].lastBackupAt)).toBeGreaterThan(before);
  expect(await stdoutOf('list')).toMatch(new RegExp(`etcd-etcd .* ${latestPatch('3.5')} .* ago +healthy`));
});

test('restore checks its file before it writes, and asks only on a terminal', async () => {
  await stdoutOf('etcdctl', 'put', 'greeting', 'changed');
  const put = ['restore', '--key', 'greeting', '--revision', String(await firstRevision()), '--put'];
  expect((await run(...put, '--out', join(cluster.folder, 'missing', 'keys.json'))).code).toBe(2);
  expect((await answering('n', ...put)).code).toBe(2);
  expect(await greeting()).toBe('changed');
  expect(await jsonOf(...put, '--values')).toMatchObject({
    output: { put: { overwritten: 1 } },
    content: { kvs: [{}] },
  });
  expect(await greeting()).toBe('hello');
});

const greeting = async () => (await stdoutOf('etcdctl', 'get', 'greeting', '--print-value-only')).trim();
const firstRevision = async (): Promise<number> =>
  JSON.parse(await stdoutOf('etcdctl', '--json', 'get', 'greeting')).kvs[0].create_revision;

test('an option that npm keeps starts nothing', async () => {
  const project = join(cluster.folder, 'project');
  mkdirSync(project);
  const rotate = shellWords([process.execPath, join(import.meta.dirname, '../../..', main), 'rotate']);
  writeFileSync(join(project, 'package.json'), JSON.stringify({ scripts: { rotate } }));
  const words = ['run', 'rotate', '--dry-run', '--', '--reason', 'r', '--yes'];
  const { code, stderr } = await startCommand('npm', words, { env, cwd: project }).ended;
  expect([code, stderr]).toEqual([2, expect.stringContaining('npm has kept --dry-run')]);
});

test('a rotation needs consent; after it is stopped, it can be unlocked or resumed', async () => {
  const before = await instances();
  expect(await run('rotate', '--reason', 'r')).toMatchObject({ code: 2, stderr: expect.stringContaining('--yes') });
  const rotation = start('rotate', '--reason', 'new image', '--yes');
  const [, name] = await rotation.printed(/RotateInstances (\S+)/);
  await eventually('the lock', async () => (await lockOf(cluster))?.holder !== undefined);
  const executionArn = `${cluster.outputs.RotateInstancesArn?.replace(':stateMachine:', ':execution:')}:${name}`;
  await cluster.states.send(new StopExecutionCommand({ executionArn }));
  const stopped = await rotation.ended;
  expect([stopped.code, stopped.stdout]).toEqual([1, expect.stringMatching(/--resume[\s\S]* unlock /)]);
  expect(await jsonOf('unlock', '--dry-run')).toMatchObject({ released: false, lock: { holder: executionArn } });

  const resumed = start('rotate', '--resume', '--yes', '--json');
  await eventually('the new holder', async () => (await lockOf(cluster))?.holder !== executionArn);
  expect(await run('unlock', '--yes')).toMatchObject({ code: 1, stderr: expect.stringContaining('is running') });
  const { stdout, stderr } = await resumed.ended;
  expectLabelled(JSON.parse(stdout), stderr).toMatchObject({ status: 'SUCCEEDED', output: { reason: 'new image' } });
  expect(await instances()).not.toEqual(before);
});

test('recover shows its plan, asks, and returns to an earlier state', async () => {
  await stdoutOf('etcdctl', 'put', 'greeting', 'broken');
  const refused = await run('recover', '--yes');
  expect([refused.code, refused.stdout]).toEqual([1, expect.stringContaining('needs no recovery')]);
  const { code, text } = await answering('y', 'recover', '--revision', String(await firstRevision()));
  expect([code, text]).toEqual([
    0,
    expect.stringMatching(/Lost [\s\S]*--undo\s+.*Continue\?[\s\S]*\nRecovered: .*\s*$/),
  ]);
  expect(await greeting()).toBe('hello');
});

test('unlock releases the lock of a stopped migration, and the next operation runs', async () => {
  await eventually('no problems', async () => (await run('status')).code === 0);
  const migration = start('migrate', 'tls', '--to', 'both');
  await eventually('the lock', async () => (await lockOf(cluster))?.holder !== undefined);
  const { holder: executionArn, token } = (await lockOf(cluster)) ?? {};
  await cluster.states.send(new StopExecutionCommand({ executionArn }));
  await migration.ended;
  await eventually('the release', async () => (await run('unlock', '--yes', '--reason', 'ticket 7')).code === 0);
  expect(await lockOf(cluster)).toEqual({ cluster: 'etcd', item: 'lock', token });
  expect(await auditTrail(cluster)).toContainEqual(expect.objectContaining({ why: 'ticket 7' }));
  expect(await stdoutOf('migrate', 'tls', '--to', 'both')).toMatch(/^Migrated: /m);
  expect(await stdoutOf('bootstrap')).toMatch(/^Ready: /m);
});
