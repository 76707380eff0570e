/** Halts, after which the operator follows the advice. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'expect';
import { latestPatch } from '#model/versions/minors.ts';
import { statusText } from '../../../../infra/cli/status/print/plainText.ts';
import { haltWithUnbalancedZones } from '../../../cluster/autoScaling/unbalancedHalt.ts';
import { listAdvisedStarts } from '../../../cluster/support/advisedStarts.ts';
import { fireAt, metricAlarm, setAlarm } from '../../../cluster/support/alarmGate.ts';
import { readStatusHere, runAws } from '../../../cluster/support/console.ts';
import { starterOf, stop } from '../../../cluster/support/executions.ts';
import { electLeader, leaderFirst } from '../../../cluster/support/group.ts';
import { beforeState, brokenTask } from '../../../cluster/support/lambdas.ts';
import { followAdvice } from './advice.ts';
import { watchHaltedHop } from './autoScaling.ts';
import type { Story } from './scenario.ts';
import { doom, hostsOf, type Scene } from './scene.ts';
import { converged, execute } from './waits.ts';

const upgrade = (scene: Scene, input: object) => execute(scene, 'RollingUpgrade', input);

async function listRunning({ cluster }: Scene, version: string): Promise<readonly string[]> {
  return (await cluster.members())
    .filter(({ status }) => status?.etcd.version === version)
    .map((one) => one.instanceId);
}

async function expectAdviceLeadsTo(scene: Scene, version: string): Promise<void> {
  await setAlarm(scene.cluster, 'OK');
  expect(await followAdvice(scene)).toBe(true);
  expect((await converged(scene)).map(({ etcd }) => etcd.version)).toEqual([version, version, version]);
}

async function haltAfterTwoMembers(scene: Scene, to: string): Promise<void> {
  void fireAt(scene.cluster, 'after 2 of 3');
  const cause = (await upgrade(scene, { to })) ?? '';
  expect(listAdvisedStarts(cause)[0]?.input).toEqual({ action: 'rollBack' });
}

/** The loss of the last old member ends the rollback that the cause has advised. */
export const lastOldMemberIsStopped =
  (old: string, to: string, way: 'RollingUpgrade' | 'RecoverCluster'): Story =>
  async ({ scene, client }) => {
    await sleep(10_000);
    // A restore has to keep the writes from before the upgrade, and loses the later ones.
    if (way === 'RecoverCluster') client.stop();
    await sleep(2_000);
    await haltAfterTwoMembers(scene, to);
    const [last] = await listRunning(scene, old);
    doom(
      scene,
      hostsOf(scene).filter(({ instanceId }) => instanceId === last),
    );
    scene.struckAtMs = Date.now();
    await runAws(scene.cluster, `ec2 stop-instances --instance-ids ${last}`);
    await sleep(30_000);
    await converged(scene);

    expect(statusText(await readStatusHere(scene.cluster), [])).toMatch(new RegExp(`^Alarms .*${metricAlarm}`, 'm'));
    for (const action of ['rollBack', 'resume']) {
      const refusal = (await upgrade(scene, { action })) ?? '';
      expect(listAdvisedStarts(refusal)[0]).toMatchObject({ machine: way, input: { to: expect.any(String) } });
      expect(refusal).not.toContain('ignoreAlarms');
    }
    await expectAdviceLeadsTo(scene, old);
  };

/** A member with 3.0 leads. The rollback halts at each of its steps, and keeps the member with 2.3. */
export const rollbackFromThreeZeroHalts: Story = async ({ scene }) => {
  await haltAfterTwoMembers(scene, '3.0.17');
  await electLeader(scene.cluster, ({ etcd }) => etcd.version === '3.0.17');
  const [kept] = await listRunning(scene, '2.3.7');
  for (const state of [
    'Begin the upgrade',
    'Wait until a new member has joined',
    'Terminate the old instance',
    'Wait until the member has left',
  ]) {
    void beforeState(scene.cluster.localAws, state, () => brokenTask);
    const cause = (await upgrade(scene, { action: 'rollBack' })) ?? '';
    expect(cause).toContain('Broken');
    expect(listAdvisedStarts(cause)[0]?.input).toEqual({ action: 'rollBack' });
  }
  await expectAdviceLeadsTo(scene, '2.3.7');
  expect(await listRunning(scene, '2.3.7')).toContain(kept);
};

/** @param position of the member that cannot start with 3.0, such as `2 of 3` */
export const threeZeroCrashes =
  (position: string, result: string): Story =>
  async ({ scene }) => {
    void beforeState(scene.cluster.localAws, `Upgrade member ${position}`, ({ input }) => {
      scene.weather.failingStarts.add((input as { member: string }).member);
    });
    expect(await upgrade(scene, { to: '3.0.17' })).toContain('MemberNotUpgraded');
    if (result === '3.0.17') {
      expect(await upgrade(scene, { action: 'rollBack' })).toContain('UpgradeNotPossible');
      scene.weather.failingStarts.clear();
    }
    await expectAdviceLeadsTo(scene, result);
  };

/** The refusal of the old release names a rotation, which waits for each successor. */
export const mixedClusterIsAbandoned: Story = async ({ scene }) => {
  await haltAfterTwoMembers(scene, '3.0.17');
  expect(await upgrade(scene, { action: 'abandon' })).toBeNull();
  expect(await upgrade(scene, { to: '2.3.7' })).toContain('RotateInstances');
  const instances = await listRunning(scene, '3.0.17');
  expect(await execute(scene, 'RotateInstances', { reason: 'back', instances })).toBeNull();
  await converged(scene);
  expect(await listRunning(scene, '2.3.7')).toHaveLength(3);
};

/** A rebalancing would terminate the last old member while the operator sleeps. */
export const zonesAreUnbalanced: Story = async ({ scene }) => {
  const [leader] = leaderFirst(await scene.cluster.members());
  scene.cluster.localAws.services.autoscaling.changeHabits({
    breakTie: (zones) => zones.find((zone) => zone === leader.status?.zone) ?? zones[0],
    drawRebalanceDelayMs: () => 5_000,
  });
  await haltWithUnbalancedZones(scene.cluster, latestPatch('3.5'), 'an alarm');
  await watchHaltedHop(scene);
  await expectAdviceLeadsTo(scene, '3.5.31');
};

export const rotationIsStopped: Story = async ({ scene }) => {
  const { cluster } = scene;
  const old = hostsOf(scene).map(({ instanceId }) => instanceId);
  const execution = await starterOf('RotateInstances')(cluster, { reason: 'advice' });
  await beforeState(cluster.localAws, 'Terminate the old instance', () => stop(cluster, execution));
  await cluster.ended(execution);
  expect(await followAdvice(scene)).toBe(true);
  expect((await converged(scene)).filter(({ instanceId }) => old.includes(instanceId))).toEqual([]);
};
