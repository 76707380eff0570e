/** `etcd-appliance selftest` in an existing VPC, with a load balancer. */

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { TestCluster } from '../support/cluster.ts';
import { closeOwnCluster, createOwnCluster, expectOnlyOwnCluster, reportOfRun, start } from './selftestAccount.ts';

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
