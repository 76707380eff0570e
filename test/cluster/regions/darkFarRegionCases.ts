/**
 * A cluster in three regions gives up a dark one, and follows only printed advice. A client writes throughout. Each
 * test continues the one before.
 */

import { AutoScalingClient, SetDesiredCapacityCommand } from '@aws-sdk/client-auto-scaling';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { formatFinding } from '#model/reports/findings.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { problemsOf } from '../../../infra/cli/status/problems/findProblems.ts';
import { deployCluster, prepareCluster, setRoundTrip } from '../../../infra/local/start/deploy.ts';
import type { RegionChangeReport } from '../../../tasks/regions/tasks.ts';
import { listAdvisedStarts } from '../support/advisedStarts.ts';
import {
  createdCluster,
  eventually,
  prepareTestCluster,
  sdkOptions,
  succeeds,
  type TestCluster,
  threeTestRegions,
  within,
} from '../support/cluster.ts';
import { readStatusHere } from '../support/console.ts';
import { darkenRegion } from '../support/darkRegion.ts';
import { runRotation } from '../support/executions.ts';
import { expectPlaced } from '../support/multiregion.ts';
import { changeRegions, membersByRegion } from '../support/regionMembers.ts';
import { expectNoLoss, type Traffic } from '../support/traffic.ts';
import { adding, leaving, readReport, startWritingEverywhere } from './threeRegionChanges.ts';

const etcd = latestPatch('3.5');
const [home, second, third] = threeTestRegions;
const newRegion = 'eu-west-3';
let cluster: TestCluster;
let traffic: Traffic;
let givenUp: RegionChangeReport;
let bringBack: () => Promise<void>;

beforeAll(async () => {
  cluster = await createdCluster({ members: [1, 1, 1], etcd, roundTripMs: 25 });
  traffic = startWritingEverywhere(cluster, etcd);
});
afterAll(() => cluster?.close());

const readProblems = async () => problemsOf(await readStatusHere(cluster)).map(formatFinding);
const awaitNoProblem = () =>
  within(60_000, 'a status without problems', async () => expect(await readProblems()).toEqual([]) ?? true);

async function giveUpAsAdvised(region: string, apis: 'fail' | 'hang'): Promise<void> {
  bringBack = await darkenRegion(cluster, region, apis);
  const { input } = await eventually('advice', async () => listAdvisedStarts((await readProblems()).join('\n'))[0]);
  expect(input).toMatchObject({ leaveRegion: region, giveUp: true, dryRun: true });
  await succeeds(changeRegions(cluster, input));
  givenUp = await readReport(changeRegions(cluster, { ...input, dryRun: false }));
  await awaitNoProblem();
}

async function setCapacity(region: string, DesiredCapacity: number): Promise<void> {
  const client = new AutoScalingClient(sdkOptions(cluster.localAws, region));
  const command = new SetDesiredCapacityCommand({ AutoScalingGroupName: cluster.outputs.GroupName, DesiredCapacity });
  await client.send(command).finally(() => client.destroy());
}

async function deployRegions(regions: unknown): Promise<void> {
  await deployCluster(cluster.localAws, await prepareCluster({ etcd }, { regions, tls: false, recordTtlSeconds: 1 }));
}

const readPrintedRegions = (): readonly object[] => JSON.parse(/\[\{.*\}\]/.exec(givenUp.next[0] ?? '')?.[0] ?? '');

async function deletePrintedStacks(): Promise<void> {
  const stacks = [...givenUp.next.join('\n').matchAll(/delete-stack --region \S+ --stack-name (\S+)/g)];
  expect(stacks).toHaveLength(3);
  for (const [, stack = ''] of stacks) {
    cluster.localAws.protectStack(stack, false);
    await cluster.localAws.destroyStack(stack);
  }
}

test('1 + 1 + 1 gives up its second region, and continues as 2 + 1', async () => {
  await giveUpAsAdvised(second, 'hang');
  await expectPlaced(cluster, [2, 0, 1]);
});

