/** A region that stays dark, and an operator who knows only what `status` prints. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { formatFinding } from '#model/reports/findings.ts';
import { problemsOf } from '../../../../infra/cli/status/problems/findProblems.ts';
import { listAdvisedStarts } from '../../../cluster/support/advisedStarts.ts';
import { testRegions } from '../../../cluster/support/cluster.ts';
import { readStatusHere } from '../../../cluster/support/console.ts';
import { darkenRegion } from '../../../cluster/support/darkRegion.ts';
import { stop } from '../../../cluster/support/executions.ts';
import { clearLock, lockOf } from '../../../cluster/support/record.ts';
import type { Fault, Occasion } from './fault.ts';
import type { Scene } from './scene.ts';
import { converged, execute, failureOf } from './waits.ts';

export const [, farRegion] = testRegions;

/** Returns the function that brings the region back. Until `scene.darkRegion` is cleared, no wait expects members there. */
export function goDark({ scene, random, say }: Occasion, services?: readonly string[]): Promise<() => Promise<void>> {
  const apis = random.pick(['fail', 'hang'] as const);
  say(`${farRegion}, whose APIs ${apis}`);
  Object.assign(scene, { darkRegion: farRegion, struckAtMs: Date.now() });
  return darkenRegion(scene.cluster, farRegion, apis, services);
}

/** Returns the texts of the problems, the most urgent first. */
export async function readProblems({ cluster, watch }: Scene): Promise<string> {
  const texts = problemsOf(await readStatusHere(cluster)).map(formatFinding);
  watch.say('OPERATOR', `reads: ${texts.join(' | ')}`);
  return texts.join('\n');
}

/** @throws Error unless a failure names the region, the state of the cluster without it, and where the ways out are */
export function expectChoice(failure: string | null): void {
  assert.match(failure ?? 'it has succeeded', new RegExp(`Without ${farRegion}, .*etcd-appliance status`));
}

export class AdviceFailed extends Error {}

const patienceMs = 30 * 60_000;

/** Takes the first advice, until `status` has no problem. Throws an error if an advised execution fails. */
export async function followAdviceToFullStrength(scene: Scene): Promise<void> {
  for (const untilMs = Date.now() + patienceMs; ;) {
    await sleep(30_000);
    const problems = await readProblems(scene);
    if (problems === '') break;
    assert(Date.now() < untilMs, `no advice ends these problems: ${problems}`);
    await takeFirstAdvice(scene, problems);
  }
  await converged(scene);
}

/** @throws AdviceFailed */
async function takeFirstAdvice(scene: Scene, problems: string): Promise<void> {
  const [advice = '', execution] =
    /stop the execution ([\w:-]+)|etcd-appliance unlock|start \w+ with \{.*?\}/.exec(problems) ?? [];
  if (execution !== undefined) await stop(scene.cluster, execution);
  if (advice.endsWith('unlock')) await clearLock(scene.cluster);
  for (const { machine, input } of listAdvisedStarts(advice)) {
    if (machine === 'RecoverCluster') scene.mayRestart = true;
    const failure =
      (await execute(scene, machine, input)) ??
      (input.dryRun ? await execute(scene, machine, { ...input, dryRun: false }) : null);
    if (failure !== null) throw new AdviceFailed(`status advises to ${advice}, which ends with ${failure}`);
  }
}

/** @throws Error if the region's instances run etcd or change the members, or `status` has a problem */
export async function expectHarmlessReturn(scene: Scene, bringBack: () => Promise<void>): Promise<void> {
  const members = scene.serving?.world.etcd.members();
  scene.watch.say('FAULT', `${farRegion} returns`);
  await bringBack();
  await sleep(120_000);
  const running = (await scene.cluster.members()).filter(
    ({ status }) => status?.zone.startsWith(farRegion) && status.etcd.pid !== null,
  );
  assert.deepEqual(running, []);
  assert.deepEqual(scene.serving?.world.etcd.members(), members);
  assert.equal(await readProblems(scene), '');
}

/** Half of the operators wait until a running operation has failed. The others stop it as advised. */
export async function giveUpDarkRegion(occasion: Occasion, returns: boolean): Promise<void> {
  const { scene, random } = occasion;
  await sleep(random.between(0, 3_000));
  const bringBack = await goDark(occasion);
  const { holder } = (await lockOf(scene.cluster)) ?? {};
  const failure = holder !== undefined && random.chance(0.5) ? await failureOf(scene, holder) : null;
  if (failure !== null) expectChoice(failure);
  await followAdviceToFullStrength(scene);
  if (returns) await expectHarmlessReturn(scene, bringBack);
}

export const darkFaults = {
  regionStaysDark: (moment) => giveUpDarkRegion(moment, false),
  darkRegionReturnsLate: (moment) => giveUpDarkRegion(moment, true),
} satisfies Record<string, Fault>;
