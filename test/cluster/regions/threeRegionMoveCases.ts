/** One cluster grows to three regions and returns to one, while a client writes. Each test continues the one before. */
import { setTimeout as sleep } from 'node:timers/promises';
import { AutoScalingClient, ResumeProcessesCommand, SuspendProcessesCommand } from '@aws-sdk/client-auto-scaling';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { setRoundTrip } from '../../../infra/local/start/deploy.ts';
import { stateNames } from '../../../workflows/states/stateNames.ts';
import {
  createdCluster,
  sdkOptions,
  succeeds,
  type TestCluster,
  threeTestRegions,
  within,
} from '../support/cluster.ts';
import { darkenRegion } from '../support/darkRegion.ts';
import { entered, redrive, stopAt, upgrade } from '../support/executions.ts';
import { expectPlaced } from '../support/multiregion.ts';
import { timingOf } from '../support/record.ts';
import {
  changeRegions,
  cutLink,
  eventuallyLedFromHome,
  membersByRegion,
  startRegionChange,
} from '../support/regionMembers.ts';
import { expectNoLoss, type Traffic } from '../support/traffic.ts';
import { stopRegionChangeAt } from './regionChanges.ts';
import { noRoutesToThird } from './regionNetworks.ts';
import { adding, leaving, readReport, startWritingEverywhere } from './threeRegionChanges.ts';

const etcd = latestPatch('3.5');
const [, second, third] = threeTestRegions;
let cluster: TestCluster;
let traffic: Traffic;

beforeAll(async () => {
  cluster = await createdCluster({ members: [3, 0, 0], etcd, roundTripMs: 25 });
  traffic = startWritingEverywhere(cluster, etcd);
});
afterAll(() => cluster?.close());

const change = (input: object) => readReport(changeRegions(cluster, input));
const listMembersOfSecond = async () => (await membersByRegion(cluster))[1]?.map(({ instanceId }) => instanceId);

test('a second region is added while the third one is empty', async () => {
  expect(await changeRegions(cluster, adding(second, 2, 2))).toMatchObject({ error: 'PreflightFailed' });
  await change(adding(second, 2, 1));
  await expectPlaced(cluster, [2, 1, 0]);
});

test('the plan finds missing routes between the far regions, and names what clients need', async () => {
  const dryRun = { ...adding(third, 1, 1), dryRun: true };
  const undo = await noRoutesToThird(cluster);
  const { cause } = await changeRegions(cluster, dryRun);
  await undo();
  expect(cause).toMatch(new RegExp(`in ${second} has no route to .* \\(members in ${third}\\)`));
  const { output } = await succeeds(changeRegions(cluster, dryRun));
  expect(JSON.parse(output ?? '').clientNeeds).toEqual([
    expect.stringContaining(`${third} (10.44.`),
    expect.stringContaining('["10.42.0.0/16","10.43.0.0/16","10.44.0.0/16"]'),
  ]);
});

test('a third region is refused while it cannot reach the second one', async () => {
  await cutLink(cluster, true, [second, third]);
  const refused = await changeRegions(cluster, adding(third, 1, 1));
  await cutLink(cluster, false, [second, third]);
  expect(refused).toMatchObject({ error: 'RegionsTooFar', cause: expect.stringContaining('cannot reach') });
  await expectPlaced(cluster, [2, 1, 0]);
});

test('a rollback takes the member out of the third region, and leaves the second one alone', async () => {
  const before = await listMembersOfSecond();
  await stopRegionChangeAt(cluster, adding(third, 1, 1), stateNames.removeInstance);
  expect((await changeRegions(cluster, leaving(second, 2))).cause).toContain(`the change of ${third} has halted`);
  await change({ action: 'rollBack' });
  await expectPlaced(cluster, [2, 1, 0]);
  expect(await listMembersOfSecond()).toEqual(before);
});

test('the second region replaces a member that it loses while the third one is measured', async () => {
  const [lost = ''] = (await listMembersOfSecond()) ?? [];
  const execution = await startRegionChange(cluster, adding(third, 2, 1));
  await entered(cluster, execution, 'Enable the second region');
  await (await cluster.localAws.region(second)).services.ec2.lose(lost);
  await succeeds(cluster.ended(execution));
  await expectPlaced(cluster, [2, 1, 1]);
});

