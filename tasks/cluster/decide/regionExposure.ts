/**
 * Finds the replacements during which the cluster depends on a region whose loss it otherwise survives. A new member
 * votes before the old one leaves, so 3 + 2 passes through 3 + 3. Pure.
 */
import { judgeLayout, spreadEvenly } from '#model/rules/layout.ts';
import { estimateMemberSeconds, type MemberDurationFacts } from './memberDuration.ts';

export interface ReplacementsInRegion {
  readonly region: string;
  /** Between the replacements. */
  readonly voters: number;
  /** Whether an instance of this region is replaced. */
  readonly isReplaced: boolean;
}

export type DrainFacts = Omit<MemberDurationFacts, 'dataBytes'>;

/** Besides the drain: the new member's health check, the notice of the termination, and the removal. */
const otherSeconds = 10;

/** Returns a warning for each such region. */
export function warnOfExposedRegions(regions: readonly ReplacementsInRegion[], facts: DrainFacts): readonly string[] {
  const voters = regions.flatMap(({ region, voters: count }) => spreadEvenly(count, 1, region));
  const alwaysCritical = judgeLayout(voters).criticalRegions.map(({ name }) => name);
  const seconds = estimateMemberSeconds({ ...facts, dataBytes: 0 }, voters.length).drain + otherSeconds;
  return regions
    .filter(({ region, isReplaced }) => isReplaced && !alwaysCritical.includes(region))
    .flatMap(({ region }) => judgeLayout([...voters, { region }]).criticalRegions.filter(({ name }) => name === region))
    .map(
      ({ name, voters: count }) =>
        `for about ${seconds} s of each replacement in ${name}, that region has ${count} of ${voters.length + 1} voters, until the old member has left. If the region is lost or partitioned in that time, writes stop`,
    );
}
