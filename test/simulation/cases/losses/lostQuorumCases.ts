/** An operation loses the quorum, and must not block the recovery. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { findWaysOut } from '../../../../infra/cli/status/problems/haltedOperation.ts';
import { createCluster } from '../../../cluster/maintenance/maintainedCluster.ts';
import { listAdvisedStarts } from '../../../cluster/support/advisedStarts.ts';
import { createAlarms, gated } from '../../../cluster/support/alarmGate.ts';
import { succeeds, type TestCluster, type TestClusterOptions } from '../../../cluster/support/cluster.ts';
import { readStatusHere } from '../../../cluster/support/console.ts';
import { starterOf, startUpgrade, stop } from '../../../cluster/support/executions.ts';
import { groupOf, settled } from '../../../cluster/support/group.ts';
import { pause } from '../../../cluster/support/instanceFaults.ts';
import { beforeState } from '../../../cluster/support/lambdas.ts';
import { spread } from '../../../cluster/support/regionMembers.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';
import { until } from '../schedules/waits.ts';
import { freeze, leaveRestartedSurvivor, lose, losses, minuteMs, ofLostQuorum, to } from './support.ts';

let simulation: Simulation;
// biome-ignore lint/suspicious/noExportsInTest: inSimulation.ts calls it, and no test imports this file
export function useSimulation(given: Simulation): void {
  simulation = given;
}

const withAlarms: Partial<TestClusterOptions> = { settings: gated, opened: createAlarms };
const twoRegions: Partial<TestClusterOptions> = { members: [3, 0], roundTripMs: 25 };

test.each<[string, keyof typeof losses, string, object, Partial<TestClusterOptions>]>([
  ['RollingUpgrade', 'terminated instance', 'Choose the next member (after 1 of 3)', { to }, {}],
  ['RollingUpgrade', 'terminated instance', 'Upgrade member 2 of 3', { to }, {}],
  ['RollingUpgrade', 'dead host', 'Upgrade member 2 of 3', { to }, {}],
  [
    'RollingUpgrade',
    'dead host',
    'Wait until the cluster is healthy (after 1 of 3)',
    { to: '3.3.27' },
    { etcd: '3.2.32' },
  ],
  ['RollingUpgrade', 'dead host', 'Choose the next instance', { to, strategy: 'replace' }, {}],
  ['RollingUpgrade', 'dead host', 'Check the alarms (after 1 of 3)', { to, bakeTimeSeconds: 900 }, withAlarms],
  ['RotateInstances', 'terminated instance', 'Wait until a new member has joined', { reason: 'test' }, {}],
  ['RotateInstances', 'dead host', 'Choose the next instance', { reason: 'test', pauseBetweenMembersSeconds: 900 }, {}],
  ['MultiregionMigration', 'terminated instance', 'Choose the next move', spread(2, 1), twoRegions],
])('%s halts without a quorum (%s at "%s"), and the recovery works', async (machine, loss, state, request, options) => {
  const cluster = await createCluster({ memberHealthyTimeoutSeconds: 900, events: false }, options);
  const { instances } = await groupOf(cluster);
  const execution = await starterOf(machine)(cluster, request);
  let lost: readonly string[] = [];
  await beforeState(cluster.localAws, state, ({ input }) => {
    // The agent for which the state waits survives, so that its heartbeats continue.
    const { member, observer = member } = input as { member?: string; observer?: string };
    lost = instances.filter((id) => id !== observer).slice(0, 2);
    return Promise.all(lost.map((id) => losses[loss](cluster, id)));
  });
  const sinceMs = Date.now();
  const { cause } = await cluster.ended(execution);
  expect(Date.now() - sinceMs).toBeLessThan(2 * minuteMs);
  expect(cause).toMatch(ofLostQuorum);

  if (loss === 'dead host') await Promise.all(lost.map((id) => lose(cluster, id)));
  await sleep(minuteMs);
  // Two silent hosts were a quorum, and may have taken writes until they were terminated.
  const input = loss === 'dead host' ? { confirm: 'etcd' } : {};
  await succeeds(cluster.ended(await starterOf('RecoverCluster')(cluster, input)));
  await until(async () => ((await groupOf(cluster)).suspended.length === 0 ? null : 'a process is suspended'));
});

/** A dead host that Systems Manager still lists. Its commands stay pending, so each takes its whole timeout. */
async function freezeUnnoticed({ localAws }: TestCluster, instanceId: string): Promise<void> {
  await localAws.links.set({ from: instanceId, to: 'ssm', cut: true });
  await pause(localAws, instanceId);
}

