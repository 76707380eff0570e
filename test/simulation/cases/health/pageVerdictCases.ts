/** The page has the problems of `status` also while every member is healthy. */
import { setTimeout as sleep } from 'node:timers/promises';
import { AutoScaling } from '@aws-sdk/client-auto-scaling';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { problemsOf } from '../../../../infra/cli/status/problems/findProblems.ts';
import { membersView } from '../../../../infra/local/page/api.ts';
import { sourceOfLocalAws } from '../../../../infra/local/page/sourceOfLocalAws.ts';
import { createdCluster, sdkOptions, type TestCluster } from '../../../cluster/support/cluster.ts';
import { readStatusHere } from '../../../cluster/support/console.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createdCluster({ members: 3, etcd: latestPatch('3.5') });
  await sleep(60_000);
});
afterAll(() => cluster.close());

async function expectVerdict(verdict: string): Promise<void> {
  const headings = problemsOf(await readStatusHere(cluster)).map(({ heading }) => ({ heading }));
  const view = await membersView(sourceOfLocalAws(cluster.localAws));
  expect(view).toMatchObject({ health: { verdict }, upkeep: { problems: headings } });
}

test('a suspended process', async () => {
  const client = new AutoScaling(sdkOptions(cluster.localAws));
  const launch = { AutoScalingGroupName: cluster.outputs.GroupName, ScalingProcesses: ['Launch'] };
  await client.suspendProcesses(launch);
  await expectVerdict('degraded');
  await client.resumeProcesses(launch);
  await expectVerdict('healthy');
});

test('an instance that is cut off from Systems Manager', async () => {
  const [first] = await cluster.members();
  await cluster.localAws.links.set({ from: first?.instanceId ?? '', to: 'ssm', cut: true });
  await expectVerdict('degraded');
  await cluster.localAws.links.reset();
});

test.each(['route53', 'dynamodb'])('%s does not answer', async (service) => {
  cluster.localAws.services.disturbances.add({ service, kind: 'error', code: 'InternalFailure', statusCode: 500 });
  await expectVerdict('degraded');
});
