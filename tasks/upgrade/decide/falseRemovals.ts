/**
 * A cluster that went from 3.4 to 3.5 without a v3 write can have running members marked as removed (hops.ts: `v3Key`).
 * A member with 3.6 rejects them, and they stop. New members have new ids, so a rotation makes the marks true. Pure.
 */

import type { Wording } from '#model/reports/findings.ts';
import { toStart } from '#model/reports/wayOut.ts';
import { parseMinor } from '#model/versions/versions.ts';
import type { Hop } from '../tasks.ts';
import type { UpgradeFacts } from './upgradeFacts.ts';

const reachesThreeSix = (hops: readonly Hop[]): boolean =>
  hops.some(({ kind, to }) => kind === 'minor' && parseMinor(to) === '3.6');

/** Returns why no member may start 3.6; null if nothing is known against it. */
export function whyMembersWouldBeRejected({ surveys, lock }: UpgradeFacts, hops: readonly Hop[]): Wording | null {
  const marked = [...new Set(surveys.flatMap(({ survey }) => survey?.markedAsRemoved ?? []))];
  if (marked.length === 0 || !reachesThreeSix(hops)) return null;
  // The refusal of a halted upgrade ends with its ways out (haltFacts.ts).
  const when = lock?.holder === undefined ? '' : ', once the lock is free and no member runs 3.6';
  return {
    text: `etcd's database wrongly marks ${marked.join(', ')} as removed, so etcd 3.6 would reject them`,
    ways: [
      toStart(`replace the members before the upgrade${when}`, 'RotateInstances', { reason: 'marked as removed' }),
    ],
  };
}

export function warnOfUnreadMarks({ surveys }: UpgradeFacts, hops: readonly Hop[]): readonly string[] {
  if (!reachesThreeSix(hops)) return [];
  return surveys.flatMap(({ instanceId, survey }) =>
    survey?.marksProblem === undefined
      ? []
      : `it is unknown whether the database of ${instanceId} marks running members as removed (${survey.marksProblem}): see docs/runbook.md#upgrade-not-possible`,
  );
}
