/** Replacement of instances within a hop: the release of new members, and the rotation to start or resume. Pure. */

import type { UpgradeRecord } from '#model/record/record.ts';
import type { RotationRecord } from '#model/record/rotationRecord.ts';
import type { Start } from '#model/record/start.ts';
import { getHopFacts } from '#model/versions/hops.ts';
import { parseMinor } from '#model/versions/versions.ts';
import { getMachineName } from '../../executions/decide/executionNames.ts';
import type { Admission, Hop } from '../tasks.ts';

/**
 * Returns how a new member starts. In the hop to 3.0, it joins with the old release and changes after it has caught up
 * (etcd issue 5664).
 */
export function chooseJoinStart({ kind, from, to, snapshotCount, v2Api }: Hop): Start {
  const minor = parseMinor(to);
  const swapOnly = kind === 'minor' && minor !== null && getHopFacts(minor).swapOnly !== undefined;
  return { version: swapOnly ? from : to, snapshotCount: swapOnly ? 0 : snapshotCount, v2Api };
}

/**
 * Returns the rotation of a hop. Each hop of an upgrade has one, so that a resumed upgrade also resumes its rotation.
 * A rollback begins a new one, since its plan names the instances that are left.
 */
export function planAdmission(
  { to, replaces }: Hop,
  { beganAt, until, pauseBetweenMembersSeconds = 0 }: UpgradeRecord,
  rotation: RotationRecord | null,
): Pick<Admission, 'request' | 'plan'> {
  const reason = `upgrade of ${beganAt} to etcd ${to}`;
  const request = { reason, instances: 'all', pauseBetweenMembersSeconds, dryRun: false } as const;
  if (replaces) return { request: { ...request, instances: replaces, isRollback: true }, plan: { resumedFrom: null } };
  // The rotation ends at that time, and `chooseMember` then halts the upgrade.
  return {
    request: { ...request, ...(until !== undefined && { until }) },
    plan: { resumedFrom: rotation?.reason === reason ? rotation.beganAt : null },
  };
}

/** Returns whether a rotation belongs to this upgrade. */
export function belongsToUpgrade({ execution, beganAt }: RotationRecord, upgrade: UpgradeRecord | null): boolean {
  if (upgrade === null || upgrade.endedAt !== undefined) return false;
  return getMachineName(execution) === 'RollingUpgrade' && beganAt >= upgrade.beganAt;
}
