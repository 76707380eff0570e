/** Recoveries and region changes around a dark region. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { runAws } from '../../cluster/support/console.ts';
import { regionalServices } from '../../cluster/support/darkRegion.ts';
import { stop } from '../../cluster/support/executions.ts';
import { publishImage } from '../../cluster/support/maintenance.ts';
import { itemOf } from '../../cluster/support/record.ts';
import { cutLink, gatheredAtHome, spread, startRegionChange } from '../../cluster/support/regionMembers.ts';
import {
  expectChoice,
  expectHarmlessReturn,
  farRegion,
  followAdviceToFullStrength,
  giveUpDarkRegion,
  goDark,
  readProblems,
} from './darkRegion.ts';
import type { Story } from './scenario.ts';
import { hostsOf } from './scene.ts';
import { loseQuorum, occasion } from './storySteps.ts';
import { converged, execute, until } from './waits.ts';

const confirmed = { confirm: 'etcd' };
const givingUp = { ...gatheredAtHome(3), giveUp: true };

/** 2 + 1 loses its second region, and then instances at home. */
export const quorumIsLostInTheDark =
  (lostAtHome: number): Story =>
  async (stage) => {
    const { scene, client } = stage;
    const bringBack = await goDark(occasion(stage, 'regionStaysDark', 0));
    await sleep(60_000);
    if (lostAtHome === 2) client.mayLose(5_000);
    await loseQuorum(scene, hostsOf(scene).slice(0, lostAtHome));
    expectChoice(await execute(scene, 'RecoverCluster', confirmed));
    await followAdviceToFullStrength(scene);
    await expectHarmlessReturn(scene, bringBack);
  };

/** Its member cannot leave, and its successor cannot join, while the silent voter counts. */
export const homeInstanceIsTerminated: Story = async (stage) => {
  const { scene } = stage;
  await goDark(occasion(stage, 'regionStaysDark', 0));
  await sleep(30_000);
  const options = `--instance-id ${hostsOf(scene)[0]?.instanceId} --no-should-decrement-desired-capacity`;
  await runAws(scene.cluster, `autoscaling terminate-instance-in-auto-scaling-group ${options}`);
  await followAdviceToFullStrength(scene);
};

/** The three members in the second region of 2 + 3 keep taking writes. */
export const homeIsOnlyCutOff: Story = async (stage) => {
  const { scene } = stage;
  const recovery = { ...confirmed, giveUpRegion: farRegion };
  assert.match(`${await execute(scene, 'RecoverCluster', recovery)}`, /answers, and its members/);
  const bringBack = await goDark(occasion(stage, 'homeIsCutOff', 0));
  await sleep(60_000);
  assert.match(`${await execute(scene, 'RecoverCluster', recovery)}`, /could be a quorum.*status with --region.*clone/);
  assert.doesNotMatch(await readProblems(scene), /RecoverCluster|giveUp/);
  assert.match(`${await execute(scene, 'MultiregionMigration', givingUp)}`, /are no quorum/);
  assert.equal((await itemOf(scene.cluster, 'given-up')) ?? null, null);
  await bringBack();
  scene.darkRegion = undefined;
  await converged(scene);
};

/** The change is stopped after its mark, and resumed. The region is added again after its return. */
export const regionIsAddedAgain: Story = async (stage) => {
  const { scene } = stage;
  const { cluster } = scene;
  const change = (input: object) => execute(scene, 'MultiregionMigration', input);
  const bringBack = await goDark(occasion(stage, 'regionStaysDark', 0));
  expectChoice(await change(gatheredAtHome(3)));
  const execution = await startRegionChange(cluster, givingUp);
  await until(async () => ((await itemOf(cluster, 'given-up')) ? null : 'the region is not given up'));
  await stop(cluster, execution);
  assert.match(`${await change({ action: 'rollBack' })}`, /has no rollback/);
  assert.doesNotMatch(await readProblems(scene), /rollBack/);
  await followAdviceToFullStrength(scene);
  await expectHarmlessReturn(scene, bringBack);

  const [, command = ''] = /aws (autoscaling .* 0)/.exec(`${await change(spread(2, 1))}`) ?? [];
  await runAws(cluster, command);
  scene.darkRegion = undefined;
  await converged(scene);
  await sleep(60_000);
};

/** The member there is healthy, as one is that an agent of an earlier release has added again. */
export const answeringRegionIsGivenUp: Story = async ({ scene }) => {
  assert.equal(await execute(scene, 'MultiregionMigration', givingUp), null);
  await converged(scene);
};

/** Its member stays healthy, and its agent cannot read that the region was given up. */
export const onlyEtcdAnswers: Story = async (stage) => {
  await goDark(occasion(stage, 'regionStaysDark', 0));
  await cutLink(stage.scene.cluster, false);
  await followAdviceToFullStrength(stage.scene);
};

export const onlyAutoScalingAnswers: Story = async (stage) => {
  const silent = regionalServices.filter((service) => service !== 'autoscaling');
  await goDark(occasion(stage, 'regionStaysDark', 0), silent);
  await followAdviceToFullStrength(stage.scene);
};

export const windowFollowsDarkness: Story = async (stage) => {
  await giveUpDarkRegion(occasion(stage, 'regionStaysDark', 0), false);
  publishImage(stage.scene.cluster.localAws);
};
