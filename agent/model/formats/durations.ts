/** Reads durations as people type them. Pure. */

export const durationUnits = {
  ms: { ms: 1, word: 'milliseconds', form: /^(ms|msecs?|milliseconds?)$/i },
  s: { ms: 1_000, word: 'seconds', form: /^(s|secs?|seconds?)$/i },
  // Some tools read a capital M as months.
  m: { ms: 60_000, word: 'minutes', form: /^(m|[Mm]ins?|[Mm]inutes?)$/ },
  h: { ms: 3_600_000, word: 'hours', form: /^(h|hrs?|hours?)$/i },
  d: { ms: 86_400_000, word: 'days', form: /^(d|days?)$/i },
} as const;

/** Longer texts are no times, and are not searched. */
export const longestTimeText = 100;

/** Reads "90s", "1h30m" or "1.5 hours". Returns NaN for other texts. */
export function parseMilliseconds(text: string): number {
  const part = /(\d+(?:\.\d+)?) *([a-z]+) */gi;
  if (text === '' || text.length > longestTimeText || text.replaceAll(part, '') !== '') return Number.NaN;
  const parts = [...text.matchAll(part)].map(
    ([, amount, unit = '']) =>
      Number(amount) * (Object.values(durationUnits).find(({ form }) => form.test(unit))?.ms ?? NaN),
  );
  // 1.1 * 3600000 is not whole in floating point.
  return Number(parts.reduce((sum, ms) => sum + ms).toFixed(3));
}
