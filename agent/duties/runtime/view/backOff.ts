/** Pauses all reads of a region's group and instances after AWS has throttled one. */
import { classifyFailedCall } from '#model/reports/failedCalls.ts';
import { chooseBackOffMs } from '#model/rules/regionReads.ts';
import type { Instances } from '../../../clients/aws/group.ts';
import type { Clock } from '../../../host/clock.ts';

type InstancesIn = (region: string) => Instances;

/**
 * During a pause, reads fail at once with the error of the throttled one. The pause holds for both services, since a
 * view needs both. Writes are rare, and are always sent.
 * @param chance returns a random number from 0 to 1
 */
export function withBackOff(
  instancesIn: InstancesIn,
  clock: Pick<Clock, 'monotonicMs'>,
  chance: () => number = Math.random,
): InstancesIn {
  const regions = new Map<string, Instances>();

  function backingOff(instances: Instances): Instances {
    let pause: { readonly untilMs: number; readonly error: Error } | null = null;
    const throttled = { autoscaling: 0, ec2: 0 };

    async function read<T>(service: keyof typeof throttled, send: () => Promise<T>): Promise<T> {
      if (pause !== null && clock.monotonicMs() < pause.untilMs) throw pause.error;
      try {
        const answer = await send();
        throttled[service] = 0;
        return answer;
      } catch (error) {
        if (classifyFailedCall(error) === 'throttled') {
          const untilMs = clock.monotonicMs() + chooseBackOffMs(++throttled[service], chance());
          pause = { untilMs: Math.max(untilMs, pause?.untilMs ?? 0), error: error as Error };
        }
        throw error;
      }
    }

    return {
      ...instances,
      group: (name) => read('autoscaling', () => instances.group(name)),
      withTag: (key, value) => read('ec2', () => instances.withTag(key, value)),
      byId: (instanceId) => read('ec2', () => instances.byId(instanceId)),
    };
  }

  return (region) => {
    const instances = regions.get(region) ?? backingOff(instancesIn(region));
    regions.set(region, instances);
    return instances;
  };
}
