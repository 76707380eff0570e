/** Finds the log entry that wrote a revision. Pure. */

/**
 * Returns the index of an entry after which the store has this revision; null if there is none. Restores as few states
 * as possible: each entry raises the revision by at most one, and most entries do.
 * @param begin an entry that is probably before it, with an estimate of its revision. A restore ends at it or earlier only
 * if later entries prove to have higher revisions, and then not before the last entry with this revision
 * @param last index of the last entry
 * @param restoreRevision restores the state after an entry, and returns its revision
 */
export async function searchIndexOfRevision(
  revision: number,
  begin: { readonly index: number; readonly revision: number },
  last: number,
  restoreRevision: (index: number) => Promise<number>,
): Promise<number | null> {
  let low = begin;
  let high = last;
  // The steps alternate: the earliest entry that can have the revision, then the middle of what is left.
  for (let bisects = false; low.index < high; bisects = !bisects) {
    const earliestPossible = Math.min(high, low.index + Math.max(1, revision - low.revision));
    const index = bisects ? Math.floor((earliestPossible + high) / 2) : earliestPossible;
    const restored = await restoreRevision(index);
    if (restored === revision) return index;
    if (restored < revision) low = { index, revision: restored };
    else high = index - (restored - revision);
  }
  // No restore has confirmed the beginning: its revision has lagged behind its index.
  while (low === begin && high > 0) {
    const restored = await restoreRevision(high);
    if (restored <= revision) return restored === revision ? high : null;
    high -= restored - revision;
  }
  return null;
}
