/**
 * Estimates the remaining time of an upgrade. Measured members correct the plan's time for members, and a measured
 * backup that for backups. Neither says anything about the other. Pure.
 */
import { sumSeconds } from '../../../tasks/upgrade/decide/upgradeDuration.ts';
import type { HopEstimate } from '../../../tasks/upgrade/tasks.ts';
import { currentHop, type HopProgress, type Progress } from './progress.ts';

/**
 * Returns milliseconds from `nowMs` on. Null if the time is unknown, or the upgrade has ended.
 * @param backupLeftMs of a running backup, by its progress
 */
export function remainingMs(progress: Progress, nowMs: number, backupLeftMs: number | null = null): number | null {
  const { plan, hops, remaining, outcome, backup } = progress;
  const planned = plan?.estimates ?? [];
  if (outcome !== null || planned.length === 0) return null;
  const factor = measureMembers(hops, planned);
  const corrected = planned.map((hop) => ({
    ...hop,
    memberSeconds: hop.memberSeconds.map((seconds) => seconds * factor),
    backupSeconds: hop.backupSeconds > 0 && backup.lastMs !== null ? backup.lastMs / 1_000 : hop.backupSeconds,
  }));
  const [next, ...later] = corrected.slice(Math.max(0, planned.length - (remaining ?? planned.length)));
  if (next === undefined) return 0;
  const hop = currentHop(progress);
  if (hop === null) return Math.round(1_000 * sumSeconds([next, ...later]));
  const backupMs = backupLeftMs ?? estimateBackupMs(next, hop, backup, nowMs);
  return Math.round(backupMs + estimateMembersMs(next, hop, nowMs) + 1_000 * (next.otherSeconds + sumSeconds(later)));
}

/** Short steps have no estimate of their own. */
const graceMs = 10_000;

/** Returns whether the running step has used up its time. The estimate then no longer falls, and says nothing. */
export function isOverdue(progress: Progress, nowMs: number): boolean {
  const earlierMs = nowMs - graceMs;
  return earlierMs >= progress.doingSinceMs && remainingMs(progress, earlierMs) === remainingMs(progress, nowMs);
}

/** Returns the time that the members have taken, as a multiple of the planned one. */
function measureMembers(hops: readonly HopProgress[], planned: readonly HopEstimate[]): number {
  let [measuredMs, plannedMs] = [0, 0];
  for (const { number, of, members } of hops)
    for (const [index, { beganAtMs, endedAtMs, downMs }] of members.entries()) {
      const seconds = planned.at(number - of - 1)?.memberSeconds[index];
      // A member that was not down had the release already.
      if (endedAtMs === null || seconds === undefined || downMs === 0) continue;
      measuredMs += endedAtMs - beganAtMs;
      plannedMs += seconds * 1_000;
    }
  return plannedMs === 0 ? 1 : measuredMs / plannedMs;
}

function estimateBackupMs(
  { backupSeconds }: HopEstimate,
  hop: HopProgress,
  backup: Progress['backup'],
  nowMs: number,
): number {
  if (hop.members.length > 0) return 0;
  if (backup.beganAtMs < hop.beganAtMs) return backupSeconds * 1_000;
  return backup.runs ? Math.max(0, backupSeconds * 1_000 - (nowMs - backup.beganAtMs)) : 0;
}

/** A slow member takes no time from the following ones. */
function estimateMembersMs(
  { memberSeconds, pauseSeconds }: HopEstimate,
  { members }: HopProgress,
  nowMs: number,
): number {
  const leftOf = (seconds: number, sinceMs: number) => Math.max(0, seconds * 1_000 - (nowMs - sinceMs));
  const each = memberSeconds.map((seconds, index) => {
    const { beganAtMs = nowMs, endedAtMs = null } = members[index] ?? {};
    return endedAtMs === null ? leftOf(seconds, beganAtMs) + pauseSeconds * 1_000 : leftOf(pauseSeconds, endedAtMs);
  });
  return each.reduce((sum, ms) => sum + ms, 0);
}
