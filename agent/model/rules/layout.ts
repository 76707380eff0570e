/** Judges which losses a layout of voters survives, for the synthesis, the plans, Maintenance and `status`. Pure. */
import { type Assessment, assess, isWorking, type Member } from './assessment.ts';

/** A voter without a zone or a region is lost with none. */
export interface PlacedVoter {
  readonly zone?: string | null | undefined;
  readonly region?: string | null | undefined;
}

/** A zone or a region whose loss takes the quorum. */
export interface CriticalPlace {
  readonly name: string;
  /** Number of its working voters. */
  readonly voters: number;
}

export interface Survival {
  /** How many more voters can fail. Negative without a quorum. */
  readonly spareVoters: number;
  /** Sorted by name. Empty if the cluster survives the loss of any one zone. */
  readonly criticalZones: readonly CriticalPlace[];
  readonly criticalRegions: readonly CriticalPlace[];
}

export function judgeLayout(voters: readonly PlacedVoter[]): Survival {
  return judgePlaces(assessLayout(voters));
}

function assessLayout(voters: readonly PlacedVoter[]): Assessment {
  const members = voters.map(({ zone, region }, at): Member => ({ id: `${at}`, zone, region, state: 'serving' }));
  return assess({ members, lists: [members] });
}

export function judgePlaces({ voters, countMargin, survives }: Assessment): Survival {
  const working = voters.filter(isWorking);
  const findCritical = (kind: 'zone' | 'region'): readonly CriticalPlace[] =>
    [...new Set(working.flatMap((voter) => voter[kind] ?? []))]
      .sort()
      .filter((name) => survives((voter) => voter[kind] === name) !== 'yes')
      .map((name) => ({ name, voters: working.filter((voter) => voter[kind] === name).length }));
  return { spareVoters: countMargin(), criticalZones: findCritical('zone'), criticalRegions: findCritical('region') };
}

export interface RegionVoters {
  readonly region: string;
  readonly voters: number;
}

export interface RegionLoss {
  readonly region: string;
  /** Whether the working voters of the other regions are a quorum. */
  readonly isSurvived: boolean;
}

/** Returns for each region, in the order of the list, whether the cluster survives its loss. */
export function judgeRegionLosses(regions: readonly RegionVoters[]): readonly RegionLoss[] {
  const { survives } = assessLayout(
    regions.flatMap(({ region, voters }) => Array.from({ length: voters }, () => ({ region }))),
  );
  return regions.map(({ region }) => ({ region, isSurvived: survives((voter) => voter.region === region) === 'yes' }));
}

/** Returns the layout of a balanced Auto Scaling group, which is the best one with this number of zones. */
export function spreadEvenly(voters: number, zones = 1, region = 'home'): readonly PlacedVoter[] {
  return Array.from({ length: voters }, (_, index) => ({ region, zone: `zone ${(index % zones) + 1} of ${region}` }));
}

/** @param voters number of all voters */
export function describeCriticalZone(zone: CriticalPlace, voters: number): string {
  return `${zone.voters} of ${voters} members are in ${zone.name}: the loss of that zone stops the cluster`;
}
