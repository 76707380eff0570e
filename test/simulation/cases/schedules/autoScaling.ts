/** An Auto Scaling whose choices the seed makes, and what must hold in spite of them. */

import { setTimeout as sleep } from 'node:timers/promises';
import { DescribeExecutionCommand } from '@aws-sdk/client-sfn';
import { isOlderMinor } from '#model/versions/versions.ts';
import { itemOf, lockOf } from '../../../cluster/support/record.ts';
import { runs } from '../../etcd/etcdNode.ts';
import { seeded, steadySeed } from '../../machinery/random.ts';
import { diskOf, hostsOf, type Scene } from './scene.ts';
import { until } from './waits.ts';

/** The steady seed keeps the predictable habits, so that transcripts repeat. */
export function drawHabits({ cluster }: Scene, seed: number): void {
  if (seed === steadySeed) return;
  const random = seeded(seed);
  for (const { services } of cluster.localAws.regions())
    services.autoscaling.changeHabits({
      breakTie: (zones) => zones[random.below(zones.length)],
      // From 2 s to 10 minutes, with as many below 35 s as above.
      drawRebalanceDelayMs: () => 2_000 * 300 ** random.next(),
    });
}

/** docs/guarantees.md#a-lost-instance-during-an-operation lists where a halted operation replaces no member. */
async function mustHeal({ cluster }: Scene): Promise<boolean> {
  const [lock, upgrade, regions] = await Promise.all([
    lockOf(cluster),
    itemOf(cluster, 'upgrade'),
    itemOf(cluster, 'regions'),
  ]);
  if (lock?.holder === undefined) return false;
  if (lock.purpose === 'RotateInstances') return true;
  const record = { RollingUpgrade: upgrade, MultiregionMigration: regions }[lock.purpose ?? ''];
  // It was stopped before its first state under the lock.
  if (record?.token !== lock.token) return false;
  const { input } = await cluster.states.send(new DescribeExecutionCommand({ executionArn: lock.holder }));
  const isDowngrade = upgrade?.current !== undefined && isOlderMinor(upgrade.current.to, upgrade.current.from);
  return !isDowngrade && !input?.includes('abandon');
}

/**
 * The operator sleeps. After the loss of one member under the lock, three voters must run within the guarantee's ten minutes.
 * @throws Error if they do not
 */
export async function sleepUntilFullStrength(scene: Scene): Promise<void> {
  if (scene.doomed.size !== 1 || !(await mustHeal(scene))) return;
  await until(async () => {
    const etcd = scene.serving?.world.etcd;
    const voters = etcd?.members().filter(({ id, learner }) => !learner && !scene.doomed.has(id)) ?? [];
    const running = voters.flatMap(({ id }) => etcd?.nodeOf(id) ?? []).filter(runs);
    return running.length >= 3 ? null : `the cluster has ${running.length} voters while the operator sleeps`;
  }, 600_000);
}

/** Returns `INSTANCE with RELEASE` by the id of each instance that stays. */
function listReleases(scene: Scene): ReadonlyMap<string, string> {
  const staying = hostsOf(scene).filter((host) => host.targetLifecycleState !== 'Terminated');
  return new Map(staying.map((host) => [host.instanceId, `${host.instanceId} with ${diskOf(scene, host)?.version}`]));
}

/** A drain with the longest change of Route 53, and a restart or a join. */
const begunStepMs = 90_000;

/**
 * The operator sleeps. Without a lost member, a halted hop keeps its instances and their releases. Only the step that had
 * begun may end.
 * @throws Error if anything else changes
 */
export async function watchHaltedHop(scene: Scene): Promise<void> {
  const [lock, upgrade] = await Promise.all([lockOf(scene.cluster), itemOf(scene.cluster, 'upgrade')]);
  const isInHop = upgrade?.current !== undefined && upgrade.endedAt === undefined;
  if (lock?.purpose !== 'RollingUpgrade' || !isInHop || scene.doomed.size > 0) return;
  const untouched = [...listReleases(scene)].filter(
    ([id]) => lock.instances?.includes(id) && id !== lock.step?.instanceId,
  );
  await sleep(begunStepMs);
  const expected = new Map([...listReleases(scene), ...untouched]);
  // Only unbalanced zones are worth the longest delay of a rebalancing.
  await sleep(new Set(hostsOf(scene).map(({ zone }) => zone)).size < 3 ? 600_000 : 30_000);
  const [before, after] = [expected, listReleases(scene)].map((releases) => [...releases.values()].sort().join(', '));
  if (before !== after) throw new Error(`the halted upgrade had ${before}, and now has ${after}`);
}
