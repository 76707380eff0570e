/** Output of real etcd with damaged data, and how the agent classifies it. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync, truncateSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { classifyExit } from '#model/process/exits.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { compareVersions } from '#model/versions/versions.ts';
import type { EtcdCommand } from '../../../../agent/host/etcdProcess.ts';
import { write } from '../../../../infra/local/rehearse/kv.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { newest, started } from '../../../etcdVersions.ts';
import { ownAddress } from '../../../loopback.ts';
import { singleMember } from '../../etcdServer.ts';

const address = ownAddress(6);
const versions = started('2.3.8', '3.3.27', latestPatch('3.5'), newest);
let folder: string;
let running: ChildProcess | null;
let output: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'exits-'));
  running = null;
});
afterEach(async () => {
  await end();
  rmSync(folder, { recursive: true, force: true });
});

function run({ binary, arguments: args }: EtcdCommand): Promise<number | null> {
  output = '';
  const child = spawn(binary, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  running = child;
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text: Buffer) => (output += text));
  return new Promise((resolve) => child.once('close', (code) => resolve(code)));
}

async function end(): Promise<void> {
  const child = running;
  if (child === null || child.exitCode !== null || child.signalCode !== null) return;
  const ended = new Promise((resolve) => child.once('close', resolve));
  child.kill('SIGKILL');
  await ended;
}

async function killedMember(version: string): Promise<EtcdCommand> {
  const command = await singleMember(version, address, folder);
  void run(command);
  await eventually('a write', async () => {
    await write(address, version, 'first', 'x', 1_000);
    return true;
  });
  for (let index = 0; index < 50; index++) await write(address, version, `key${index}`, 'x'.repeat(100));
  await end();
  return command;
}

const memberFile = (...parts: string[]) => join(folder, 'data', 'member', ...parts);

function damage(file: string, offset: number): void {
  const opened = openSync(file, 'r+');
  writeSync(opened, Buffer.alloc(16, 0xff), 0, 16, offset);
  closeSync(opened);
}

describe('etcd with damaged data', () => {
  test.each(versions)('in the middle of its log exits as corrupt (%s)', async (version) => {
    const command = await killedMember(version);
    const [name = ''] = readdirSync(memberFile('wal')).filter((file) => file.endsWith('.wal'));
    const log = readFileSync(memberFile('wal', name));
    // Damages a record, so that its checksum is wrong. etcd repairs a damaged length as a torn end.
    damage(memberFile('wal', name), log.indexOf('key25') + 20);
    expect(await run(command)).not.toBe(0);
    expect([classifyExit(output), output.slice(-600)]).toEqual(['corrupt', expect.any(String)]);
  });

  test.each(versions.filter((version) => compareVersions(version, '3.0.0') >= 0))(
    'in its database exits as corrupt (%s)',
    async (version) => {
      const command = await killedMember(version);
      truncateSync(memberFile('snap', 'db'), 5_000);
      expect(await run(command)).not.toBe(0);
      expect([classifyExit(output), output.slice(-600)]).toEqual(['corrupt', expect.any(String)]);
    },
  );
});
