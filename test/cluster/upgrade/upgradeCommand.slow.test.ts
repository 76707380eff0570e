/** `etcd-appliance upgrade` against a running cluster. */
import { StopExecutionCommand } from '@aws-sdk/client-sfn';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { arnOf } from '../../../infra/cli/executions/start.ts';
import { testInAll } from '../../inAll.ts';
import { eventually, type TestCluster } from '../support/cluster.ts';
import { keepEndpoints, startCli } from '../support/commands.ts';
import { archiveIn } from '../support/record.ts';
import { createdWith, expectUpgraded } from '../support/upgrade.ts';

const target = latestPatch('3.5');
const targetInName = target.replaceAll('.', '_');

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createdWith('3.4.15', 3);
  keepEndpoints(cluster);
  // The leader's agent creates the DNS records after the bootstrap.
  await eventually('no problems', async () => (await status()).code === 0);
});
afterAll(() => cluster?.close());

const status = () => startCli(cluster, 'status').ended;
const upgrade = (...args: string[]) => startCli(cluster, 'upgrade', ...args).ended;

test('the command prints the plan of a dry run and changes nothing', async () => {
  const { code, stdout } = await upgrade('--to', target, '--dry-run');
  expect([code, stdout]).toEqual([0, expect.stringContaining('Dry run: nothing was changed')]);
  expect(stdout).toContain(`Plan: upgrade cluster etcd from etcd 3.4.15 to ${target}\n  1. etcd 3.4.15 to ${target}`);
  const after = await status();
  expect([after.code, after.stdout]).toEqual([
    0,
    expect.stringMatching(String.raw`SUCCEEDED +\S*RollingUpgrade +dry-run-to-${targetInName}-`),
  ]);
});

test('the upgrade continues after Ctrl-C, and --watch follows it again', async () => {
  const archive = await archiveIn(cluster);
  const { child, ended, printed } = startCli(cluster, 'upgrade', '--to', target);
  await printed(/Hop 1 of 1/);
  child.kill('SIGINT');
  const { code, stdout } = await ended;
  expect([code, stdout]).toEqual([130, expect.stringContaining('Stopped watching')]);
  const [, name = ''] = new RegExp(String.raw`--watch (to-${targetInName}-\S+)`).exec(stdout) ?? [];
  const back = await upgrade('--watch', name);
  expect([back.code, back.stderr]).toEqual([0, `Cluster etcd: local, in ${cluster.folder}\n`]);
  expect(back.stdout).toMatch(/^Plan: upgrade cluster etcd/m);
  expect(back.stdout).toContain(`Hop 1 of 1: 3.4.15 to ${target}`);
  expect(back.stdout.match(new RegExp(String.raw`i-\w+: runs ${target}, \d+ ms without etcd`, 'g'))).toHaveLength(3);
  expect(back.stdout.match(/i-\w+, the leader: upgrade, 3 of 3/g)).toHaveLength(1);
  expect(back.stdout).toContain(`Upgraded: cluster etcd from etcd 3.4.15 to ${target}, in `);
  expect(back.stdout.match(new RegExp(String.raw`i-\w+ {2}3\.4\.15 {2}-> {2}${target}`, 'g'))).toHaveLength(3);
  await expectUpgraded(cluster, target, 3);
  expect(await archiveIn(cluster)).toBe(archive);
});

test('EventBridge has the changes of the lock, the versions and the membership', async () => {
  const received = cluster.localAws.services.eventBus.received;
  await eventually('the last event', async () =>
    received().some(({ detail }) => /^lock .* released/.test(`${detail.what}`)),
  );
  const types = new Set(received().map((event) => `${event.source}: ${event['detail-type']}`));
  expect([...types].sort()).toEqual(
    ['Lock', 'Membership', 'Version'].map((kind) => `etcd-appliance: etcd ${kind} Change`),
  );
  expect(received().map(({ detail }) => detail)).toContainEqual({
    cluster: 'etcd',
    id: expect.stringMatching(/^audit#/),
    who: expect.stringMatching(/^i-/),
    what: expect.stringMatching(String.raw`changed from 3\.4\.15 to ${target}$`),
    why: 'a step of an upgrade',
  });
});

test('the command explains an upgrade that etcd does not support', async () => {
  const { code, stdout } = await upgrade('--dry-run', '--to', '3.4.15');
  expect([code, stdout]).toEqual([1, expect.stringContaining('Refused: nothing was changed')]);
  expect(stdout).toMatch(/Error +UpgradeNotPossible/);
  expect(stdout).toMatch(/Cause +.*does not support a downgrade/);
  expect(stdout).toContain('runbook upgrade-not-possible');
});

test('the command fails without an upgrade to resume or an execution to watch', async () => {
  const resumed = await upgrade('--resume', '--json');
  expect(resumed.code).toBe(1);
  expect(JSON.parse(resumed.stdout)).toMatchObject({ outcome: 'refused', failure: { lockKept: false } });
  expect(await upgrade('--watch', 'missing')).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(/^--watch is missing: this execution does not exist/m),
  });
});

testInAll('the command and `etcd-appliance status` report a stopped upgrade until it is resumed', async () => {
  const { ended, output, printed } = startCli(cluster, 'upgrade', '--to', '3.5.31');
  await printed(/Hop 1 of 1/);
  const name = /RollingUpgrade (\S+)/.exec(output())?.[1] ?? '';
  const executionArn = arnOf(name, cluster.outputs.RollingUpgradeArn ?? '');
  await cluster.states.send(new StopExecutionCommand({ executionArn, cause: 'a test stops it' }));
  const { code, stdout } = await ended;
  expect([code, stdout]).toEqual([1, expect.stringMatching(/^Halted: .* holds the lock/m)]);
  expect(stdout).toMatch(/Error +ABORTED\n +Cause +A test stops it\.\n/);
  expect(stdout).toContain('runbook upgrade-halted');
  const resume = `npx etcd-appliance upgrade --data ${cluster.folder} --resume`;
  expect(stdout).toContain(resume);
  const halted = await status();
  expect(halted.code).toBe(1);
  expect(halted.stdout).toMatch(
    new RegExp(String.raw`the downgrade from ${target} to 3\.5\.31 .* in the hop ${target} to 3\.5\.31 .*--resume`),
  );
  expect(halted.stdout).toContain('docs/runbook.md#upgrade-halted');
  const resumed = await upgrade('--resume', '--json');
  expect([resumed.code, resumed.stderr]).toEqual([
    0,
    expect.stringMatching(String.raw`Hop 1 of 1: ${target} to 3\.5\.31`),
  ]);
  const report = JSON.parse(resumed.stdout) as { outcome: string; members: { after: string }[] };
  expect(report.outcome).toBe('upgraded');
  expect(report.members.map(({ after }) => after)).toEqual(['3.5.31', '3.5.31', '3.5.31']);
  await expectUpgraded(cluster, '3.5.31', 3);
});
