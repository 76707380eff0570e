/** A whole run of `etcd-appliance selftest`. */

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { TestCluster } from '../support/cluster.ts';
import {
  closeOwnCluster,
  createOwnCluster,
  expectOnlyOwnCluster,
  lateDrills,
  reportOfRun,
  start,
  stepsThat,
} from './selftestAccount.ts';

let own: TestCluster;
beforeAll(async () => {
  own = await createOwnCluster();
});
afterAll(closeOwnCluster);

test('a whole run with a preset passes, measures AWS, leaves nothing, and does not change the other cluster', async () => {
  const selftest = await start([], { preset: 'development' });
  const report = await reportOfRun(selftest);
  expect(stepsThat('skipped', report)).toEqual(['rotate']);
  expect([...stepsThat('passed', report), ...lateDrills(report)]).toEqual(
    expect.arrayContaining([
      'gateway user',
      'window',
      'upgrade',
      'drill crash',
      'drill freeze',
      'drill terminate',
      'restore',
      'alarm',
      'events',
      'stop and start',
      'clean up',
    ]),
  );
  expect(report).toMatch(/region: eu-west-1.*earlier image.*KMS key \S+ which is free until AWS deletes it/s);
  // The rotation replaces a fourth instance if the first three leave the zones unbalanced.
  expect(report).toMatch(/becomes a voter .*\| [34] \| \w+ \|/);
  expect(report).not.toContain('not measured');
  expect(report).not.toContain(own.localAws.context.account);
  expect(selftest.temporary()).toEqual([]);
  await expectOnlyOwnCluster(selftest.name);
});
