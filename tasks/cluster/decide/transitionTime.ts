/**
 * Returns when an instance was stopped or terminated, in ISO 8601; null if EC2 does not tell.
 * @param reason EC2's StateTransitionReason, such as `User initiated (2026-06-23 10:39:15 GMT)`
 */
export function parseTransitionTime(reason = ''): string | null {
  const [, day, time] = /\((\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d) GMT\)/.exec(reason) ?? [];
  return day === undefined ? null : `${day}T${time}Z`;
}
