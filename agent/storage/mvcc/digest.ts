/**
 * A digest that tells whether two values of the same length are equal, within one process.
 *
 * A call of SHA-256 takes longer than all other work for a small write. A small value therefore gets two sums of its
 * 16-bit words, each word times a random factor (a universal hash; Carter and Wegman, 1979). Whatever bytes a client
 * chooses, two different values have the same sum with a probability of at most 2^-28, and both sums with 2^-56.
 */
import { hash, randomInt } from 'node:crypto';

export const digestBytes = 16;

/** The sums stay exact: 2^9 words of 16 bits, times factors of 28 bits, are below 2^53. */
const mostSummedBytes = 1_024;
const factors = Float64Array.from({ length: mostSummedBytes }, () => randomInt(2 ** 28));

export function writeDigest(value: Buffer, target: Buffer, at: number): void {
  const { length } = value;
  if (length > mostSummedBytes) return void target.write(hash('sha256', value, 'binary'), at, digestBytes, 'latin1');
  let first = 0;
  let second = 0;
  for (let byte = 0; byte < length; byte += 2) {
    const word = (value[byte] as number) | (byte + 1 < length ? (value[byte + 1] as number) << 8 : 0);
    first += word * (factors[byte] as number);
    second += word * (factors[byte + 1] as number);
  }
  target.writeDoubleLE(second, target.writeDoubleLE(first, at));
}
