/** Draws how a patch release crashes. */

import { latestPatch } from '#model/versions/minors.ts';
import type { TestClusterOptions } from '../../../cluster/support/cluster.ts';
import { seeded } from '../../machinery/random.ts';

export const [old, patch] = ['3.5.31', latestPatch('3.5')];

export interface Plan {
  readonly seed: number;
  readonly members: number;
  /** How many of them are in a second region. Absent: there is none. */
  readonly farMembers?: number;
  /** A window replaces only a sole member. */
  readonly strategy: 'inPlace' | 'replace';
  readonly by: 'window' | 'hand';
  /** How many members have the patch when it crashes. */
  readonly patched: number;
  /** Positions among those, from 0. */
  readonly crashing: readonly number[];
  readonly moment: /** The patch starts on no member, so the first agent restores the old release. No seed draws this. */
    | 'atFirstStart'
    | 'afterMember'
    /** The next member has its command. After the last member, all wait for the cluster version. */
    | 'inNextStep'
    /** The newest member is a surplus voter. */
    | 'afterJoin'
    /** The member that the newest one replaces is leaving. */
    | 'beforeLeave'
    /** The upgrade has succeeded, and its window has not ended. */
    | 'afterUpgrade'
    | 'afterEnd';
  /** What else happens. */
  readonly trouble:
    | 'none'
    | 'stop'
    /** The operator abandons the halted upgrade, and then reads the status. */
    | 'abandonment'
    | 'lostInstance'
    | 'deadHost'
    /** The operator reads the status only after the agents have tried their repairs. */
    | 'lateOperator'
    /** The other patched members crash too, but only after the way back has revived the first ones. */
    | 'laterCrashes'
    /** Only one crashing member keeps its disk, so the cluster needs a recovery. No seed draws this. */
    | 'lostMajority';
  /** Position of the instance that is lost, among all. */
  readonly victim: number;
}

/** At most one of three or more disks is lost, so a quorum of them always survives. */
export function drawPlan(seed: number): Plan {
  const random = seeded(seed);
  const members = random.pick([3, 3, 5]);
  const strategy = random.pick(['inPlace', 'inPlace', 'replace'] as const);
  const by = strategy === 'inPlace' && random.chance(0.6) ? 'window' : 'hand';
  const patched = 1 + random.below(members);
  const certain = random.below(patched);
  const crashing = [...Array(patched).keys()].filter((position) => position === certain || random.chance(0.7));
  const moment = random.pick<Plan['moment']>([
    'afterMember',
    ...(strategy === 'replace' ? (['afterJoin', 'beforeLeave'] as const) : (['inNextStep'] as const)),
    ...(patched === members ? (['afterEnd'] as const) : []),
    ...(patched === members && by === 'window' ? (['afterUpgrade'] as const) : []),
  ]);
  const hasSucceeded = moment === 'afterEnd' || moment === 'afterUpgrade';
  const trouble = random.pick<Plan['trouble']>([
    'none',
    'lostInstance',
    'deadHost',
    ...(by === 'hand' || moment === 'afterEnd' ? (['lateOperator'] as const) : []),
    ...(crashing.length < patched ? (['laterCrashes'] as const) : []),
    ...(hasSucceeded ? [] : (['stop'] as const)),
    ...(hasSucceeded || by === 'window' ? [] : (['abandonment'] as const)),
  ]);
  return { seed, members, strategy, by, patched, crashing, moment, trouble, victim: random.below(members) };
}

const patching = { patchEtcd: true, maintenanceWindow: 'daily 23:59-23:58' };

/** The cluster has no `upgradeAlarms`. */
export function buildCluster({ members, farMembers }: Plan): TestClusterOptions {
  return {
    members: farMembers === undefined ? members : [members - farMembers, farMembers],
    etcd: old,
    // While the cluster keeps its quorum, a member's step waits for a crashing one until this timeout.
    settings: { ...patching, memberHealthyTimeoutSeconds: 180, events: false },
  };
}
