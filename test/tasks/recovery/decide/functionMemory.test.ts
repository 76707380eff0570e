import { expect, test } from '@jest/globals';
import { estimateMemoryToRestore } from '../../../../tasks/recovery/decide/functionMemory.ts';

test('the bytes that random ids add to a log do not change the estimate of the memory', () => {
  const estimate = (logBytes: number) => estimateMemoryToRestore({ databaseBytes: 807, logBytes });
  expect(estimate(1_192)).toBe(estimate(1_184));
  expect(estimate(100e6) - estimate(1_184)).toBeGreaterThan(200e6);
});
