/** Checks the setting `regions`, which contains the two regions of a cluster. The home region is first. */

import { overlap } from '../../../tasks/input/ipv4Blocks.ts';
import { mostMembers } from '../../../tasks/regions/decide/regionLayout.ts';
import { findOtherRegions, findSubnetsAlone } from './contradictions.ts';
import { isOfOtherRegion } from './tokens.ts';

/** Default address ranges of new VPCs in the home region and in the second region. */
export const defaultBlocks = ['10.42.0.0/16', '10.43.0.0/16'] as const;

/** In some regions, an account has access to only two zones. */
export type Zones = 2 | 3;

/** Existing resources of a region that the cluster uses. */
export interface Existing {
  readonly vpcId?: string | undefined;
  /** Subnets of the VPC for the members. Default: all private ones. */
  readonly subnetIds?: readonly string[] | undefined;
  /** `ami-...`, or the name of an SSM parameter. */
  readonly image?: string | undefined;
  readonly volumeKeyArn?: string | undefined;
}

/** Placement of the members in one region. */
export interface Place extends Existing {
  /** Number of members after the deployment. */
  readonly members: number;
  /** Address range of a new VPC. */
  readonly cidr: string;
  /** Availability zones of a new VPC. */
  readonly zones: Zones;
}

export interface Region extends Place {
  /** Such as `eu-west-1`. */
  readonly region: string;
}

export type TwoRegions = readonly [home: Region, other: Region];

/** A region as given in the settings. Each field is valid individually. */
export interface GivenRegion extends Existing {
  readonly region: string;
  readonly members: number;
  readonly cidr?: string | undefined;
  readonly zones?: Zones | undefined;
}

/**
 * Adds the defaults.
 * @param given two regions, the home region first
 * @param zones default number of zones
 */
export function twoRegions(given: readonly GivenRegion[], zones: Zones): TwoRegions {
  const withDefaults = (one: GivenRegion, index: number): Region => ({
    ...one,
    cidr: one.cidr ?? defaultBlocks[index === 0 ? 0 : 1],
    zones: one.zones ?? zones,
  });
  return given.map(withDefaults) as [Region, Region];
}

/**
 * Checks the two regions in combination, and with the settings that only apply to a single region, as
 * contradictions.ts does.
 * @param given two regions, the home region first
 * @param settings all settings
 */
export function* findRegionProblems(
  given: readonly GivenRegion[],
  settings: Readonly<Record<string, unknown>> & {
    readonly zones: Zones;
    readonly tls: boolean;
    readonly alarmTopicArn?: string | undefined;
  },
): Generator<string> {
  for (const field of ['members', 'cidr', 'vpcId', 'subnetIds', 'image', 'volumeKeyArn']) {
    if (settings[field] !== undefined) {
      const where = given.map((_, index) => `etcd-appliance.regions.${index}.${field}`).join(' and ');
      yield `${field} only applies to a cluster in one region; with etcd-appliance.regions, set ${where} instead`;
    }
  }
  for (const [index, region] of given.entries()) yield* findProblemsWithin(region, index);
  const [home, other] = twoRegions(given, settings.zones);
  if (home.region === other.region)
    yield `regions.1.region is ${other.region}, which is also the home region; allowed: another region`;
  if (home.members === 0)
    yield `regions.0.members is 0; allowed: 1 to ${mostMembers}, because the first region is the home region`;
  const most = mostMembers - home.members;
  if (other.members > most) {
    const allowed = `allowed: 0 to ${most}, because a cluster has at most ${mostMembers} members and the home region has ${home.members}`;
    yield `regions.1.members is ${other.members}; ${allowed}`;
  }
  const known = home.vpcId === undefined && other.vpcId === undefined;
  if (known && overlap(home.cidr, other.cidr)) yield describeOverlap('regions.1.cidr', other.cidr, home.cidr);
  if (!settings.tls) yield* findExistingVpcs([home, other]);
  yield* findOtherRegions(home.region, { alarmTopicArn: settings.alarmTopicArn });
}

/** @param field name of the setting, below `etcd-appliance` */
export function describeOverlap(field: string, block: string, homeBlock: string): string {
  return `${field} is ${block}, which overlaps ${homeBlock} of the home region; allowed: another address range`;
}

function* findProblemsWithin(given: GivenRegion, index: number): Generator<string> {
  const { vpcId, volumeKeyArn } = given;
  const odd = (['cidr', 'zones'] as const).find((field) => given[field] !== undefined);
  if (odd !== undefined && vpcId !== undefined)
    yield `regions.${index}.${odd} only applies to a new VPC, but vpcId is ${vpcId}; allowed: only one of them`;
  yield* findSubnetsAlone(given, `regions.${index}.`);
  if (isOfOtherRegion(volumeKeyArn, given.region))
    yield `regions.${index}.volumeKeyArn is ${volumeKeyArn}; allowed: a key of ${given.region}`;
}

/**
 * Finds existing VPCs without TLS. Security groups cannot refer to groups in another region, so they allow the whole
 * subnets of the other region's members. In an existing VPC, these subnets may contain other hosts, which could access
 * etcd without a certificate.
 */
function* findExistingVpcs(regions: TwoRegions): Generator<string> {
  for (const [index, { vpcId }] of regions.entries())
    if (vpcId !== undefined) {
      const why = 'whose other hosts in the same subnets could access the members of the other region without TLS';
      yield `regions.${index}.vpcId is ${vpcId}, ${why}; allowed: a new VPC, or etcd-appliance.tls true`;
    }
}
