/**
 * Finds the instance of a member, and whether it still exists. AWS in one region reports instances of another region as
 * not existing. An instance is therefore gone only if its own region says so.
 */
import { isKept } from '#model/rules/deadHosts.ts';
import { regionOfZone } from '#model/rules/regions.ts';
import { type AutoScalingGroup, type Ec2Instance, type Instances, isTerminating } from '../../../clients/aws/group.ts';
import type { ClusterRecord } from '../../../clients/aws/record.ts';
import { describeError, logIfProgrammingError } from '../../../host/errors.ts';
import type { RegionView } from './regionViews.ts';

export interface MemberPlace {
  /** Availability zone; null: unknown. */
  readonly zone: string | null;
  /** null: unknown. */
  readonly region: string | null;
  /** EC2 or Auto Scaling knows the instance. */
  readonly live: boolean;
  /** EC2 of its region reports this id as terminated, or as not found while the group does not contain it. */
  readonly gone: boolean;
  /** Neither AWS nor the record knows it as an instance of this cluster. */
  readonly foreign: boolean;
}

/**
 * Finds a member's instance. An instance id of null means that it is none of this cluster.
 * @param instancesIn null: EC2 is not asked for an instance that the regions do not list, which is then not gone
 * @throws Error if only the record can tell whether it is, and does not answer
 */
export type FindPlace = (
  instanceId: string | null,
  regions: readonly RegionView[],
  instancesIn: ((region: string) => Instances) | null,
) => Promise<MemberPlace>;

export function createMemberPlaces(record: Pick<ClusterRecord, 'readStarted'>, ownRegion: string): FindPlace {
  /** By instance id. Zones and claims never change. null: the zone is unknown. */
  const zones = new Map<string, string | null>();

  /**
   * Returns the zone from EC2, or from the claim if EC2 no longer knows the instance. @returns undefined if it is not
   * of this cluster
   */
  async function readZone(
    instanceId: string,
    instance: Ec2Instance | null,
    kept: boolean,
  ): Promise<string | null | undefined> {
    const known = instance?.zone || zones.get(instanceId);
    if (known) zones.set(instanceId, known);
    if (known || zones.has(instanceId)) return known ?? null;
    const isListed = instance !== null || kept;
    const claim = await record.readStarted(instanceId).catch((error: Error) => {
      // AWS has shown that it is ours, so only its zone stays unknown.
      if (isListed) return null;
      throw new Error(`it is unknown whether ${instanceId} belongs to this cluster: ${describeError(error)}`);
    });
    if (claim === null) return isListed ? null : undefined;
    zones.set(instanceId, claim.zone ?? null);
    return claim.zone ?? null;
  }

  return async (instanceId, regions, instancesIn) => {
    if (instanceId === null) return foreignPlace;
    const instance = regions.flatMap(({ instances }) => instances).find((one) => one.instanceId === instanceId) ?? null;
    const single = regions.length === 1;
    const holder = regions.find(({ group }) => group !== null && isInGroup(instanceId, group));
    // The group lists a terminated instance until its lifecycle hook is completed (endedInstances.ts).
    const kept = holder !== undefined && instance?.state !== 'terminated';
    const zone = await readZone(instanceId, instance, kept);
    // Its name may not be an instance id, or belong to another account: EC2 cannot answer for it.
    if (zone === undefined) return foreignPlace;
    const region = holder?.region ?? (zone === null ? (single ? ownRegion : null) : regionOfZone(zone));
    const live = instance !== null && (kept || !hasEnded(instance));
    const gone =
      !live && !kept && (await isGone(instanceId, instance, listResponsibleRegions(region, regions), instancesIn));
    return { zone: instance?.zone ?? zone, region, live, gone, foreign: false };
  };
}

const foreignPlace: MemberPlace = { zone: null, region: null, live: false, gone: false, foreign: true };

/** Returns the regions that must confirm that an instance is gone: its own, or all if its region is unknown. */
function listResponsibleRegions(region: string | null, regions: readonly RegionView[]): readonly RegionView[] {
  return region === null ? regions : regions.filter((one) => one.region === region);
}

async function isGone(
  instanceId: string,
  instance: Ec2Instance | null,
  responsible: readonly RegionView[],
  instancesIn: ((region: string) => Instances) | null,
): Promise<boolean> {
  if (instance !== null || instancesIn === null) return instance?.state === 'terminated';
  // The cluster is no longer in that region, so no region can confirm it.
  if (responsible.length === 0 || responsible.some(({ group }) => group === null)) return false;
  const answers = await Promise.all(
    responsible.map(async ({ region }) => {
      try {
        const answer = await instancesIn(region).byId(instanceId);
        return answer === null || answer.state === 'terminated';
      } catch (error) {
        logIfProgrammingError(error);
        // One failed request: this member counts as existing, and the results for the others stay valid.
        return false;
      }
    }),
  );
  return answers.every(Boolean);
}

export function hasEnded({ state }: Ec2Instance): boolean {
  return state === 'terminated' || state === 'shutting-down';
}

/** Returns whether its group or EC2 has begun to terminate an instance. Neither can take that back. */
export function isBeingTerminated(instanceId: string | null, regions: readonly RegionView[]): boolean {
  return regions.some(
    ({ group, instances }) =>
      group?.instances.some((one) => one.instanceId === instanceId && isTerminating(one)) ||
      instances.some((one) => one.instanceId === instanceId && one.state === 'shutting-down'),
  );
}

export function isKeptIn(instanceId: string | null, regions: readonly RegionView[]): boolean {
  return regions.some(({ group }) => group?.instances.some((one) => one.instanceId === instanceId && isKept(one)));
}

function isInGroup(instanceId: string, { instances }: AutoScalingGroup): boolean {
  return instances.some((one) => one.instanceId === instanceId && one.lifecycleState !== 'Terminated');
}
