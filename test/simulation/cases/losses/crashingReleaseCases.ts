/** An upgrade must not take a crash of its release for a loss. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { findWaysOut } from '../../../../infra/cli/status/problems/haltedOperation.ts';
import { lossStates } from '../../../../workflows/states/stateNames.ts';
import { expectAtRest, readVersions } from '../../../cluster/maintenance/maintainedCluster.ts';
import { listAdvisedStarts } from '../../../cluster/support/advisedStarts.ts';
import { succeeds, type TestCluster, within } from '../../../cluster/support/cluster.ts';
import { readStatusHere } from '../../../cluster/support/console.ts';
import { starterOf, startUpgrade, stop, upgrade } from '../../../cluster/support/executions.ts';
import { settled } from '../../../cluster/support/group.ts';
import { crash } from '../../../cluster/support/instanceFaults.ts';
import { beforeState } from '../../../cluster/support/lambdas.ts';
import { foundLongAgo, maintain } from '../../../cluster/support/maintenance.ts';
import { lostAt, startTraffic } from '../../../cluster/support/traffic.ts';
import { findRunning } from '../../../cluster/support/upgrade.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';
import { createGated, minuteMs, old, to } from './support.ts';

let simulation: Simulation;

// biome-ignore lint/suspicious/noExportsInTest: inSimulation.ts calls it, and no test imports this file
export function useSimulation(given: Simulation): void {
  simulation = given;
}

test.each([
  ['inPlace', 'Wait until the cluster is healthy (after 1 of 3)', 'MemberNotHealthy'],
  ['inPlace', 'Check the alarms (after 1 of 3)', 'MemberNotHealthy'],
  ['replace', 'Wait until the new member is healthy', 'MemberCrashLooping'],
  ['replace', 'Check the alarms (after each instance)', 'MemberNotHealthy'],
])('a release that crashes halts the strategy %s without a wait, at "%s"', async (strategy, state, fault) => {
  const cluster = await createGated();
  let crashedAtMs = 0;
  void beforeState(cluster.localAws, state, async () => {
    const instanceId = await findRunning(cluster, to);
    simulation.weather.failingStarts.add(instanceId);
    crashedAtMs = Date.now();
    await crash(cluster.localAws, instanceId);
  });
  const { error, path } = await upgrade(cluster, { to, strategy, bakeTimeSeconds: 900 });
  // The wait for health gives a member about two minutes.
  expect(Date.now() - crashedAtMs).toBeLessThan(3 * minuteMs);
  expect([error, path.includes(lossStates.check)]).toEqual([fault, false]);
  expect((await readVersions(cluster)).filter((release) => release === old).length).toBeGreaterThanOrEqual(2);
});

/** The members that run the release exit, and cannot start with it again. */
async function crashRelease(cluster: TestCluster, release: string): Promise<void> {
  for (const { instanceId, status } of await cluster.members()) {
    if (status?.etcd.version !== release) continue;
    simulation.weather.failingStarts.add(`${instanceId} with ${release}`);
    await crash(cluster.localAws, instanceId);
  }
}

test.each([
  'Check the alarms (after 1 of 3)',
  'Check the alarms (after 3 of 3)',
  'Wait until the cluster is healthy (after 1 of 3)',
])('a window takes back a patch that crashes at "%s", and the next one does not repeat it', async (state) => {
  const cluster = await createGated({ bakeTimeSeconds: 300 });
  await foundLongAgo(cluster, to);
  const ended = maintain(cluster, { scheduled: true });
  await beforeState(cluster.localAws, state, () => crashRelease(cluster, to));
  const crashedAtMs = Date.now();
  expect((await ended).cause).toContain('has rolled back the patch');
  expect(Date.now() - crashedAtMs).toBeLessThan(4 * minuteMs);
  simulation.weather.failingStarts.clear();
  await succeeds(maintain(cluster, { scheduled: true }));
  await settled(cluster, 3, minuteMs);
  expect(await readVersions(cluster)).toEqual([old, old, old]);
  await expectAtRest(cluster);
});

test.each([3, 5])('the first advice cures two of %i members on which a new minor crashes', async (members) => {
  const cluster = await createGated({ bakeTimeSeconds: 60 }, { members, etcd: to });
  const next = latestPatch('3.6');
  void beforeState(cluster.localAws, `Check the alarms (after 2 of ${members})`, () => crashRelease(cluster, next));
  const [first, ...others] = listAdvisedStarts((await upgrade(cluster, { to: next })).cause ?? '');
  for (const { machine, input } of others)
    await succeeds(cluster.ended(await starterOf(machine)(cluster, { ...input, dryRun: true })));
  await succeeds(upgrade(cluster, first?.input ?? {}));
  await settled(cluster, members, minuteMs);
  expect(await readVersions(cluster)).toEqual(Array(members).fill(to));
  simulation.weather.failingStarts.clear();
});

test.each([
  ['minor', to, latestPatch('3.6'), 2],
  ['minor', to, latestPatch('3.6'), 1],
  ['patch', old, to, 2],
])(
  'the status offers the rollback first while the upgrade runs: a %s from %s to %s crashes on %i of 3',
  async (_, from, next, count) => {
    const cluster = await createGated({}, { etcd: from });
    const traffic = startTraffic({ cluster, etcd: from, everyMs: 1_000 });
    // No task watches the members during a pause.
    const execution = await startUpgrade(cluster, { to: next, pauseBetweenMembersSeconds: 300 });
    await beforeState(cluster.localAws, `Wait until the cluster is healthy (after ${count} of 3)`, () => {});
    await sleep(20_000);
    await crashRelease(cluster, next);
    const facts = await within(2 * minuteMs, 'crash loops', async () => {
      const read = await readStatusHere(cluster);
      return read.group.instances.filter(({ agent }) => agent?.phase === 'crashLooping').length === count && read;
    });
    const [first] = findWaysOut(facts);
    expect([facts.holderEnded, first?.input]).toEqual([false, { action: 'rollBack' }]);
    expect(first?.remark).toContain(`stop the execution ${execution}`);

    await stop(cluster, execution);
    await succeeds(upgrade(cluster, first?.input));
    const members = await settled(cluster, 3, minuteMs);
    expect(await readVersions(cluster)).toEqual([from, from, from]);
    const written = await traffic.stop();
    for (const { address } of members) expect(await lostAt(address, from, written)).toEqual([]);
    simulation.weather.failingStarts.clear();
  },
);
