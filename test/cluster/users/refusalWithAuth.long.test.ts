/** With auth on, a refusal names the member and its fault, and does not advise turning auth off. */
import { afterEach, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { createdCluster, succeeds, type TestCluster, within } from '../support/cluster.ts';
import { migrate, upgrade } from '../support/executions.ts';
import { leaderFirst, settled } from '../support/group.ts';
import { pause } from '../support/instanceFaults.ts';
import { auditTrail } from '../support/record.ts';

let cluster: TestCluster;
afterEach(() => cluster?.close());

test('refusals name the member that is briefly not healthy, and the same input passes afterwards', async () => {
  const settings = { auth: true, users: { app1: { root: true }, shop: { readWrite: ['/shop/'] } } };
  cluster = await createdCluster({ members: 3, etcd: latestPatch('3.5'), tls: true, settings });
  await within(120_000, 'auth', async () => (await auditTrail(cluster)).some(({ what }) => what === 'auth enabled'));
  const [, { instanceId }] = leaderFirst(await settled(cluster, 3));
  const input = { to: latestPatch('3.6'), dryRun: true };

  const fault = await pause(cluster.localAws, instanceId);
  const refusals = await Promise.all([upgrade(cluster, input), migrate(cluster, { to: 'tls', dryRun: true })]);
  await fault.end();

  for (const { error, cause } of refusals) {
    expect([error, cause]).toEqual(['PreflightFailed', expect.stringMatching(`(on|at|of) ${instanceId} `)]);
    expect(cause).not.toMatch(/disable|authentication/i);
  }
  await settled(cluster, 3, 120_000);
  await succeeds(upgrade(cluster, input));
});
