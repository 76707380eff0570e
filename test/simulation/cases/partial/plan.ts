/** Draws a cluster, an operation, and one or two partial failures that last. */

import { clientPort, peerPort } from '#model/dns/addresses.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { type TestClusterOptions, threeTestRegions } from '../../../cluster/support/cluster.ts';
import { regionalServices } from '../../../cluster/support/darkRegion.ts';
import { gatheredAtHome, spread } from '../../../cluster/support/regionMembers.ts';
import type { ServiceFailure } from '../../../cluster/support/regionOutages.ts';
import { type Random, seeded } from '../../machinery/random.ts';

/**
 * Regions count from the home region, and members and their zones from the first leader. A failure of a region or a zone
 * also hits the instances that an operation launches there.
 */
export type Place = `${'region' | 'zone' | 'member'} ${number}` | 'peers';

export type Failure =
  | { readonly kind: 'cut'; readonly from: Place; readonly to: Place }
  | { readonly kind: 'closedPort'; readonly from: Place; readonly to: Place; readonly port: number }
  | { readonly kind: 'slow'; readonly from: Place; readonly to: Place; readonly roundTripMs: number }
  /** The instances at a place reach no service of AWS, or lack one. */
  | { readonly kind: 'agents'; readonly at: Place; readonly lose: string }
  /** For all callers, also the operator. */
  | { readonly kind: 'services'; readonly at: Place; readonly names: readonly string[]; readonly how: ServiceFailure };

export interface Plan {
  readonly seed: number;
  readonly members: TestClusterOptions['members'];
  readonly etcd: string;
  /** The region of the first leader. Absent: the home region. */
  readonly ledFrom?: number;
  /** Absent: the cluster is idle. */
  readonly operation?: { readonly machine: string; readonly input: object };
  /** `afterSeconds` counts from the previous failure, or from the start of the operation. */
  readonly failures: readonly (Failure & { readonly afterSeconds: number })[];
  /** From the last failure. The alarms need five minutes. */
  readonly lastsSeconds: number;
}

export const listCounts = ({ members }: Pick<Plan, 'members'>): readonly number[] => [members].flat();
export const countMembers = (plan: Pick<Plan, 'members'>): number => listCounts(plan).reduce((a, b) => a + b);

const [, , thirdRegion] = threeTestRegions;
type Start = Pick<Plan, 'members' | 'operation'>;

const changeRegions = (members: Plan['members'], input: object): Start => ({
  members,
  operation: { machine: 'MultiregionMigration', input },
});

/** By the number of regions. */
const layouts: readonly (readonly Plan['members'][])[] = [
  [3, 3, 5],
  [[2, 1]],
  [
    [1, 1, 1],
    [1, 1, 1],
    [2, 2, 1],
  ],
];
const regionChanges: readonly (readonly Start[])[] = [
  [changeRegions([3, 0], spread(2, 1))],
  [changeRegions([2, 1], gatheredAtHome(3)), changeRegions([2, 1, 0], { ...spread(1, 1), addRegion: thirdRegion })],
  [changeRegions([1, 1, 1], { leaveRegion: thirdRegion, homeMembers: 2 })],
];
const upgrade = { machine: 'RollingUpgrade', input: { to: latestPatch('3.6') } };
const rotation = { machine: 'RotateInstances', input: { reason: 'simulation' } };

/** Any 15 seeds in a row have each number of regions twice idle, and once with each operation. */
function drawStart(seed: number, random: Random): Start {
  const members = random.pick(layouts[seed % 3] ?? []);
  const regionChange = random.pick(regionChanges[seed % 3] ?? []);
  const starts = [{ members }, { members }, { members, operation: upgrade }, { members, operation: rotation }];
  return starts[seed % 5] ?? regionChange;
}

function drawFailure(start: Start, random: Random): Failure {
  const regions = listCounts(start).length;
  const scope = random.pick(regions > 1 ? (['region', 'region', 'member'] as const) : (['zone', 'member'] as const));
  const count = { region: regions, zone: 3, member: countMembers(start) }[scope];
  const position = random.below(count);
  const one: Place = `${scope} ${position}`;
  const other: Place = `${scope} ${(position + 1 + random.below(count - 1)) % count}`;
  const names = random.chance(0.5) ? regionalServices : [random.pick(['autoscaling', 'ec2', 'ssm'])];
  const how = random.pick(['fail', 'hang', 'error', 'throttle'] as const);
  const closed = { kind: 'closedPort', from: random.pick<Place>([other, 'peers']), to: one } as const;
  // Below etcd's shortest election timeout.
  const roundTripMs = random.pick([300, 600, 800]);
  return random.pick<Failure>([
    { kind: 'cut', from: other, to: one },
    { kind: 'cut', from: other, to: one },
    { ...closed, port: peerPort },
    { ...closed, port: peerPort },
    { ...closed, from: one, to: 'peers', port: peerPort },
    { ...closed, port: clientPort },
    { kind: 'slow', from: scope === 'region' && random.chance(0.5) ? other : 'peers', to: one, roundTripMs },
    { kind: 'agents', at: one, lose: random.pick(['aws', 'ssm', 'dynamodb']) },
    { kind: 'services', at: `region ${random.below(regions)}`, names, how },
    { kind: 'services', at: `region ${regions - 1}`, names, how },
  ]);
}

export function drawPlan(seed: number): Plan {
  const random = seeded(seed);
  const start = drawStart(seed, random);
  const failures = Array.from({ length: random.pick([1, 2, 2]) }, () => ({
    ...drawFailure(start, random),
    afterSeconds: Math.round(random.between(0, 60)),
  }));
  const counts = listCounts(start);
  const ledFrom = random.chance(0.3) ? counts.findLastIndex((count) => count > 0) : 0;
  // An operation needs minutes to halt.
  const lastsSeconds = random.chance(0.25) ? 320 : start.operation ? 210 : 120;
  return { seed, ...start, ledFrom, etcd: latestPatch('3.5'), failures, lastsSeconds };
}

export function buildCluster({ members, etcd }: Plan): TestClusterOptions {
  const settings = { tls: true, memberHealthyTimeoutSeconds: 90, events: false };
  return { members, etcd, settings, ...(typeof members === 'number' ? { links: true } : { roundTripMs: 25 }) };
}
