/** Recoveries and region changes around a dark region. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { runAws } from '../../../cluster/support/console.ts';
import { regionalServices } from '../../../cluster/support/darkRegion.ts';
import { rotate, stop } from '../../../cluster/support/executions.ts';
import { publishImage } from '../../../cluster/support/maintenance.ts';
import { itemOf } from '../../../cluster/support/record.ts';
import { cutLink, gatheredAtHome, spread, startRegionChange } from '../../../cluster/support/regionMembers.ts';
import { takeRegionAway } from '../../../cluster/support/regionOutages.ts';
import {
  AdviceFailed,
  expectChoice,
  expectHarmlessReturn,
  farRegion,
  followAdviceToFullStrength,
  giveUpDarkRegion,
  goDark,
  readProblems,
} from './darkRegion.ts';
import type { Story } from './scenario.ts';
import { hostsOf, type Scene, serves } from './scene.ts';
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

/** The members and the voters of 2 + 1 in each phase of a replacement. */
const replacementPhases = [
  [3, 3],
  [4, 3],
  [4, 4],
  [4, 4],
] as const;

async function awaitMembers(scene: Scene, [members, voters]: readonly [number, number]): Promise<void> {
  const listed = () => scene.serving?.world.etcd.members() ?? [];
  while (listed().length < members || listed().filter(({ learner }) => !learner).length < voters) await sleep(5);
}

/**
 * 2 + 1 replaces its far instance, and that region goes dark for good. The seed draws the moment: between milliseconds
 * and a minute into a phase. If the recovery is refused for an interrupted change, the region has to return.
 */
export const replacementEndsInTheDark: Story = async (stage) => {
  const { scene, random } = stage;
  const far = hostsOf(scene).filter(({ region }) => region.name === farRegion);
  await rotate(scene.cluster, { reason: 'test', instances: far.map(({ instanceId }) => instanceId) });
  await awaitMembers(scene, random.pick(replacementPhases));
  await sleep(60_000 ** random.between(0, 1));
  const bringBack = await goDark(occasion(stage, 'regionStaysDark', 0));
  try {
    await followAdviceToFullStrength(scene);
    scene.watch.count(scene.recoveries.size > 0 ? 'dark replacements recovered' : 'dark replacements without recovery');
  } catch (error) {
    if (!(error instanceof AdviceFailed && /PreflightFailed.*was interrupted \("/.test(error.message))) throw error;
    scene.watch.count('dark replacements refused');
    await bringBack();
    scene.darkRegion = undefined;
    await followAdviceToFullStrength(scene);
  }
};

/** 1 + 1 + 1 loses its home. The survivors acknowledge writes that no archive gets, and are lost before the home returns. */
export const survivorsAreLostBeforeHomeReturns: Story = async ({ scene, client }) => {
  const home = scene.cluster.localAws.context.region;
  const survivors = hostsOf(scene).filter(({ region }) => region.name !== home);
  const [lostAtMs, { serving }] = [Date.now(), scene];
  scene.watch.say('FAULT', 'the home region is lost');
  scene.struckAtMs = lostAtMs;
  const bringBack = await takeRegionAway(scene.cluster, home, 'fail');
  await sleep(50_000);
  assert(serving !== undefined && serves(serving));
  await loseQuorum(scene, survivors);
  client.mayLose(Date.now() - lostAtMs);
  await bringBack();
  await sleep(60_000);
  const refusal = await execute(scene, 'RecoverCluster', {});
  assert.equal(refusal && (await execute(scene, 'RecoverCluster', confirmed)), null);
  await converged(scene);
  assert.match(`${refusal}`, /were a quorum.*"confirm"/);
};
