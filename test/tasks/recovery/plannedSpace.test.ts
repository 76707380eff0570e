/** Data that is too large for the volume: which recoveries are refused, and which only get a warning. */
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { planSpace } from '../../../tasks/recovery/planning/dataChecks.ts';
import { stubVariable, unstubVariables } from '../../environment.ts';
import { partly } from '../../partly.ts';

const limits = { quotaMiB: 8_192, dataVolumeGiB: 2, recoveryStorageMiB: 10_240 };
const size = { databaseBytes: 4 * 1024 ** 3, logBytes: 0 };
const to = '2026-12-17T10:00:00Z';

beforeEach(() => stubVariable('RECOVERY_LIMITS', JSON.stringify(limits)));
afterEach(unstubVariables);

function plan(facts: object) {
  return planSpace(
    partly({ cluster: 'etcd', request: { to: null }, from: null, isContinued: false, ...facts }),
    partly({ size }),
  );
}

test.each([
  ['the newest state', {}],
  ['a recovery that has begun', { request: { to }, isContinued: true }],
  ['a request that ignores the space', { request: { to, ignore: ['space'] } }],
])('%s only gets a warning', async (_what, facts) => {
  expect((await plan(facts)).warnings).toContainEqual(expect.stringContaining('dataVolumeGiB'));
});

test.each([
  ['an earlier state', { request: { to } }],
  ['an undo', { from: [{}] }],
])('%s is refused', async (_what, facts) => {
  await expect(plan(facts)).rejects.toMatchObject({ name: 'PreflightFailed' });
});
