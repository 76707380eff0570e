/** Finds the instance of a listed member, and decides from several answers of EC2 whether it is gone. */

import { isAt } from '#model/dns/addresses.ts';
import { isGivenUp } from '#model/record/givenUp.ts';
import type { AddedMember } from '#model/record/record.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { confirmedAfterMs } from '#model/rules/regionReads.ts';
import type { Ec2Instance } from '../../../clients/aws/group.ts';
import type { ListedMember } from '../../../clients/etcd/etcdClient.ts';
import type { AgentBasics } from '../basics.ts';
import { createConfirmations } from './confirmations.ts';
import { createMemberPlaces, hasEnded } from './memberPlaces.ts';
import type { Reading } from './shareRegions.ts';

/** @throws Error as `FindPlace` */
export type FindInstance = (
  memberId: string,
  instanceId: string | null,
  reading: Pick<Reading, 'regions' | 'atMs' | 'isFresh'>,
  isLearner?: boolean,
) => Promise<Pick<KnownMember, 'zone' | 'region' | 'instance' | 'foreign' | 'isGivenUp'>>;

/** A voter that EC2 wrongly does not know is kept because it answers. A learner answers no query, so it gets this time. */
const unknownLearnerMs = 30_000;

/** An answer is evidence once, with the time of its request: reading it again confirms nothing. */
export function createMemberInstances({ identity, record, instancesIn }: AgentBasics): FindInstance {
  const findPlace = createMemberPlaces(record, identity.region);
  let evidenceAtMs = 0;
  const confirmations = createConfirmations(() => evidenceAtMs);
  const goneMembers = new Set<string>();

  /** The view has no such region, whether the settings still contain it or not. */
  async function isInGivenUpRegion(region: string | null, viewed: Reading['regions']): Promise<boolean> {
    if (region === null || viewed.some((one) => one.region === region)) return false;
    return isGivenUp(await record.read('given-up'), region);
  }

  return async (memberId, instanceId, { regions, atMs, isFresh }, isLearner = false) => {
    const { zone, region, live, gone, foreign } = await findPlace(instanceId, regions, isFresh ? instancesIn : null);
    if (await isInGivenUpRegion(region, regions))
      return { zone, region, foreign, instance: 'unknown', isGivenUp: true };
    if (isFresh) {
      // An instance that shuts down never runs again, so that answer is the first of the two.
      const ends = regions.some(({ instances }) =>
        instances.some((one) => one.instanceId === instanceId && hasEnded(one)),
      );
      evidenceAtMs = atMs;
      const forMs = isLearner && !ends ? unknownLearnerMs : confirmedAfterMs;
      if (confirmations.confirmed(memberId, gone || ends, forMs) && gone) goneMembers.add(memberId);
      else goneMembers.delete(memberId);
    }
    return { zone, region, foreign, instance: live ? 'live' : goneMembers.has(memberId) ? 'gone' : 'unknown' };
  };
}

/**
 * Returns the instance id of a member, which is its name. A member that has not started has no name: its id comes from
 * the turn's note or from its address.
 */
export function findInstanceId(
  { name, peerUrls }: ListedMember,
  newMember: AddedMember | null,
  instances: readonly Ec2Instance[],
): string | null {
  if (name !== '') return name;
  if (newMember !== null && peerUrls.includes(newMember.peerUrl)) return newMember.instanceId;
  return instances.find(({ address }) => address !== '' && isAt(peerUrls, address))?.instanceId ?? null;
}
