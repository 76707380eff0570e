/** An execution keeps its definition after a deployment, and calls the new functions. */

import { ListExecutionsCommand } from '@aws-sdk/client-sfn';
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { deployCluster } from '../../../infra/local/start/deploy.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { createAlarms, fireAt, gated } from '../support/alarmGate.ts';
import { createdCluster, eventually, prepareTestCluster, succeeds, type TestCluster } from '../support/cluster.ts';
import { keepEndpoints, startCli } from '../support/commands.ts';
import { entered, redrive, startUpgrade, stop, upgrade } from '../support/executions.ts';
import { replace } from '../support/group.ts';
import { beforeState, brokenTask } from '../support/lambdas.ts';
import {
  assemblyOf,
  lastOfFormatFive,
  lastOfFormatFour,
  lastOfFormatThree,
  lastWithStoredAdvice,
} from '../support/olderSources.ts';
import { expectUpgraded, findRunning, threeHealthy } from '../support/upgrade.ts';

const options = { members: 3, etcd: '3.5.31', tls: true };

async function createdBy(commit: string): Promise<TestCluster> {
  const cluster = await createdCluster({ ...options, assembly: assemblyOf(commit, { etcdVersion: options.etcd }) });
  onTestFinished(cluster.close);
  return cluster;
}

/** Returns the ARN of an upgrade that has halted at its first member. */
async function haltUpgrade(cluster: TestCluster): Promise<string> {
  void beforeState(cluster.localAws, /^Upgrade (the )?member/, () => brokenTask);
  const halted = await startUpgrade(cluster, { to: '3.5.36' });
  expect(await cluster.ended(halted)).toMatchObject({ status: 'FAILED', error: 'Broken' });
  return halted;
}

test('an upgrade that the first release with Redrive has halted is redriven after a deployment', async () => {
  const cluster = await createdBy(lastOfFormatFour);
  const halted = await haltUpgrade(cluster);
  await deployCluster(cluster.localAws, await prepareTestCluster(options));
  await redrive(cluster, halted);
  await succeeds(cluster.ended(halted));
  await expectUpgraded(cluster, '3.5.36', 3);
});

test('an upgrade whose closed lock keeps a successor waiting is resumed after a deployment', async () => {
  const cluster = await createdBy(lastOfFormatFive);
  await haltUpgrade(cluster);
  await replace(cluster, await findRunning(cluster, options.etcd));
  await deployCluster(cluster.localAws, await prepareTestCluster(options));
  await succeeds(upgrade(cluster, { action: 'resume' }));
  await expectUpgraded(cluster, '3.5.36', 3);
});

test('an upgrade that an earlier release has halted refuses every redrive, and is resumed', async () => {
  const cluster = await createdBy(lastOfFormatThree);
  const halted = await haltUpgrade(cluster);
  const stopped = await startUpgrade(cluster, { action: 'resume', pauseBetweenMembersSeconds: 15 });
  await entered(cluster, stopped, 'Pause before the next member');
  await stop(cluster, stopped);
  const stateMachineArn = cluster.outputs.RollingUpgradeArn?.replace(/RollingUpgrade$/, 'UpgradeHop');
  const hops = await cluster.states.send(new ListExecutionsCommand({ stateMachineArn, statusFilter: 'ABORTED' }));

  await deployCluster(cluster.localAws, await prepareTestCluster(options));
  const processes = async () => (await cluster.members()).map(({ status }) => status?.etcd.pid);
  const before = await processes();
  for (const [execution, error, advice] of [
    [halted, 'Broken', 'action resume'],
    [hops.executions?.[0]?.executionArn ?? '', 'Redriven', `it is a step of ${stopped}`],
    [stopped, 'Redriven', 'action resume'],
  ] as const) {
    await redrive(cluster, execution);
    expect(await cluster.ended(execution)).toMatchObject({ error, cause: expect.stringContaining(advice) });
  }
  expect(await processes()).toEqual(before);

  await succeeds(upgrade(cluster, { action: 'resume' }));
  await expectUpgraded(cluster, '3.5.36', 3);
});

test.each([
  ['2.3.8', '3.0.17', false, '--roll-back'],
  [latestPatch('3.5'), latestPatch('3.6'), true, `--to ${latestPatch('3.5')}`],
])(
  'an upgrade from %s to %s whose stored advice is no longer true goes back',
  async (etcd, to, losesLastOld, advice) => {
    const gatedOptions = { ...options, etcd, settings: gated };
    const assembly = assemblyOf(lastWithStoredAdvice, { etcdVersion: etcd, ...gated });
    const cluster = await createdCluster({ ...gatedOptions, assembly, opened: createAlarms });
    onTestFinished(cluster.close);
    void fireAt(cluster, 'after 2 of 3');
    expect(await upgrade(cluster, { to })).toMatchObject({ error: 'ApplicationAlarm' });
    if (losesLastOld) {
      const last = await findRunning(cluster, etcd);
      await cluster.localAws.services.ec2.lose(last);
      await threeHealthy(cluster, last);
    }
    await deployCluster(cluster.localAws, await prepareTestCluster(gatedOptions));

    keepEndpoints(cluster);
    const { text } = await eventually('status reaches all agents', async () => {
      const status = await startCli(cluster, 'status').ended;
      return !/instance-not-reachable|member-not-healthy/.test(status.text) && status;
    });
    expect(/ upgrade --data \S+ ([^']+)'/.exec(text)?.[1]).toBe(advice);
    expect(await startCli(cluster, 'upgrade', ...advice.split(' ')).ended).toMatchObject({ code: 0 });
    await expectUpgraded(cluster, etcd, 3);
  },
);
