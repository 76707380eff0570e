/** The tests of upgradeWaits.slow.test.ts. They share a cluster, and their times are simulated. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CloudWatchLogsClient, paginateFilterLogEvents } from '@aws-sdk/client-cloudwatch-logs';
import type { HistoryEvent } from '@aws-sdk/client-sfn';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import type { MemberChoice } from '../../../../tasks/upgrade/tasks.ts';
import { createdCluster, sdkOptions, succeeds, type TestCluster } from '../../../cluster/support/cluster.ts';
import { eventsOf, runnerOf, starterOf, startUpgrade, upgrade } from '../../../cluster/support/executions.ts';
import { type LastingFault, pause } from '../../../cluster/support/instanceFaults.ts';
import { beforeState } from '../../../cluster/support/lambdas.ts';

const [older, newer] = ['3.5.31', latestPatch('3.5')];
const members = 3;
let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createdCluster({
    members,
    etcd: older,
    settings: { memberHealthyTimeoutSeconds: 900, events: false },
  });
});
afterAll(() => cluster.close());

const readVersions = async () => (await cluster.members()).map(({ status }) => status?.etcd.version);
const chooseOtherRelease = async () => ((await readVersions()).includes(older) ? newer : older);

test.each([
  [6, 'no pause', 0, false],
  [7, 'a retried choice', 0, true],
  [9, 'pauses', 1, false],
])('an upgrade queries all agents %i times with %s', async (expected, _, pauseBetweenMembersSeconds, isRetried) => {
  const { ssm, disturbances } = cluster.localAws.services;
  const event = /Choose the next member \(after 1/;
  if (isRetried)
    disturbances.add({
      service: 'autoscaling',
      event,
      kind: 'error',
      code: 'AwsUnavailable',
      statusCode: 400,
      times: 1,
    });
  const sent = jest.spyOn(ssm.operations, 'SendCommand');
  await succeeds(upgrade(cluster, { to: await chooseOtherRelease(), pauseBetweenMembersSeconds }));
  const commands = sent.mock.calls.map(([{ Parameters }]) => JSON.parse(atob(Parameters.payload[0])).command);
  expect(commands.filter((name) => ['describe', 'survey'].includes(name)).length / members).toBe(expected);
});

/** Returns the cause of the newest failed attempt. */
async function readRetryCause(history: readonly HistoryEvent[]): Promise<string | undefined> {
  return history.flatMap(({ lambdaFunctionFailedEventDetails: failed }) => failed?.cause ?? []).at(-1);
}

/** Returns the newest wait in the log that both the input of the running state and the last event name. */
async function readNamedLog(history: readonly HistoryEvent[]): Promise<string | undefined> {
  const input = history.flatMap(({ stateEnteredEventDetails: entered }) => entered?.input ?? []).at(-1) ?? '{}';
  const [place, logGroupName, logStreamNamePrefix] =
    /group (\S+), stream ([\w/-]+)/.exec(JSON.parse(input).summary) ?? [];
  expect(history.at(-1)?.taskSubmittedEventDetails?.output).toContain(place);
  const logs = new CloudWatchLogsClient(sdkOptions(cluster.localAws));
  const lines: string[] = [];
  for await (const { events = [] } of paginateFilterLogEvents({ client: logs }, { logGroupName, logStreamNamePrefix }))
    lines.push(...events.map(({ message = '' }) => message));
  return lines.findLast((line) => line.includes('waits'));
}

test.each([
  ['Wait until the cluster is healthy (after 2 of 3)', readRetryCause],
  // The choice uses the answers from before the fault, so the third member's own check has to hold it back.
  ['Choose the next member (after 2 of 3)', readNamedLog],
])('if member 2 hangs from "%s" on, the console names it within a minute', async (state, readReason) => {
  const to = await chooseOtherRelease();
  const execution = await startUpgrade(cluster, { to });
  let hung = '';
  let fault: LastingFault | undefined;
  await beforeState(cluster.localAws, state, async ({ input }) => {
    hung = (input as MemberChoice).previous;
    fault = await pause(cluster.localAws, hung);
  });
  await sleep(59_000);
  const reason = await readReason(await eventsOf(cluster, execution));
  fault?.end();
  expect(reason).toMatch(/does not answer|not healthy/);
  expect([...new Set(reason?.match(/\bi-[0-9a-f]+/g))]).toEqual([hung]);
  expect(await readVersions()).toContain(to === older ? newer : older);
  await succeeds(cluster.ended(execution));
});

test('no operation accepts a time limit that has passed, and an upgrade warns of one that it may exceed', async () => {
  const inSeconds = (seconds: number) => new Date(Date.now() + seconds * 1_000).toISOString();
  const to = await chooseOtherRelease();
  const inputs = { RollingUpgrade: { to }, RotateInstances: { reason: 'a test' }, Maintenance: {} };
  for (const [machine, input] of Object.entries(inputs)) {
    const ended = await runnerOf(starterOf(machine))(cluster, { ...input, until: inSeconds(-1), dryRun: true });
    expect([machine, ended.error, ended.cause]).toEqual([machine, 'InvalidInput', expect.stringContaining('until')]);
  }
  const readWarnings = async (until: string) =>
    JSON.parse((await succeeds(upgrade(cluster, { to, until, dryRun: true }))).output ?? '').warnings ?? [];
  const [soon, late] = [inSeconds(20), inSeconds(86_400)];
  expect(await readWarnings(soon)).toContainEqual(expect.stringContaining(soon));
  expect(await readWarnings(late)).not.toContainEqual(expect.stringContaining(late));
});