test.each([
  ['RollingUpgrade', 'Upgrade member 2 of 3', 'are rejected', { to }],
  ['RollingUpgrade', 'Upgrade member 2 of 3', 'stay pending', { to }],
  ['RotateInstances', 'Wait until a new member has joined', 'are rejected', { reason: 'test' }],
])('%s halts without a quorum if the host of "%s" dies, and its commands %s', async (machine, state, fate, request) => {
  const cluster = await createCluster({ memberHealthyTimeoutSeconds: 900, events: false });
  const { instances } = await groupOf(cluster);
  const execution = await starterOf(machine)(cluster, request);
  let survivor: string | undefined;
  await beforeState(cluster.localAws, state, ({ input }) => {
    const { member, observer = member } = input as { member?: string; observer?: string };
    survivor = instances.find((id) => id !== observer);
  });
  // The agent has the command by then, so the state first waits for its heartbeat.
  await sleep(1_000);
  const kill = fate === 'stay pending' ? freezeUnnoticed : freeze;
  await Promise.all(instances.filter((id) => id !== survivor).map((id) => kill(cluster, id)));
  const sinceMs = Date.now();
  const { cause } = await cluster.ended(execution);
  expect(Date.now() - sinceMs).toBeLessThan(2 * minuteMs);
  expect(cause).toMatch(ofLostQuorum);
});

test.each<[string, string, object, Partial<TestClusterOptions>]>([
  ['RollingUpgrade', 'Upgrade member 2 of 3', { to }, {}],
  ['RollingUpgrade', 'Wait until the cluster is healthy (after 1 of 3)', { to: '3.3.27' }, { etcd: '3.2.32' }],
  ['RollingUpgrade', 'Check the alarms (after 1 of 3)', { to, bakeTimeSeconds: 900 }, withAlarms],
  ['RotateInstances', 'Wait until a new member has joined', { reason: 'test' }, {}],
  ['MultiregionMigration', 'Choose the next move', spread(2, 1), twoRegions],
])('%s halts at "%s" if the only survivor has restarted', async (machine, state, request, options) => {
  const cluster = await createCluster({ memberHealthyTimeoutSeconds: 900, events: false }, options);
  const members = await settled(cluster, 3);
  const execution = await starterOf(machine)(cluster, request);
  let lost: readonly string[] = [];
  await beforeState(cluster.localAws, state, async ({ input }) => {
    const { member, observer = member } = input as { member?: string; observer?: string };
    lost = await leaveRestartedSurvivor(cluster, members, { survivorId: observer });
  });
  const sinceMs = Date.now();
  const { cause } = await cluster.ended(execution);
  expect(Date.now() - sinceMs).toBeLessThan(2 * minuteMs);
  expect(cause).toMatch(ofLostQuorum);
  expect(listAdvisedStarts(cause ?? '')[0]?.machine).toBe('RecoverCluster');

  await Promise.all(lost.map((id) => lose(cluster, id)));
  await sleep(minuteMs);
  // The silent members were a quorum, and may have taken writes until they were terminated.
  await succeeds(cluster.ended(await starterOf('RecoverCluster')(cluster, { confirm: 'etcd' })));
});

test('an upgrade continues if a host dies while another member loads its database for minutes', async () => {
  const cluster = await createCluster({ memberHealthyTimeoutSeconds: 900, events: false });
  const { instances } = await groupOf(cluster);
  const execution = await startUpgrade(cluster, { to });
  await beforeState(cluster.localAws, 'Upgrade member 2 of 3', () => {
    simulation.weather.databaseMiB = 5_000;
  });
  const findLoading = () => simulation.clusters.at(-1)?.world.etcd.nodes.find(({ isLoading }) => isLoading);
  await until(async () => (findLoading() ? null : 'no member loads its database'));
  simulation.weather.databaseMiB = 0;
  await freeze(cluster, instances.find((id) => id !== findLoading()?.instanceId) ?? '');
  await succeeds(cluster.ended(execution));
});

test('the status and the refusal of a recovery name the upgrade that has yet to notice the lost quorum', async () => {
  const cluster = await createCluster({ events: false });
  const recover = async () => cluster.ended(await starterOf('RecoverCluster')(cluster, {}));
  const execution = await startUpgrade(cluster, { to, pauseBetweenMembersSeconds: 900 });
  await beforeState(cluster.localAws, 'Wait until the cluster is healthy (after 1 of 3)', () => {});
  await sleep(20_000);
  for (const id of (await groupOf(cluster)).instances.slice(1)) await lose(cluster, id);
  await sleep(minuteMs);
  const advice = `stop the execution ${execution}`;
  expect(findWaysOut(await readStatusHere(cluster))[0]).toMatchObject({
    kind: 'recover',
    remark: expect.stringContaining(advice),
  });
  expect((await recover()).cause).toContain(advice);
  await stop(cluster, execution);
  await succeeds(recover());
});
