/** The tests of slowFunctions.slow.test.ts. They share a cluster, and their times are simulated. */
import { InvokeCommand, LambdaClient } from '@aws-sdk/client-lambda';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { slowTimes } from '../../../../infra/local/aws/slowTimes.ts';
import { deployCluster } from '../../../../infra/local/start/deploy.ts';
import { clientIdentity } from '../../../cluster/support/clientIdentity.ts';
import { openTestCluster, prepareTestCluster, succeeds, type TestCluster } from '../../../cluster/support/cluster.ts';
import { upgrade } from '../../../cluster/support/executions.ts';

const options = { members: 1, etcd: latestPatch('3.6'), slow: { ...slowTimes, bootMs: 0, registrationMs: 0 } };
const denied = new Set<string>();
let cluster: TestCluster;
let deployedMs = 0;

async function measureMs(work: () => Promise<unknown>): Promise<number> {
  const beganAtMs = Date.now();
  await work();
  return Date.now() - beganAtMs;
}

beforeAll(async () => {
  deployedMs = await measureMs(async () => {
    cluster = await openTestCluster({
      ...options,
      opened: ({ services }) =>
        services.access.onEvaluated(({ wasAllowed, service }) => wasAllowed || denied.add(service)),
    });
  });
  await succeeds(cluster.ended(cluster.firstExecution));
});
afterAll(() => cluster.close());

test('a first deployment waits for one permission: that for the hosted zone, whose id is not known before', () => {
  expect([...denied]).toEqual(['route53']);
  expect(deployedMs).toBeGreaterThan(slowTimes.permissionMs);
  expect(deployedMs).toBeLessThan(2 * slowTimes.permissionMs);
});

test("an inactive function has AWS's reply, and the command waits for it", async () => {
  const { endpoint, credentials, context, services } = cluster.localAws;
  services.lambda.deactivateFunctions();
  const waitedMs = await measureMs(async () => {
    const client = new LambdaClient({ endpoint, credentials, region: context.region });
    await expect(
      client.send(new InvokeCommand({ FunctionName: cluster.outputs.CertificateSigner })),
    ).rejects.toMatchObject({ name: 'CodeArtifactUserPendingException', $metadata: { httpStatusCode: 409 } });
    await clientIdentity(cluster);
  });
  expect(waitedMs).toBeGreaterThanOrEqual(slowTimes.activationMs);
});

test.each([
  ['an execution', () => succeeds(upgrade(cluster, { to: latestPatch('3.7'), dryRun: true }))],
  [
    'a deployment',
    async () => deployCluster(cluster.localAws, await prepareTestCluster({ ...options, settings: { restoreDays: 3 } })),
  ],
])('%s waits for its inactive function', async (_: string, work: () => Promise<unknown>) => {
  cluster.localAws.services.lambda.deactivateFunctions();
  expect(await measureMs(work)).toBeGreaterThanOrEqual(slowTimes.activationMs);
});
