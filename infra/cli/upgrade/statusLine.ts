/** Formats the line below the steps of an upgrade. Pure. */

import { directionWords, findDirection } from '../../../tasks/upgrade/decide/direction.ts';
import { anyMemberUpgrade } from '../../../workflows/states/stateNames.ts';
import type { ShownWait } from '../executions/waitLines.ts';
import { aboutText, clockText, durationText } from '../shared/text.ts';
import { isOverdue, remainingMs } from './estimate.ts';
import { currentHop, currentMember, type Progress } from './progress.ts';
import { describeHop } from './way.ts';

/** Returns the status line. Pure. */
export function statusLine(
  progress: Progress,
  startedAtMs: number,
  nowMs: number,
  backupLeftMs: number | null = null,
  wait: ShownWait | null = null,
): string {
  if (wait?.isBlocked) return `${clockText(nowMs - startedAtMs)} · waiting for ${wait.text}`;
  const isUnknown = progress.doing !== null && backupLeftMs === null && isOverdue(progress, nowMs);
  const hop = currentHop(progress);
  const member = currentMember(progress);
  const where = hop === null ? [] : [`hop ${hop.number} of ${hop.of}, ${describeHop(hop)}`];
  const what = member === null ? [] : [member.member];
  const isAtMember = hop !== null && progress.doing === anyMemberUpgrade;
  const doing = isAtMember ? `${directionWords[findDirection(hop)].title} the member` : progress.doing;
  return [
    clockText(nowMs - startedAtMs),
    ...where,
    ...what,
    doing ?? 'Starting',
    ...(isUnknown ? [`for ${durationText(nowMs - progress.doingSinceMs)}`] : leftText(progress, nowMs, backupLeftMs)),
  ].join(' · ');
}

/** Returns `about 35 s left`, if the remaining time is known. Pure. */
export function leftText(progress: Progress, nowMs: number, backupLeftMs: number | null = null): readonly string[] {
  const ms = remainingMs(progress, nowMs, backupLeftMs);
  return ms === null ? [] : [`about ${aboutText(ms)} left`];
}
