import { expect, test } from '@jest/globals';
import { plainHop } from '../../../../tasks/upgrade/decide/hop.ts';
import { type DurationFacts, estimateHops, sumSeconds } from '../../../../tasks/upgrade/decide/upgradeDuration.ts';

const [minor, patch] = [plainHop('minor', '3.5.36', '3.6.17'), plainHop('patch', '3.5.31', '3.5.32')];
const running = (...versions: string[]) => versions.map((version) => ({ member: 'i-1', version, leads: false }));
const usual: DurationFacts = {
  order: running('3.5.36', '3.5.36', '3.5.36'),
  strategy: 'inPlace',
  pauseBetweenMembersSeconds: 0,
  dataBytes: 20_000,
  recordTtlSeconds: 10,
};
const estimate = (changes: Partial<DurationFacts>, hops = [minor]) => estimateHops(hops, { ...usual, ...changes });
const added = (changes: Partial<DurationFacts>) => sumSeconds(estimate(changes)) - sumSeconds(estimate({}));

test('each drain and each pause counts', () => {
  expect(added({ recordTtlSeconds: 70 })).toBe(3 * 60);
  expect(added({ hasLoadBalancer: true })).toBeGreaterThan(3 * 120);
  expect(added({ pauseBetweenMembersSeconds: 600 })).toBe(3 * 600);
  expect(added({ strategy: 'replace' })).toBeGreaterThan(3 * 60);
});

test('large data mostly lengthens the backup, which a patch does not have', () => {
  const [ofPatch, ofMinor] = estimate({ dataBytes: 3e9 }, [patch, minor]);
  expect(ofPatch?.backupSeconds).toBe(0);
  expect(ofMinor?.backupSeconds).toBeGreaterThan(added({ dataBytes: 3e9 }) / 2);
});

test('a member that is done has no step, and one that joins with 2.3 has two', () => {
  expect(estimate({ order: running('3.6.17', '3.6.17', '3.5.36') })[0]?.memberSeconds).toHaveLength(1);
  expect(estimate({ strategy: 'replace' }, [plainHop('minor', '2.3.7', '3.0.17')])[0]?.memberSeconds).toHaveLength(6);
});
