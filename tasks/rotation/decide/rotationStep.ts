/** Chooses the next instance of a rotation. Pure. */

import type { RotationRecord } from '#model/record/rotationRecord.ts';
import type { GroupState } from '../../aws/group.ts';
import { stayingIds } from '../../cluster/decide/groupInstances.ts';
import { findLeader, listedNames, type MemberReport } from '../../cluster/decide/memberReports.ts';
import { countInZoneOf } from '../../cluster/decide/zones.ts';
import { withBalancing } from './balancing.ts';
import {
  findSurplusInstance,
  listRemainingInstances,
  listSettledInstances,
  withCurrent,
  withReplacement,
} from './rotationRecord.ts';

export type RotationStep =
  /** A new instance replaces `old`. */
  | { readonly step: 'replace'; readonly record: RotationRecord; readonly old: string; readonly observer: string }
  /** The old member is leaving already. */
  | { readonly step: 'leave'; readonly record: RotationRecord; readonly old: string; readonly observer: string }
  | { readonly step: 'done'; readonly record: RotationRecord };

export interface RotationStepFacts {
  readonly record: RotationRecord;
  readonly group: GroupState;
  /** One report for each instance that is not terminating and not new. All members but `sick` are healthy. */
  readonly reports: readonly MemberReport[];
  /** As `findSickInstance`. */
  readonly sick?: string | null;
  /** ISO 8601 */
  readonly now: string;
}

/** @param now ISO 8601 in UTC, as `until` */
export const isLate = ({ until }: Pick<RotationRecord, 'until'>, now: string): boolean =>
  until !== undefined && now >= until;

/** Chooses the next step from the current state, and returns the record for it. */
export function decideRotationStep({
  record: stored,
  group,
  reports,
  sick = null,
  now,
}: RotationStepFacts): RotationStep {
  const { current } = stored;
  const staying = stayingIds([group]);
  // It also exists after the old instance is gone, if that was lost. It then replaces the next one.
  const newMember = findSurplusInstance(stored, group);
  const isOldGone = current !== undefined && !staying.includes(current.old);
  if (isOldGone && listedNames(reports).includes(current.old))
    return {
      step: 'leave',
      record: stored,
      old: current.old,
      observer: chooseObserver(current.old, current.newMember, reports),
    };
  const leader = findLeader(reports);
  const updated = isOldGone ? withReplacement(stored, now) : stored;
  if (newMember === null && isLate(updated, now)) return { step: 'done', record: updated };
  const record = withBalancing(updated, group, leader);
  const [old, ...later] = sortForRotation(record, group, leader).toSorted(
    (a, b) => Number(b === sick) - Number(a === sick),
  );
  // The restoration finds the surplus instance by `current`.
  if (old === undefined) return { step: 'done', record: newMember === null ? record : stored };
  const alternatives = later.filter((id) => id !== leader);
  // A new instance that was abandoned is listed until it has left. It must not be mistaken for the next new member.
  const leaving = listedNames(reports).filter((name) => !staying.includes(name));
  const known = [...listSettledInstances(stored, group), ...leaving];
  const beganAt = current?.old === old ? current.beganAt : now;
  const next = {
    old,
    known,
    beganAt,
    ...(newMember !== null && { newMember }),
    ...(alternatives.length > 0 && { alternatives }),
    ...(old === sick && { leavesFirst: true as const }),
  };
  return { step: 'replace', record: withCurrent(record, next), old, observer: chooseObserver(old, undefined, reports) };
}

/**
 * Returns the remaining instances in the order of their replacement. The leader is last, so that leadership moves only
 * once. Followers in the zone with the most instances are first, so that the new instances restore the balance.
 */
export function sortForRotation(record: RotationRecord, group: GroupState, leader: string | null): readonly string[] {
  const rank = (id: string) => (id === leader ? 1 : 0);
  return [...listRemainingInstances(record, group)].sort(
    (a, b) => rank(a) - rank(b) || countInZoneOf(group, b) - countInZoneOf(group, a),
  );
}

/** Returns a member that observes the replacement. It is the old member itself only if there is no other. */
function chooseObserver(old: string, newMember: string | undefined, reports: readonly MemberReport[]): string {
  const others = reports.map(({ instanceId }) => instanceId).filter((id) => id !== old);
  return (newMember !== undefined && others.includes(newMember) ? newMember : others[0]) ?? old;
}
