import { expect, test } from '@jest/globals';
import type { Description } from '../../../../../agent/protocol.ts';
import { describeFullDatabase, ofDatabases } from '../../../../../infra/cli/status/problems/databases.ts';
import { partly } from '../../../../partly.ts';

const mebibyte = 1024 ** 2;
/** @param sizes MiB of a quota of 1,000 */
const agents = (...sizes: number[]) =>
  sizes.map((size, at) =>
    partly<Description>({
      instanceId: `i-${at + 1}`,
      answersReads: size > 0,
      database: { bytes: size * mebibyte, inUseBytes: size * mebibyte, quotaBytes: 1_000 * mebibyte },
    }),
  );

test('one member near the quota is named with the likely cause', () => {
  expect(ofDatabases(agents(100, 850, 100))).toEqual([
    { heading: 'database-near-quota', text: expect.stringMatching(/85 % on i-2; .*i-2 .*snapshot/) },
  ]);
});

test('a member that does not serve yet contradicts no other', () => {
  expect(ofDatabases(agents(850, 850, 0))[0]?.text).not.toMatch(/snapshot/);
});

test.each([
  [[999, 990, 995], true],
  [[100, 999, 100], false],
  [[100, 100, 100], false],
  [[999], false],
])('under NOSPACE with %j, the advice to delete keys is %s', (sizes, advises) => {
  expect(describeFullDatabase(agents(...sizes)).includes('delete keys')).toBe(advises);
});
