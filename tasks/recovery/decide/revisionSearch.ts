/** Finds the log entry that wrote a revision. Pure. */

/**
 * Returns the index of an entry after which the store has this revision; null if there is none. Restores as few states
 * as possible: each entry raises the revision by at most one, and most entries do.
 * @param begin an entry before it. Its revision may be too high by a few
 * @param last index of the last entry
 * @param revisionAt restores the state after an entry
 */
export async function searchIndexOfRevision(
  revision: number,
  begin: { readonly index: number; readonly revision: number },
  last: number,
  revisionAt: (index: number) => Promise<number>,
): Promise<number | null> {
  let [low, high] = [begin, last];
  for (let halves = false; low.index < high; halves = !halves) {
    const least = Math.min(high, low.index + Math.max(1, revision - low.revision));
    const index = halves ? Math.floor((least + high) / 2) : least;
    const found = await revisionAt(index);
    if (found === revision) return index;
    if (found < revision) low = { index, revision: found };
    else high = index - 1;
  }
  return null;
}
