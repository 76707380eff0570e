/** Compares the table of flags with real releases. */
import { spawnSync } from 'node:child_process';
import { describe, expect, test } from '@jest/globals';
import { classifyExit, findExitReason } from '#model/process/exits.ts';
import { describeUnfitFlags, flagArguments, hasCheckpoints, settableFlags } from '#model/process/flags.ts';
import { tuningArguments } from '#model/process/tuning.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { parseEtcdFlags } from '../../../../infra/cdk/settings/etcdFlags.ts';
import { flagsOf } from '../../../../infra/cdk/settings/flagSettings.ts';
import { resolveEtcd } from '../../../../infra/local/etcd/resolve.ts';
import { write } from '../../../../infra/local/rehearse/kv.ts';
import { eventually } from '../../../cluster/support/cluster.ts';
import { ladder, started } from '../../../etcdVersions.ts';
import { onTestFinished } from '../../../jest/lifecycle.ts';
import { ownAddress } from '../../../loopback.ts';
import { startEtcd } from '../../etcdServer.ts';

const examples = { number: '10', duration: '5s', boolean: 'true' };
const all = flagsOf({
  maxRequestBytes: 3_000_000,
  maxTxnOps: 500,
  watchProgressSeconds: 5,
  logLevel: 'warn',
  cipherSuites: ['TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256', 'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256'],
  compactionRevisions: 1_000,
  etcdFlags: [...settableFlags].flatMap(([name, { value }]) =>
    value === undefined ? [] : `${name}=${typeof value === 'string' ? examples[value] : value[0]}`,
  ),
});

describe.each(started(...ladder))('etcd %s', (version) => {
  /** Parses the arguments, and starts no server. */
  async function run(...args: readonly string[]) {
    const { status, stdout, stderr } = spawnSync(await resolveEtcd(version), [...args, '--version'], {
      encoding: 'utf8',
    });
    return { status, output: stdout + stderr };
  }

  test('serves with all flags that fit it, and takes a larger request', async () => {
    const address = ownAddress(1);
    const tuning = { quotaMiB: 64, compactionHours: 24, flags: all, leaseCheckpoints: true };
    const server = await startEtcd(version, address, undefined, tuningArguments(version, tuning));
    onTestFinished(server.stop);
    const bytes = describeUnfitFlags(version, ['max-request-bytes=3000000']).length === 0 ? 2_500_000 : 1;
    await expect(
      eventually('a write', () => write(address, version, 'a', 'x'.repeat(bytes)).then(() => true)),
    ).resolves.toBe(true);
  });

  test('has none of the flags that do not fit it', async () => {
    for (const flag of all.filter(
      (one) => describeUnfitFlags(version, [one]).length > 0 && !one.startsWith('auto-compaction'),
    ))
      for (const prefix of ['--', '--experimental-']) {
        const { output } = await run(prefix + flag);
        expect([classifyExit(output), findExitReason(output)]).toEqual([
          'flag',
          expect.stringContaining('not defined'),
        ]);
      }
  });

  test('has only flags and feature gates that etcdFlags knows', async () => {
    const help = (await run('--help')).output;
    const names = [...help.matchAll(/^\s*(?:--([a-z][\w-]+)|(\w+)=true\|false)/gm)].map(
      ([, flag, gate]) => flag ?? gate,
    );
    expect(names.length).toBeGreaterThan(20);
    const isUnknown = (name = '') => {
      try {
        return parseEtcdFlags([name]).length === 0;
      } catch (error) {
        return name !== 'feature-gates' && (error as Error).message.includes('no such flag');
      }
    };
    expect(names.filter(isUnknown)).toEqual([]);
  });

  test('names a value that it refuses', async () => {
    const { output } = await run('--max-wals=many');
    expect([classifyExit(output), findExitReason(output)]).toEqual([
      'flag',
      expect.stringContaining('"many" for flag'),
    ]);
  });
});

test.each([
  ['3.4.45', false],
  ['3.5.1', false],
  ['3.5.2', true],
  ['3.6.0', true],
  [latestPatch('3.7'), true],
])('etcd %s can have lease checkpoints: %s', (version, can) => {
  expect(hasCheckpoints(flagArguments(version, [], true))).toBe(can);
});

test('compaction in the flags replaces the hours, unless the release lacks it', () => {
  const tuning = { quotaMiB: 1, compactionHours: 24, flags: flagsOf({ compactionMinutes: 5 }) };
  expect(tuningArguments(latestPatch('3.5'), tuning).slice(1)).toEqual([
    '--auto-compaction-mode=periodic',
    '--auto-compaction-retention=5m',
  ]);
  expect(tuningArguments('3.2.32', tuning).slice(1)).toEqual(['--auto-compaction-retention=24']);
});

test('a flag in the record that is not in the table never reaches etcd', () => {
  expect(flagArguments(latestPatch('3.5'), ['force-new-cluster=true', 'max-txn-ops=500'])).toEqual([
    '--max-txn-ops=500',
  ]);
});
