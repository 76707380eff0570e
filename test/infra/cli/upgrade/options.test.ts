/** Options of `etcd-appliance upgrade`, which are checked before any request. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { executionName } from '../../../../infra/cli/executions/names.ts';
import { arnOf } from '../../../../infra/cli/executions/start.ts';
import { requestOf } from '../../../../infra/cli/operations/request.ts';

const parse = (args: readonly string[]) => requestOf('upgrade', args);

test.each([
  [['--to', '3.6.17'], { to: '3.6.17' }],
  [['--to', '3.6.17', '--dry-run'], { to: '3.6.17', dryRun: true }],
  [
    ['--to=3.6.17', '--strategy=replace', '--pause-between-members=30', '--pause-between-hops', '--v2-keys=delete'],
    { to: '3.6.17', strategy: 'replace', pauseBetweenMembersSeconds: 30, pauseBetweenHops: true, v2Keys: 'delete' },
  ],
  [['--resume'], { action: 'resume' }],
  [['--roll-back'], { action: 'rollBack' }],
  [['--abandon'], { action: 'abandon' }],
] as const)('%j starts RollingUpgrade with only the given fields', (args, request) => {
  expect(parse(args)?.input).toEqual(request);
});

test('the options select a stack on AWS, and JSON', () => {
  expect(parse(['--to', '3.6.17', '--stack', 'etcd-night', '--region', 'eu-west-1', '--json'])).toMatchObject({
    of: { stack: 'etcd-night', profile: null, region: 'eu-west-1' },
    input: { to: '3.6.17' },
    json: true,
  });
});

const machine = 'arn:aws:states:eu-west-1:123456789012:stateMachine:etcd-night-RollingUpgrade';
const execution = 'arn:aws:states:eu-west-1:123456789012:execution:etcd-night-RollingUpgrade:tonight';

test.each([['tonight'], [execution]])('%s is watched', (watch) => {
  expect(parse(['--watch', watch])?.watch).toBe(watch);
  expect(arnOf(watch, machine)).toBe(execution);
});

test('an execution of another state machine is not watched', () => {
  const other = execution.replace('RollingUpgrade', 'UpgradeHop');
  expect(() => arnOf(other, machine)).toThrow(expect.objectContaining({ name: 'InvalidInput' }));
});

test.each([
  [[], /^--to is missing; set it to the target release/],
  [['3.6.17'], /3\.6\.17.*lists the options/],
  [['--too', '3.6.17'], /--too.*lists the options/],
  [['--to', '3'], /^--to is "3"; allowed: X\.Y\.Z/],
  [['--to', '4.0.0'], /^--to is "4\.0\.0"; allowed: X\.Y\.Z of a minor from 2\.0 to 3\.7/],
  [['--to', '3.6.17', '--resume'], /^--to must be omitted with the action "resume"/],
  [['--resume', '--abandon'], /^--resume and --abandon exclude each other/],
  [['--to', '3.6.17', '--strategy', 'quick'], /^--strategy is "quick"; allowed: "inPlace" or "replace"/],
  [
    ['--to', '3.6.17', '--pause-between-members', ''],
    /^--pause-between-members is .*; allowed: a whole number from 0 to/,
  ],
  [['--to', '3.6.17', '--pause-between-members', '-1'], /--pause-between-members/],
  [['--to', '3.6.17', '--pause-between-members', '1.5'], /^--pause-between-members is .*; allowed: a whole number/],
  [['--to', '3.6.17', '--v2-keys', 'drop'], /^--v2-keys is "drop"; allowed: "keep" or "delete"/],
  [['--watch', ''], /^--watch is ''; allowed: the name/],
  [['--watch', 'arn:aws:states:x'], /^--watch is 'arn:aws:states:x'; allowed/],
  [['--watch', 'tonight', '--to', '3.6.17'], /^--watch only shows an execution: omit --to/],
  [['--watch', 'tonight', '--abandon'], /omit --abandon/],
  [['--to', '3.6.17', '--region', 'eu-west-1'], /^--region requires --stack/],
] as const)('%j is refused', (args, why) => {
  expect(() => parse([...args])).toThrow(
    expect.objectContaining({ name: 'InvalidInput', message: expect.stringMatching(why) }),
  );
});

test.each([
  [{ to: '3.6.17' }, 'to-3_6_17-20261124-101112-7f3a'],
  [{ to: '3.6.17', dryRun: true }, 'dry-run-to-3_6_17-20261124-101112-7f3a'],
  [{ action: 'rollBack' }, 'roll-back-20261124-101112-7f3a'],
  [{ to: '2026-11-24T10:00:00.000Z' }, 'to-2026-11-24T100000_000Z-20261124-101112-7f3a'],
  [{ action: 'resume' }, 'resume-20261124-101112-7f3a'],
])('%j names its execution %s', (request, name) => {
  expect(executionName(request, new Date('2026-11-24T10:11:12.345Z'), '7f3a')).toBe(name);
});

test('the command prints its usage, and exits with 2 and one line for an invalid option', () => {
  const run = (...args: string[]) =>
    spawnSync(process.execPath, ['infra/cli/main.ts', 'upgrade', ...args], {
      cwd: join(import.meta.dirname, '../../../..'),
      encoding: 'utf8',
    });
  const help = run('--help');
  expect([help.status, help.stdout]).toEqual([0, expect.stringContaining('--to X.Y.Z')]);
  const { status, stdout, stderr } = run('--to', 'three');
  expect([status, stdout, stderr.trim().split('\n')]).toEqual([2, '', [expect.stringMatching(/^.*--to .*allowed/)]]);
});
