/** Outages of a cluster in three regions, and its promise: docs/regions.md#guarantees. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { itemOf } from '../../../cluster/support/record.ts';
import { cutBetween, cutOffHome, type EndOutage, takeRegionAway } from '../../../cluster/support/regionOutages.ts';
import { readProblems } from './darkRegion.ts';
import type { Occasion } from './fault.ts';
import { diskOf, hostsOf, type Scene } from './scene.ts';
import { execute } from './waits.ts';

/** Whether the cluster has exactly its voters, in three regions, and all of them serve. A replacement has one more. */
export function hasFullStrength(scene: Scene): boolean {
  const etcd = scene.serving?.world.etcd;
  const voters = hostsOf(scene).filter((host) => {
    const node = diskOf(scene, host)?.node;
    return node !== undefined && etcd?.memberOf(node)?.learner === false && etcd.inSync(node);
  });
  const regions = new Set(voters.map(({ region }) => region.name));
  return etcd?.members().length === scene.size && voters.length === scene.size && regions.size === 3;
}

/** Reports a violation if the client waits longer than the promise allows. Returns the function that ends the check. */
function expectWrites(scene: Scene, electionTimeoutMs: number): () => void {
  const beganAtMs = Date.now();
  const check = (): void => {
    const pauseMs = Date.now() - Math.max(beganAtMs, scene.writtenAtMs);
    if (pauseMs > 10 * electionTimeoutMs) scene.watch.violated(`no write was acknowledged for ${pauseMs} ms`);
  };
  scene.watch.count('outages at full strength');
  scene.checks.add(check);
  return () => scene.checks.delete(check);
}

/** The members that return must not stop the writes either. */
const afterReturnMs = 15_000;

/**
 * Keeps an outage for 20 to 120 s. That is enough for every remedy of the agents.
 * @param meanwhile what the operator does, if the outage has begun at full strength
 */
async function endure(
  { scene, forMs }: Occasion,
  begin: () => Promise<EndOutage>,
  meanwhile?: () => Promise<void>,
): Promise<void> {
  const timing = await itemOf(scene.cluster, 'timing');
  assert(timing, 'the cluster has no timing for several regions');
  const endCheck = hasFullStrength(scene) ? expectWrites(scene, timing.electionTimeoutMs) : null;
  scene.struckAtMs = Date.now();
  const end = await begin();
  await sleep(20_000 + 2.5 * forMs);
  if (endCheck !== null) await meanwhile?.();
  scene.watch.say('FAULT', 'the outage ends');
  await end();
  await sleep(afterReturnMs);
  endCheck?.();
}

/** @throws Error if `status` advises a recovery, or one is accepted that gives up either region */
async function expectNoRecovery(scene: Scene): Promise<void> {
  assert.doesNotMatch(await readProblems(scene), /RecoverCluster|giveUp/);
  const [, ...others] = scene.cluster.localAws.links.regions();
  for (const giveUpRegion of [undefined, ...others]) {
    const failure = await execute(scene, 'RecoverCluster', { confirm: 'etcd', giveUpRegion });
    assert.match(`${failure}`, /PreflightFailed.*could be a quorum/);
  }
}

export const regionFaults = {
  homeIsLost(occasion) {
    const { scene, say } = occasion;
    say();
    return endure(occasion, () => takeRegionAway(scene.cluster, scene.cluster.localAws.context.region, 'fail'));
  },
  farRegionIsLost(occasion) {
    const { scene, random, say } = occasion;
    const region = random.pick(scene.cluster.localAws.links.regions().slice(1));
    const apis = random.pick(['fail', 'hang'] as const);
    say(`${region}, whose APIs ${apis}`);
    return endure(occasion, () => takeRegionAway(scene.cluster, region, apis));
  },
  homeIsCutOff(occasion) {
    const { scene, say } = occasion;
    say();
    return endure(
      occasion,
      () => cutOffHome(scene.cluster),
      () => expectNoRecovery(scene),
    );
  },
  peeringIsCut(occasion) {
    const { scene, random, say } = occasion;
    const regions = scene.cluster.localAws.links.regions();
    const [one = '', other = ''] = regions.toSpliced(random.below(regions.length), 1);
    say(`between ${one} and ${other}`);
    return endure(occasion, () => cutBetween(scene.cluster, one, other));
  },
} satisfies Record<string, (occasion: Occasion) => Promise<void>>;

export const regionFaultNames = Object.keys(regionFaults) as readonly (keyof typeof regionFaults)[];
