/** Formats the ways out of a halted execution. Pure. */

/** @param ways as readWayLines */
export function waysOutLines(ways: readonly string[]): readonly string[] {
  return ways.length === 0 ? [] : ['To continue, run one of', ...ways];
}
