/**
 * Releases the terminating instances that no agent releases, once their disks are not needed. A group also runs the hook
 * of an instance that was terminated through EC2, for example after a host failure (public reports:
 * getsocial-rnd/ecs-drain-lambda issue 6, cattle-ops/terraform-aws-gitlab-runner pull request 1117). For a cluster without
 * a leader, tasks/deploy/releaseInstances.ts does this.
 */

import { isKept } from '#model/rules/deadHosts.ts';
import type { AutoScalingInstance, Instances } from '../../clients/aws/group.ts';
import { describeError } from '../../host/errors.ts';
import type { Log } from '../../host/log.ts';
import { clusterTag, getGroupName, terminationHook } from '../../protocol.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';
import { hasEnded } from '../runtime/view/memberPlaces.ts';
import type { RegionView } from '../runtime/view/regionViews.ts';

const isInHook = ({ lifecycleState }: AutoScalingInstance): boolean => lifecycleState === 'Terminating:Wait';

const isEnded = ({ instances }: Pick<RegionView, 'instances'>, instanceId: string): boolean =>
  instances.some((one) => one.instanceId === instanceId && hasEnded(one));

/** Returns one round of the leader's agent. Its quorum has every acknowledged write of an instance that is no member. */
export function createReleasing({
  identity,
  instancesIn,
  record,
  log,
}: Pick<AgentBasics, 'identity' | 'instancesIn' | 'record' | 'log'>): (state: ClusterState) => Promise<void> {
  /** By instance id. A view can be a minute old, and shows the second hook of a kept instance like its first one. */
  const begun = new Map<string, { readonly isReleased: boolean }>();

  async function mayEnd(
    instance: AutoScalingInstance,
    region: RegionView,
    { members }: ClusterState,
  ): Promise<boolean> {
    const { instanceId } = instance;
    if (begun.get(instanceId)?.isReleased || !(isInHook(instance) || isKept(instance))) return false;
    if (isEnded(region, instanceId)) return true;
    if (instanceId === identity.instanceId || members.some(({ name }) => name === instanceId)) return false;
    if (isKept(instance) || begun.has(instanceId)) return true;
    // Otherwise the hook runs its time, in which a second failure may need the disk. That would delay a deletion.
    return region.wanted === 0 && !(await record.isLeaving(instanceId));
  }

  return async (state) => {
    for (const region of state.regions)
      for (const instance of region.group?.instances ?? []) {
        if (!(await mayEnd(instance, region, state))) continue;
        const isReleased = await release(instance, identity.cluster, instancesIn(region.region), log);
        begun.set(instance.instanceId, { isReleased });
      }
  };
}

/** Releases the terminated instances of this agent's region, and its own instance if that is kept. */
export async function releaseHere({
  identity: { cluster, instanceId: ownId },
  instances,
  log,
}: Pick<AgentBasics, 'identity' | 'instances' | 'log'>): Promise<void> {
  try {
    const [group, known] = await Promise.all([
      instances.group(getGroupName(cluster)),
      instances.withTag(clusterTag, cluster),
    ]);
    for (const one of group.instances) {
      if (one.instanceId === ownId && isKept(one)) await instances.restartLifecycleAction(ownId);
      else if ((isInHook(one) || isKept(one)) && isEnded({ instances: known }, one.instanceId))
        await release(one, cluster, instances, log);
    }
  } catch (error) {
    log('terminating instances not released', { error: describeError(error) }, 'warn');
  }
}

/** Returns whether the hook is completed. The next round repeats a failed request. */
async function release(instance: AutoScalingInstance, cluster: string, region: Instances, log: Log): Promise<boolean> {
  const { instanceId } = instance;
  const logFailure = (error: Error) => {
    log('instance not released', { instanceId, error: describeError(error) }, 'warn');
    return false;
  };
  // An earlier round may have begun the hook already.
  if (isKept(instance)) await region.restartLifecycleAction(instanceId).catch(logFailure);
  return region.completeLifecycleAction(getGroupName(cluster), terminationHook, instanceId).then(() => {
    log('instance released', { instanceId });
    return true;
  }, logFailure);
}
