/** Random numbers from a seed. */

export interface Random {
  /** From 0 to 1, exclusive. */
  next(): number;
  /** A whole number from 0 to `count`, exclusive. */
  below(count: number): number;
  between(least: number, most: number): number;
  chance(probability: number): boolean;
  /** @throws RangeError if the list is empty */
  pick<T>(list: readonly T[]): T;
}

/** Always gives the middle of a range, so that a run does not depend on how many numbers it draws. */
export const steadySeed = 0;

/** Mulberry32 with 32 bits of state, which is enough for some thousand million seeds. */
export function seeded(seed: number): Random {
  let state = (seed * 0x9e3779b1) >>> 0;
  function next(): number {
    if (seed === steadySeed) return 0.5;
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  }
  return {
    next,
    below: (count) => Math.floor(next() * count),
    between: (least, most) => least + next() * (most - least),
    chance: (probability) => next() < probability,
    pick(list) {
      if (list.length === 0) throw new RangeError('there is nothing to pick from');
      return list[Math.floor(next() * list.length)] as (typeof list)[number];
    },
  };
}
