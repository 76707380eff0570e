/** Compares the durations of requests in alternating periods, so that the machine's own pauses hit both sides. */

/** Durations in milliseconds, of two periods that follow each other. */
export interface Round {
  readonly measured: readonly number[];
  readonly baseline: readonly number[];
}

type SortedRound = Readonly<Record<keyof Round, Float64Array>>;

function sortRound({ measured, baseline }: Round): SortedRound {
  return { measured: new Float64Array(measured).sort(), baseline: new Float64Array(baseline).sort() };
}

/** @param share such as 0.99 */
export function poolQuantiles(rounds: readonly Round[], share: number): Record<keyof Round, number> {
  return poolSorted(rounds.map(sortRound), share);
}

/** Sorts only the longest requests of each round, because an interval needs this a thousand times. */
function poolSorted(rounds: readonly SortedRound[], share: number): Record<keyof Round, number> {
  function pool(side: keyof Round): number {
    const count = rounds.reduce((sum, round) => sum + round[side].length, 0);
    const fromEnd = count - Math.ceil(share * count) + 1;
    const longest = new Float64Array(fromEnd * rounds.length);
    for (const [index, round] of rounds.entries()) longest.set(round[side].subarray(-fromEnd), index * fromEnd);
    return count === 0 ? Number.NaN : (longest.sort().at(-fromEnd) ?? Number.NaN);
  }
  return { measured: pool('measured'), baseline: pool('baseline') };
}

/** Returns the 95 % interval of the ratio. Bootstraps whole rounds, since the requests of one depend on each other. */
export function describeRatioInterval(rounds: readonly Round[], share: number): string {
  if (rounds.length < 2) return 'unknown with one round';
  const sorted = rounds.map(sortRound);
  const ratios = Array.from({ length: 1_000 }, () => {
    const drawn = sorted.map(() => sorted[Math.floor(Math.random() * sorted.length)] as SortedRound);
    const { measured, baseline } = poolSorted(drawn, share);
    return measured / baseline;
  }).sort((a, b) => a - b);
  return [ratios[25], ratios[974]].map((one) => one?.toFixed(2)).join(' to ');
}
