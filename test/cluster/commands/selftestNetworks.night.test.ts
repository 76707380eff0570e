/** `npm run selftest` in an existing VPC, and in two regions. */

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

test("with a load balancer in the other cluster's VPC, it changes nothing that it has not created", async () => {
  const { vpcs, elb } = own.localAws.services;
  const [{ vpcId = '' } = {}] = vpcs.vpcs.all();
  elb.timing.leastDrainMs = 0;
  const selftest = await start(['--vpc', vpcId, '--load-balancer']);
  const report = await reportOfRun(selftest);
  expect(report).toMatch(/and the load balancer.*drains a target .*\| 3 \| \w+ \|/s);
  expect(report).not.toContain(vpcId);
  await expectOnlyOwnCluster(selftest.name);
});

test('in two regions, it continues after a failed step, and deletes the stacks of both', async () => {
  const { disturbances } = own.localAws.services;
  const denial = { code: 'AccessDeniedException', statusCode: 400, message: 'denied by a policy' };
  disturbances.add({ service: 'events', operation: 'PutRule', caller: /user\/operator/, kind: 'error', ...denial });
  const selftest = await start(['--second-region', second]);
  const report = await reportOfRun(selftest, ['window']).finally(() => disturbances.removeAll());
  expect(stepsThat('skipped', report)).toEqual([]);
  expect(report).toMatch(/replaced 3 instances.*## Failure in: window.*denied by a policy.*Status after/s);
  await expectOnlyOwnCluster(selftest.name);
});
