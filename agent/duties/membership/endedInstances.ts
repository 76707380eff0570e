/**
 * Completes the lifecycle hook of instances that were terminated outside Auto Scaling, for example after a host
 * failure. Their group runs the hook too, and lists them until it times out after 15 minutes (public reports:
 * getsocial-rnd/ecs-drain-lambda issue 6, cattle-ops/terraform-aws-gitlab-runner pull request 1117).
 */

import type { Instances } from '../../clients/aws/group.ts';
import { describeError } from '../../host/errors.ts';
import type { Log } from '../../host/log.ts';
import { clusterTag, getGroupName, terminationHook } from '../../protocol.ts';
import type { AgentBasics } from '../ground/basics.ts';
import { hasEnded } from '../ground/view/memberPlaces.ts';
import type { RegionView } from '../ground/view/regionViews.ts';

/**
 * Logs failed requests. The next round repeats them.
 * @param released ids of the instances whose hook this agent has completed, which an older group still has waiting
 */
export async function releaseEnded(
  { group, instances }: Pick<RegionView, 'group' | 'instances'>,
  region: Pick<Instances, 'completeLifecycleAction'>,
  log: Log,
  released = new Set<string>(),
): Promise<void> {
  if (group === null) return;
  const ended = instances.filter(hasEnded).map(({ instanceId }) => instanceId);
  for (const { instanceId, lifecycleState } of group.instances) {
    if (lifecycleState !== 'Terminating:Wait' || !ended.includes(instanceId) || released.has(instanceId)) continue;
    await region.completeLifecycleAction(group.name, terminationHook, instanceId).then(
      () => {
        released.add(instanceId);
        log('lifecycle action of a terminated instance completed', { instanceId });
      },
      (error: Error) =>
        log(
          'lifecycle action of a terminated instance not completed',
          { instanceId, error: describeError(error) },
          'warn',
        ),
    );
  }
}

/** Does the same in this agent's region, without a view of the cluster. */
export async function releaseEndedHere({
  identity: { cluster },
  instances,
  log,
}: Pick<AgentBasics, 'identity' | 'instances' | 'log'>): Promise<void> {
  try {
    const [group, known] = await Promise.all([
      instances.group(getGroupName(cluster)),
      instances.withTag(clusterTag, cluster),
    ]);
    await releaseEnded({ group, instances: known }, instances, log);
  } catch (error) {
    log('terminated instances not found', { error: describeError(error) }, 'warn');
  }
}
