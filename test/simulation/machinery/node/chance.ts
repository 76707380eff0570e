/** Random numbers of simulated processes, which follow the seed. */
import type { Random } from '../random.ts';

export interface Chance {
  readonly Math: Math;
  /** Functions of `node:crypto`. Keys and certificates stay random: nothing depends on their values. */
  readonly crypto: object;
}

/** @param isSteady whether `random` always gives the same number. Bytes then begin with a counter, so that ids ascend */
export function chanceOf(random: Random, isSteady: boolean): Chance {
  let count = 0x800000;
  function randomBytes(size: number): Buffer {
    const bytes = Buffer.from(Array.from({ length: size }, () => random.below(256)));
    if (isSteady) bytes.writeUIntBE(++count, 0, 3);
    return bytes;
  }
  return {
    Math: Object.create(Math, { random: { value: () => random.next() } }),
    crypto: {
      randomBytes,
      randomUUID: () =>
        randomBytes(16)
          .toString('hex')
          .replace(/^(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-4$3-8$4-'),
      randomInt: (first: number, second?: number) =>
        second === undefined ? random.below(first) : first + random.below(second - first),
    },
  };
}