test('a rotation and the printed settings work while the region is dark', async () => {
  const instances = (await membersByRegion(cluster))[2]?.map(({ instanceId }) => instanceId);
  await succeeds(runRotation(cluster, { reason: 'test', instances }));
  await deployRegions(readPrintedRegions());
  await expectPlaced(cluster, [2, 0, 1]);
});

test('the printed stacks are deleted after its return, and the region is added again', async () => {
  await bringBack();
  await deletePrintedStacks();
  await awaitNoProblem();
  await deployRegions(readPrintedRegions().with(1, { region: second, members: 0 }));
  await succeeds(changeRegions(cluster, adding(second, 2, 2)));
  await expectPlaced(cluster, [2, 2, 1]);
  await awaitNoProblem();
});

test('2 + 2 + 1 gives up its third region, and continues as 3 + 2', async () => {
  await giveUpAsAdvised(third, 'fail');
  await expectPlaced(cluster, [3, 2, 0]);
});

test('a new region takes the place of the dark one', async () => {
  await setRoundTrip(cluster.localAws, 25, [home, second, newRegion]);
  await deployRegions(readPrintedRegions());
  await deployRegions([...readPrintedRegions(), { region: newRegion, members: 0 }]);
  const { summary } = await readReport(changeRegions(cluster, adding(newRegion, 2, 1)));
  expect(summary).toContain(`2 members in ${home}, 2 in ${second} and 1 in ${newRegion}`);
  await awaitNoProblem();
});

test('no write has failed or is lost', async () => {
  const members = (await cluster.members()).filter(({ status }) => !status?.zone.startsWith(third));
  await expectNoLoss(
    traffic,
    etcd,
    members.filter(({ status }) => status?.health.verdict === 'healthy'),
  );
});

test('2 + 1 replaces its dark region, whose entry keeps its place while its stacks exist', async () => {
  await cluster.close();
  cluster = await createdCluster({ members: [2, 1], etcd, roundTripMs: 25 });
  await darkenRegion(cluster, second, 'fail');
  await succeeds(changeRegions(cluster, { ...leaving(second, 3), giveUp: true }));
  await deployCluster(cluster.localAws, await prepareTestCluster({ members: 3, etcd }));
  await setRoundTrip(cluster.localAws, 25, [home, third]);
  const [atHome, added] = [
    { region: home, members: 3 },
    { region: third, members: 0 },
  ];
  const retired = { region: second, retired: true };
  await expect(deployRegions([atHome, added])).rejects.toThrow(`{"region": "${second}", "retired": true}`);
  await deployRegions([atHome, retired, added]);
  const { summary } = await readReport(changeRegions(cluster, adding(third, 2, 1)));
  expect(summary).toContain(`2 members in ${home} and 1 in ${third}`);
});

test('1 + 3 + 3 gives up a region while the other far one has the surplus member of a rotation', async () => {
  await cluster.close();
  cluster = await createdCluster({ members: [1, 3, 3], etcd, roundTripMs: 25 });
  await setCapacity(second, 4);
  await within(180_000, 'the surplus member', async () => (await membersByRegion(cluster))[1]?.length === 4);
  await darkenRegion(cluster, third, 'fail');
  const advice = await eventually('advice', async () =>
    (await readProblems()).find((text) => /prepare to give up/.test(text)),
  );
  const [, region = '', capacity] =
    /update-auto-scaling-group --region (\S+) .* --desired-capacity (\d)/.exec(advice) ?? [];
  expect(region).toBe(second);
  await setCapacity(region, Number(capacity));
  await within(180_000, 'three members', async () => (await membersByRegion(cluster))[1]?.length === 3);
  const { input } = await eventually('advice', async () => listAdvisedStarts((await readProblems()).join('\n'))[0]);
  await succeeds(changeRegions(cluster, { ...input, dryRun: false }));
  await expectPlaced(cluster, [4, 3, 0]);
});
