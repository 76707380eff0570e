/** Facts of a cluster in several regions for the decisions of a region change. */

import * as fc from 'fast-check';
import type { RegionChangeRecord } from '#model/record/record.ts';
import type { GroupState } from '../../../../tasks/aws/group.ts';
import { whyLayoutIsRefused } from '../../../../tasks/regions/decide/regionLayout.ts';
import type { RegionMembers } from '../../../../tasks/regions/tasks.ts';
import { groupOf, instance } from '../../rotation/decide/rotationFacts.ts';

const zones = ['a', 'b', 'c'];

export const groupIn = (region: string, ids: readonly string[], desiredCapacity = ids.length): GroupState =>
  groupOf(
    ids.map((id, index) => instance(id, `${region}${zones[index % 3]}`)),
    { region, minSize: 0, maxSize: 8, desiredCapacity },
  );

export const changeRecord = (changes: Partial<RegionChangeRecord> = {}): RegionChangeRecord => ({
  cluster: 'etcd',
  item: 'regions',
  token: 1,
  execution: 'first',
  home: 'home',
  second: 'away',
  from: { home: 5, second: 0 },
  to: { home: 4, second: 1 },
  maxRoundTripMs: 200,
  beganAt: 'then',
  ...changes,
});

/** Two allowed layouts of a change, and the members of a remaining region. */
export interface AllowedChange {
  readonly from: RegionMembers;
  readonly to: RegionMembers;
  readonly remaining: number;
}

export const countsOf = ({ home, second }: RegionMembers, remaining = 0): readonly number[] => [
  home,
  second,
  remaining,
];

export const anyAllowedChange: fc.Arbitrary<AllowedChange> = fc.nat(3).chain((remaining) => {
  const layouts = [1, 2, 3, 4, 5, 6, 7]
    .flatMap((home) => [0, 1, 2, 3].map((second) => ({ home, second })))
    .filter((layout) => whyLayoutIsRefused(countsOf(layout, remaining)) === null);
  return fc.record({
    from: fc.constantFrom(...layouts),
    to: fc.constantFrom(...layouts),
    remaining: fc.constant(remaining),
  });
});

/** Returns whether the cluster keeps its quorum after the loss of any region but the home region. */
export function survivesFarLosses([home = 0, ...others]: readonly number[]): boolean {
  const all = others.reduce((sum, members) => sum + members, home);
  return others.every((members) => all - members > all / 2);
}
