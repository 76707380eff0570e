/** Debounces evidence: a claim counts once it has held for some time without contradiction. */

export interface Confirmations {
  /**
   * @param holds whether the claim holds now
   * @param forMs default: 5 s
   * @returns whether it has held for long enough
   */
  confirmed(id: string, holds: boolean, forMs?: number): boolean;
}

/** How long a claim must hold, in milliseconds. */
export const confirmMs = 5_000;

/** A claim that was not checked for this long starts again: both observations could be the same kind of error. */
export const forgottenMs = 30_000;

/** @param nowMs a monotonic clock */
export function createConfirmations(nowMs: () => number): Confirmations {
  const since = new Map<string, { readonly firstMs: number; readonly lastMs: number }>();
  return {
    confirmed(id, holds, forMs = confirmMs) {
      if (!holds) {
        since.delete(id);
        return false;
      }
      const lastMs = nowMs();
      const before = since.get(id);
      const firstMs = before === undefined || lastMs - before.lastMs > forgottenMs ? lastMs : before.firstMs;
      since.set(id, { firstMs, lastMs });
      return lastMs - firstMs >= forMs;
    },
  };
}
