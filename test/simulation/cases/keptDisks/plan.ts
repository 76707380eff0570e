/** Draws which instances stop, die or return, and when. */

import { latestPatch } from '#model/versions/minors.ts';
import type { TestClusterOptions } from '../../../cluster/support/cluster.ts';
import { seeded } from '../../machinery/random.ts';

export interface Strike {
  /** Since the previous one. */
  readonly afterSeconds: number;
  /** `return` starts an instance that was stopped, or whose host has died. */
  readonly what: 'stop' | 'die' | 'agentHangs' | 'return';
  /** Positions among the first instances, from 0. The leader is the first. */
  readonly victims: readonly number[];
}

export interface Plan {
  readonly seed: number;
  readonly members: TestClusterOptions['members'];
  /** For how long S3 fails for the agents, from half a minute before the first strike. */
  readonly withoutS3Seconds: number;
  readonly strikes: readonly Strike[];
  /** What the operator does after the strikes. In the end, the cluster has to return by the printed commands. */
  readonly sequel: 'nothing' | 'switchOff' | 'delete';
  /** How long the operator is away after the hooks have expired. */
  readonly awayDays: number;
  /** Absent: the timeout of the product. */
  readonly hookSeconds?: number;
  /** The certificates then expire within 7 days. */
  readonly tls?: boolean;
  /** The state whose task fails in the first ClusterBootstrap. Absent: it succeeds. */
  readonly bootstrapFailsAt?: string | undefined;
}

/** All members are terminated, apart from one that may have been stopped before. */
export interface LossPlan extends Pick<Plan, 'seed' | 'hookSeconds'> {
  readonly members: number;
  readonly hasSurvivor: boolean;
  /** What the agents cannot reach during the last `outageSeconds`. */
  readonly missing: readonly ('s3' | 'dynamodb')[];
  readonly outageSeconds: number;
  /** Until the operator recovers. */
  readonly waitsHours: number;
}

/** The states of ClusterBootstrap after which the members start, whatever becomes of the execution. */
const statesWithMembers = ['Wait until the member is healthy', 'Confirm the membership', 'Mark the cluster created'];

export const countMembers = ({ members }: Pick<Plan, 'members'>): number => [members].flat().reduce((a, b) => a + b);

export function drawPlan(seed: number): Plan {
  const random = seeded(seed);
  const members = random.pick<Plan['members']>([1, 3, 3, 3, 5, [1, 1, 1], [1, 1, 1]]);
  const all = Array.from({ length: countMembers({ members }) }, (_, position) => position);
  const drawStrike = (kinds: readonly Strike['what'][]): Strike => {
    const victims = all.filter(() => random.chance(0.6));
    const afterSeconds = random.pick([0, 2, 20, 90, 200]);
    return { afterSeconds, what: random.pick(kinds), victims: victims.length > 0 ? victims : [random.pick(all)] };
  };
  const later = Array.from({ length: random.below(3) }, () => drawStrike(['stop', 'die', 'return']));
  return {
    seed,
    members,
    withoutS3Seconds: random.pick([0, 120, 400]),
    strikes: [drawStrike(['stop', 'stop', 'die']), ...later],
    sequel:
      typeof members === 'number' ? random.pick(['nothing', 'nothing', 'switchOff', 'delete'] as const) : 'nothing',
    awayDays: random.pick([0, 7]),
    // Most of a run would be the wait for the hooks. This is still longer than the pause between two renewals.
    hookSeconds: 150,
    bootstrapFailsAt: random.chance(0.4) ? random.pick(statesWithMembers) : undefined,
  };
}

export function drawLossPlan(seed: number): LossPlan {
  const random = seeded(seed);
  const members = random.pick([1, 3, 3, 3, 5]);
  return {
    seed,
    members,
    hasSurvivor: members > 1 && random.chance(0.5),
    missing: random.pick<LossPlan['missing']>([[], ['s3'], ['s3', 'dynamodb'], ['s3', 'dynamodb']]),
    outageSeconds: random.pick([10, 60, 120]),
    waitsHours: random.pick([0, 0.5, 2, 24, 168]),
    hookSeconds: 150,
  };
}

export function buildCluster({
  members,
  hookSeconds,
  tls = false,
}: Pick<Plan, 'members' | 'hookSeconds' | 'tls'>): TestClusterOptions {
  const revised = (template: string) => template.replace(/(?<="HeartbeatTimeout":\s*)\d+/, String(hookSeconds));
  return { members, etcd: latestPatch('3.6'), tls, ...(hookSeconds !== undefined && { revised }) };
}

export function buildReturningCluster(plan: Plan): TestClusterOptions {
  return { ...buildCluster(plan), settings: { restoreFrom: { cluster: 'etcd' } } };
}
