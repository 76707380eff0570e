/** `SEEDS=1-5000 npm test -- FILE` runs more seeds. */
import { expect, test } from '@jest/globals';
import { createAuthModel } from './authModel.ts';
import { runUntrustedClient } from './untrustedClientRun.ts';

const [first = 1, last = first] = (process.env.SEEDS ?? '1-100').split('-').map(Number);

test('a client with one certificate gets no right that it was not given', async () => {
  const total = { checks: 0, accepted: 0 };
  for (let seed = first; seed <= last; seed++) {
    const { checks, accepted } = await runUntrustedClient(createAuthModel(), seed, 50);
    total.checks += checks;
    total.accepted += accepted;
  }
  // Otherwise a status that is never clean, or a client that never succeeds, would pass.
  expect(Math.min(total.checks, total.accepted)).toBeGreaterThan(5 * (last - first));
}, 3_600_000);
