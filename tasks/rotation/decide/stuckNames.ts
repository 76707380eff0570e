/** Stops a rotation whose new members get no names: it would end with all names at terminated instances. Pure. */
import type { RotationRecord } from '#model/record/rotationRecord.ts';
import type { MemberReport } from '../../cluster/decide/memberReports.ts';
import { listStaleNameProblems, listStrandedNames } from '../../cluster/decide/staleNames.ts';

/** Returns why the names do not follow the members. A replacement in progress is completed. */
export function stuckNamesProblems(
  { instances, replaced, current }: Pick<RotationRecord, 'instances' | 'replaced' | 'current'>,
  reports: readonly MemberReport[],
): readonly string[] {
  if (current !== undefined) return [];
  if (replaced.length > 0) return listStaleNameProblems(reports);
  // The first new instance may be the cure, but not for a name that an earlier rotation has left behind. A single
  // instance may be sick or about to be retired, so its replacement always begins.
  return instances.length > 1 ? listStrandedNames(reports) : [];
}
