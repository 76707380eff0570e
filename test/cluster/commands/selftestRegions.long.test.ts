/** `etcd-appliance selftest` in two regions. */

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { TestCluster } from '../support/cluster.ts';
import {
  closeOwnCluster,
  createOwnCluster,
  expectOnlyOwnCluster,
  reportOfRun,
  second,
  start,
  stepsThat,
} from './selftestAccount.ts';

let own: TestCluster;
beforeAll(async () => {
  own = await createOwnCluster();
});
afterAll(closeOwnCluster);

test('in two regions, it migrates, continues after a failed step, and deletes the stacks of both', async () => {
  const { disturbances } = own.localAws.services;
  const denial = { code: 'AccessDeniedException', statusCode: 400, message: 'denied by a policy' };
  disturbances.add({ service: 'events', operation: 'PutRule', caller: /user\/operator/, kind: 'error', ...denial });
  const selftest = await start(['--second-region', second]);
  const report = await reportOfRun(selftest, ['window']).finally(() => disturbances.removeAll());
  expect(stepsThat('skipped', report)).toEqual([]);
  expect(stepsThat('passed', report)).toContain('migrate');
  expect(report).toMatch(/replaced 3 instances.*## Failure in: window.*denied by a policy.*Status after/s);
  await expectOnlyOwnCluster(selftest.name);
});
