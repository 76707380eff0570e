/** Chooses the words for the direction of an upgrade. The states say "upgrade" in every direction. Pure. */

import { compareVersions, parseVersion } from '#model/versions/versions.ts';
import type { Hop, UpgradePlan } from '../tasks.ts';

export type Direction = 'upgrade' | 'downgrade' | 'rollback';

export const directionWords = {
  upgrade: { noun: 'Upgrade', verb: 'upgrade', title: 'Upgrade', done: 'Upgraded' },
  downgrade: { noun: 'Downgrade', verb: 'downgrade', title: 'Downgrade', done: 'Downgraded' },
  rollback: { noun: 'Rollback', verb: 'roll back', title: 'Roll back', done: 'Rolled back' },
} as const;

/** A plan, a hop, or any two releases. */
interface Way extends Pick<Hop, 'from' | 'to'> {
  readonly kind?: Hop['kind'] | undefined;
  readonly hops?: readonly Way[];
}

/** A rollback undoes a halted hop. Any other way to an older release is a downgrade, also within a minor. */
export function findDirection({ from, to, kind, hops: [first] = [] }: Way): Direction {
  // A plan that only finishes a hop begins at its target.
  if (first !== undefined && (first.kind === 'rollBack' || from === to)) return findDirection(first);
  if (kind === 'rollBack') return 'rollback';
  return parseVersion(from) && parseVersion(to) && compareVersions(to, from) < 0 ? 'downgrade' : 'upgrade';
}

/** Returns whether every member already runs the release, and no halted upgrade is left to end. */
export function isIdle({ hops, resumedFrom, order }: UpgradePlan): boolean {
  // The plan of an abandonment has no members.
  return hops.length === 0 && resumedFrom === null && order.length > 0;
}

/** Returns the result of a plan that has been carried out, in place of the name of the final state. */
export function describeEnd(plan: UpgradePlan): string {
  return isIdle(plan) ? 'Nothing to do' : `Cluster ${directionWords[findDirection(plan)].done.toLowerCase()}`;
}
