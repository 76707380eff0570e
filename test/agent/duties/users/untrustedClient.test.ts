/** `SEEDS=1-5000 npm test -- FILE` runs more seeds. */

import { expect, test } from '@jest/globals';
import { chooseSeeds, listSeeds } from '../../../seeds.ts';
import { createAuthModel } from './authModel.ts';
import { runUntrustedClient } from './untrustedClientRun.ts';

const seeds = chooseSeeds(listSeeds(1, 100), 100);

test('a client with one certificate gets no right that it was not given', async () => {
  const total = { checks: 0, accepted: 0 };
  for (const seed of seeds) {
    const { checks, accepted } = await runUntrustedClient(createAuthModel(), seed, 50);
    total.checks += checks;
    total.accepted += accepted;
  }
  // Otherwise a status that is never clean, or a client that never succeeds, would pass.
  expect(Math.min(total.checks, total.accepted)).toBeGreaterThan(5 * (seeds.length - 1));
}, 3_600_000);
