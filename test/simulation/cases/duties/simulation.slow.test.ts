/**
 * Simulated clusters, each with 200 operations from its seed. `npm run simulate -- --duties` runs more of them.
 */

import { describe, expect, test } from '@jest/globals';
import { chooseSeeds, listSeeds } from '../../../seeds.ts';
import { simulate, versions } from '../../machinery/duties/simulate.ts';
import { putBackWhileOthersAreAway } from '../../machinery/oldDisks.ts';

const fixedSeeds = listSeeds(1, 30);
const happenings = [
  ...['adds', 'removes', 'promotes', 'killEtcd', 'killAgent', 'crashAtChange', 'reboot', 'loseInstance', 'terminate'],
  ...[
    'scale',
    'wipeDisk',
    'corruptDisk',
    'putBackDisk',
    'pauseSomething',
    'partition',
    'cutFromAws',
    'disturb',
    'deny',
  ],
  ...['stepClock', 'slowCatchUp', 'moveLeadership', 'holdLock', 'stopsBeforeRemoval'],
];

const results = new Map<number, ReturnType<typeof simulate>>();

/** Runs a seed, unless another test has run it. */
function simulateOnce(seed: number): ReturnType<typeof simulate> {
  const result = results.get(seed) ?? simulate({ seed });
  results.set(seed, result);
  return result;
}

describe('a simulated cluster through 200 random operations', () => {
  test.each(chooseSeeds(fixedSeeds, 100))('keeps all guarantees, seed %i', async (seed) => {
    const { violations } = await simulateOnce(seed);
    const replay = `npm run simulate -- --duties --seed ${seed} --trace`;
    expect({ replay, violations }).toEqual({ replay, violations: [] });
  });

  test('loses no acknowledged write if a disk is rolled back while the other members are down, 100 seeds', async () => {
    for (let seed = 1; seed <= 100; seed++) {
      const result = await simulate({ seed, operations: 2, only: putBackWhileOthersAreAway, members: 3 });
      expect({ seed, violations: result.violations }).toEqual({ seed, violations: [] });
    }
  });

  test('is reproduced by its seed', async () => {
    const [once, again] = [await simulate({ seed: 4, keepTrace: true }), await simulate({ seed: 4, keepTrace: true })];
    expect(once.trace.length).toBeGreaterThan(200);
    expect(again.trace).toEqual(once.trace);
  });

  test('runs versions with and without learners, and includes every kind of fault', async () => {
    const counts = new Map<string, number>();
    const seen = new Set<string>();
    for (const seed of fixedSeeds) {
      const result = await simulateOnce(seed);
      seen.add(result.version);
      for (const [what, count] of result.counts) counts.set(what, (counts.get(what) ?? 0) + count);
    }
    expect([...seen].every((version) => versions.includes(version))).toBe(true);
    expect(seen.size).toBeGreaterThan(3);
    const never = happenings.filter((what) => !counts.has(what));
    expect(never).toEqual([]);
  });
});
