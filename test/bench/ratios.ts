/** Compares the durations of requests in alternating periods, so that the machine's own pauses hit both sides. */

/** Durations in milliseconds, of two periods that follow each other. */
export interface Round {
  readonly measured: readonly number[];
  readonly baseline: readonly number[];
}

/** @param share such as 0.99 */
export function poolQuantiles(rounds: readonly Round[], share: number): Record<keyof Round, number> {
  function pool(side: keyof Round): number {
    const times = Float64Array.from(rounds.flatMap((round) => round[side])).sort();
    return times[Math.ceil(share * times.length) - 1] ?? Number.NaN;
  }
  return { measured: pool('measured'), baseline: pool('baseline') };
}

/** Returns the 95 % interval of the ratio. Bootstraps whole rounds, since the requests of one depend on each other. */
export function describeRatioInterval(rounds: readonly Round[], share: number): string {
  if (rounds.length < 2) return 'unknown with one round';
  const ratios = Array.from({ length: 1_000 }, () => {
    const drawn = rounds.map(() => rounds[Math.floor(Math.random() * rounds.length)] as Round);
    const { measured, baseline } = poolQuantiles(drawn, share);
    return measured / baseline;
  }).sort((a, b) => a - b);
  return [ratios[25], ratios[974]].map((one) => one?.toFixed(2)).join(' to ');
}