test('a resumed change removes no member until the second region has replaced a lost one', async () => {
  const [lost = ''] = (await listMembersOfSecond()) ?? [];
  const groups = new AutoScalingClient(sdkOptions(cluster.localAws, second));
  const launches = { AutoScalingGroupName: cluster.outputs.GroupName, ScalingProcesses: ['Launch'] };
  const listVoters = async () => (await membersByRegion(cluster))[0]?.[0]?.member?.members.map(({ name }) => name);
  await stopRegionChangeAt(cluster, leaving(third, 2), stateNames.allowJoining);
  await groups.send(new SuspendProcessesCommand(launches));
  await (await cluster.localAws.region(second)).services.ec2.lose(lost);
  await within(300_000, 'the removal of the lost member', async () => (await listVoters())?.length === 3);
  const execution = await startRegionChange(cluster, { action: 'resume' });
  await sleep(90_000);
  expect(await listVoters()).toHaveLength(3);
  await groups.send(new ResumeProcessesCommand(launches));
  await succeeds(cluster.ended(execution));
  await expectPlaced(cluster, [2, 1, 0]);
});

test('a resumed change ends with 1 + 1 + 1, and with the timing for the link between the far regions', async () => {
  await setRoundTrip(cluster.localAws, 320, [second, third]);
  await stopRegionChangeAt(cluster, adding(third, 1, 1), stateNames.setTimingForTwo);
  const { timing, summary } = await change({ action: 'resume' });
  await expectPlaced(cluster, [1, 1, 1]);
  expect(timing?.electionTimeoutMs).toBeGreaterThan(1_000);
  expect(summary).toContain('survives the loss of any one region');
});

test('an upgrade is refused while the far regions have no connection, because their quorum needs the home', async () => {
  await eventuallyLedFromHome(cluster);
  await cutLink(cluster, true, [second, third]);
  await sleep(30_000);
  const refused = await upgrade(cluster, { to: '3.6' });
  await cutLink(cluster, false, [second, third]);
  expect(refused).toMatchObject({ error: 'PreflightFailed', cause: expect.stringContaining('is broken') });
});

test('a redriven change leaves the second region, and keeps the timing for the third one', async () => {
  const execution = await startRegionChange(cluster, leaving(second, 2));
  await stopAt(cluster, execution, stateNames.awaitNewMember);
  await redrive(cluster, execution);
  await succeeds(cluster.ended(execution));
  await expectPlaced(cluster, [2, 0, 1]);
  expect((await timingOf(cluster))?.electionTimeoutMs).toBeGreaterThan(1_000);
});

test('an abandoned change terminates only the instance that has not joined', async () => {
  await stopRegionChangeAt(cluster, adding(second, 2, 2), 'Choose the measuring instances');
  await change({ action: 'abandon' });
  await expectPlaced(cluster, [2, 0, 1]);
});

test('it does so while the remaining region does not answer', async () => {
  await stopRegionChangeAt(cluster, adding(second, 2, 2), 'Choose the measuring instances');
  const bringBack = await darkenRegion(cluster, third, 'fail');
  await change({ action: 'abandon' });
  await bringBack();
  await sleep(120_000);
  await expectPlaced(cluster, [2, 0, 1]);
});

test('the cluster grows to 2 + 2 + 1 and to 3 + 2 + 2', async () => {
  await change(adding(second, 2, 2));
  await expectPlaced(cluster, [2, 2, 1]);
  await change(adding(third, 3, 2));
  await expectPlaced(cluster, [3, 2, 2]);
});

test('the cluster leaves both regions, and returns to the usual timing', async () => {
  await change(leaving(third, 3));
  await expectPlaced(cluster, [3, 2, 0]);
  expect((await change(leaving(second, 3))).timing).toMatchObject({ electionTimeoutMs: 1_000 });
  await expectPlaced(cluster, [3, 0, 0]);
});

test('no write has failed or is lost', async () => {
  await expectNoLoss(traffic, etcd, await cluster.members());
});
