/** The tests of drills.long.test.ts. They run in a simulated process, one after the other on the same cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ResumeProcessesCommand, SuspendProcessesCommand } from '@aws-sdk/client-auto-scaling';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { imagesOf } from '../../../../infra/local/aws/ec2/images.ts';
import { signalProcesses } from '../../../../infra/local/aws/ec2/processes.ts';
import type { Disturbance } from '../../../../infra/local/aws/wire/disturbanceRules.ts';
import type { DrillPlan, DrillReport } from '../../../../tasks/drill/tasks.ts';
import type { TaskEvent } from '../../../../tasks/steps/dispatch.ts';
import { createdCluster, succeeds, type TestCluster, within } from '../../../cluster/support/cluster.ts';
import {
  type Drilled,
  drill,
  drillEnded,
  type FreezeProcess,
  frozenProcesses,
  processesNamed,
  startFreeze,
} from '../../../cluster/support/drills.ts';
import { runRotation, stop, upgrade } from '../../../cluster/support/executions.ts';
import { leaderFirst, type Member, settled, withGroup } from '../../../cluster/support/group.ts';
import { cutPower, hangAgent, pause } from '../../../cluster/support/instanceFaults.ts';
import { backedUp } from '../../../cluster/support/maintenance.ts';
import { cutFromPeers } from '../../../cluster/support/partitions.ts';
import { causeArchiveGap, itemOf, lockOf, setInRecord } from '../../../cluster/support/record.ts';

let cluster: TestCluster;
let leader: Member;
let followers: readonly Member[];
let isImageBroken = false;
/** Runs before the task of a state. */
let beforeTask: (event: TaskEvent) => Promise<unknown> = async () => {};

beforeAll(async () => {
  cluster = await createdCluster({
    members: 3,
    etcd: '3.5.31',
    links: true,
    settings: { events: false },
    beforeBoot() {
      if (isImageBroken) throw new Error('a broken image');
    },
  });
  await backedUp(cluster);
  const { lambda } = cluster.localAws.services;
  const { invoke } = lambda;
  lambda.invoke = (name, event) => beforeTask(event as TaskEvent).then(() => invoke(name, event));
});
beforeEach(async () => {
  [leader, ...followers] = leaderFirst(await settled(cluster, 3, 300_000));
});
afterEach(() => {
  beforeTask = async () => {};
});
afterAll(() => cluster?.close());

/** In the model of etcd. Without an election, the gap is the 0.2 s between two writes of the drill. */
const shortestElectionSeconds = 0.3;

const causingStates = {
  crash: 'Kill the etcd of the leader',
  freeze: 'Freeze the etcd and the agent of the leader',
  terminate: 'Terminate the instance of the leader',
} as const;

function beforeState(state: string, act: (execution: string) => Promise<unknown>): void {
  beforeTask = async (event) => {
    if (event.state !== state) return;
    beforeTask = async () => {};
    await act(event.execution);
  };
}

const missedIn = (report: DrillReport | null): readonly string[] =>
  Object.entries(report?.measurements ?? {}).flatMap(([name, { isMet }]) => (isMet ? [] : [name]));

/** Returns the etcd processes, which change if one is killed or replaced. */
const etcdPids = async () => (await cluster.members()).map(({ status }) => status?.etcd.pid).sort();

/** Returns the seconds until the leader's agent and etcd run again. */
async function secondsUntilThaw(): Promise<number> {
  const [fromMs, stopped] = [Date.now(), frozenProcesses(cluster).map(({ pid }) => pid)];
  const own = stopped.filter((pid) => followers.every(({ status }) => status?.etcd.pid !== pid));
  await within(60_000, 'the thaw', async () => frozenProcesses(cluster).every(({ pid }) => !own.includes(pid)));
  return (Date.now() - fromMs) / 1_000;
}

describe('a cluster that works', () => {
  test('has a plan, for which nothing changes', async () => {
    const [before, lock] = [await etcdPids(), await lockOf(cluster)];
    const { output = '' } = await succeeds(drill(cluster, { failure: 'terminate', dryRun: true }));
    expect(JSON.parse(output) as DrillPlan).toMatchObject({ member: leader.instanceId, alarms: ['QuorumAtRisk'] });
    expect([await etcdPids(), await lockOf(cluster)]).toEqual([before, lock]);
  });

  test('passes a crash, after which the same member serves', async () => {
    const { status, output = '', report } = await drill(cluster, { failure: 'crash' });
    expect([status, JSON.parse(output)]).toEqual(['SUCCEEDED', report]);
    expect(report).toMatchObject({ verdict: 'passed', member: leader.instanceId, problems: [], alarms: [] });
    const after = (await settled(cluster, 3)).find(({ instanceId }) => instanceId === leader.instanceId);
    expect(after?.status).toMatchObject({ etcd: { crashes: 1 }, member: { id: leader.status?.member?.id } });
    expect((await lockOf(cluster))?.holder).toBeUndefined();
  });

  test.each([30, 90])('passes a freeze of %i s, which lasts that long', async (seconds) => {
    const before = await etcdPids();
    const execution = await startFreeze(cluster, seconds);
    expect(await secondsUntilThaw()).toBeCloseTo(seconds, -0.3);
    const { report } = await drillEnded(cluster, execution);
    expect(report).toMatchObject({ verdict: 'passed', alarms: [] });
    const { writeGap, names, archiveLag, fullStrength } = (report as DrillReport).measurements;
    // A measurement that sees nothing would pass too.
    expect(writeGap.seconds).toBeGreaterThan(shortestElectionSeconds);
    expect(Math.min(names.seconds, archiveLag.seconds)).toBeGreaterThan(0.5);
    expect([names.note, fullStrength.seconds >= seconds]).toEqual([undefined, true]);
    expect(await etcdPids()).toEqual(before);
  });

  test('passes the loss of an instance, whose member has no chance to leave', async () => {
    const { report } = await drill(cluster, { failure: 'terminate' });
    expect(report).toMatchObject({ verdict: 'passed', member: leader.instanceId });
    // A leader that shuts down hands over, and the writes do not wait for an election.
    expect(report?.measurements.writeGap.seconds).toBeGreaterThan(0.5);
    const listed = (await cluster.members()).flatMap(({ status }) => status?.member?.members ?? []);
    expect(listed.filter(({ name, isLearner }) => name !== leader.instanceId && !isLearner)).toHaveLength(9);
  });
});

describe('a drill fails', () => {
  /** Breaks the agents' calls at the last moment: the checks before would refuse the drill. */
  async function drillWith(
    broken: Disturbance,
    failure: keyof typeof causingStates,
    breakMore = async () => {},
  ): Promise<Drilled> {
    let disturbance = { remove() {} };
    beforeState(causingStates[failure], async () => {
      disturbance = cluster.localAws.services.disturbances.add({ caller: /\/i-[0-9a-f]+$/, ...broken });
      await breakMore();
    });
    const drilled = await drill(cluster, { failure });
    disturbance.remove();
    // Until the agents have noticed that the service is back.
    await sleep(15_000);
    return drilled;
  }

  test('if the names do not move', async () => {
    const broken = { service: 'route53', operation: 'ChangeResourceRecordSets', kind: 'error' } as const;
    const { error, cause, report } = await drillWith(broken, 'freeze');
    expect([error, missedIn(report)]).toEqual(['GuaranteeMissed', ['names']]);
    expect(cause).toMatch(/DNS records updated: .*but 30 s are guaranteed.*#drill-failed/);
  });

  test('if the archive gets no writes', async () => {
    const broken = { service: 's3', operation: /^PUT .*\/log\//, kind: 'error' } as const;
    const { error, report } = await drillWith(broken, 'crash');
    expect([error, missedIn(report)]).toEqual(['GuaranteeMissed', ['archiveLag']]);
  });

  test('if the parts go to a new archive that gets no backup', async () => {
    const broken = { service: 's3', operation: /^(PUT|POST) .*\/base\//, kind: 'delay', delayMs: 60_000 } as const;
    const { error, report } = await drillWith(broken, 'crash', () => causeArchiveGap(cluster));
    expect([error, missedIn(report)]).toEqual(['GuaranteeMissed', ['archiveLag']]);
  });
});

describe('a drill is refused', () => {
  async function refusal(): Promise<string | undefined> {
    const { path, cause } = await drill(cluster, { failure: 'crash' });
    expect(path.at(-1)).toBe('Drill refused');
    return cause;
  }

  test('while the group cannot launch', async () => {
    const processes = (AutoScalingGroupName: string) => ({ AutoScalingGroupName, ScalingProcesses: ['Launch'] });
    await withGroup(cluster, (client, name) => client.send(new SuspendProcessesCommand(processes(name))));
    const images = imagesOf(cluster.localAws.context);
    const registered = images.all();
    for (const { ImageId } of registered) images.delete(ImageId);
    const cause = await refusal();
    for (const image of registered) images.put(image.ImageId, image);
    await withGroup(cluster, (client, name) => client.send(new ResumeProcessesCommand(processes(name))));
    expect(cause).toMatch(/resume its processes Launch.*its image ami-\w+ is gone/);
  });

  test('without a recent backup', async () => {
    const { last, busyUntilMs } = (await itemOf(cluster, 'backup')) ?? {};
    // Otherwise an agent makes one at once.
    await setInRecord(cluster, 'backup', 'busyUntilMs', Date.now() + 120_000);
    await setInRecord(cluster, 'backup', 'last.at', new Date(Date.now() - 48 * 3_600_000).toISOString());
    const cause = await refusal();
    await setInRecord(cluster, 'backup', 'last.at', last?.at);
    await setInRecord(cluster, 'backup', 'busyUntilMs', busyUntilMs);
    expect(cause).toMatch(/last backup.*is older/);
  });

  test('during another drill, as any operation is', async () => {
    const execution = await startFreeze(cluster, 60);
    expect(await refusal()).toContain('has held the operation lock');
    expect((await runRotation(cluster, { reason: 'now' })).cause).toContain('has held the operation lock');
    await succeeds(cluster.ended(execution));
  });

  test.each(Object.entries(causingStates))(
    '%s: by the last check, if a follower fails after the plan',
    async (failure, state) => {
      const before = await etcdPids();
      let fault = { end() {} };
      beforeState(state, async () => {
        fault = await pause(cluster.localAws, followers[0]?.instanceId ?? '');
      });
      const { error, cause } = await drill(cluster, { failure });
      fault.end();
      expect([error, cause]).toEqual(['UnsafeToStop', expect.stringContaining(`${followers[0]?.instanceId} is not`)]);
      await settled(cluster, 3);
      expect([await etcdPids(), (await lockOf(cluster))?.holder]).toEqual([before, undefined]);
    },
  );

  test("by the last check, if a follower's agent hangs", async () => {
    let fault = { end() {} };
    beforeState(causingStates.crash, async () => {
      fault = hangAgent(cluster.localAws, followers[0]?.instanceId ?? '');
      await sleep(15_000);
    });
    const { error } = await drill(cluster, { failure: 'crash' });
    fault.end();
    expect(error).toBe('UnsafeToStop');
  });
});

describe('a freeze ends early', () => {
  async function expectInterrupted(execution: string): Promise<void> {
    expect(await drillEnded(cluster, execution)).toMatchObject({ error: 'DrillInterrupted' });
    expect([frozenProcesses(cluster), (await lockOf(cluster))?.holder]).toEqual([[], undefined]);
  }

  async function longFreeze(): Promise<string> {
    const execution = await startFreeze(cluster, 90);
    await sleep(10_000);
    return execution;
  }

  test.each([0, 1])('if follower %i is lost', async (at) => {
    const execution = await longFreeze();
    await cutPower(cluster.localAws, followers[at]?.instanceId ?? '');
    expect(await secondsUntilThaw()).toBeLessThan(5);
    await expectInterrupted(execution);
  });

  test('if the others are cut off from each other', async () => {
    const execution = await longFreeze();
    const cut = await cutFromPeers(cluster, followers[0]?.instanceId ?? '');
    expect(await secondsUntilThaw()).toBeLessThan(15);
    await cut.heal();
    await expectInterrupted(execution);
  });

  test.each<[string, readonly FreezeProcess[]]>([
    ['its agent', ['agent']],
    ['the process that has frozen it', ['freezer']],
    ['its timer', ['timer']],
    ['all three', ['timer', 'freezer', 'agent']],
  ])('if a signal kills %s', async (_, names) => {
    const execution = await longFreeze();
    const killed = processesNamed(cluster, leader.instanceId, names);
    expect(killed).toHaveLength(names.length);
    signalProcesses(killed, 'SIGKILL');
    expect(await secondsUntilThaw()).toBeLessThan(5);
    await expectInterrupted(execution);
  });
});

test('a freeze ends on time if the process that has frozen it hangs', async () => {
  const execution = await startFreeze(cluster, 30);
  const thawed = secondsUntilThaw();
  const freezer = processesNamed(cluster, leader.instanceId, ['freezer']);
  signalProcesses(freezer, 'SIGSTOP');
  expect(await thawed).toBeCloseTo(30, -0.3);
  signalProcesses(freezer, 'SIGCONT');
  await succeeds(cluster.ended(execution));
});

test('a drill whose measuring agent dies proves nothing, and the freeze ends', async () => {
  const execution = await startFreeze(cluster, 30);
  for (const { instanceId } of followers) signalProcesses(processesNamed(cluster, instanceId, ['agent']), 'SIGKILL');
  expect(await drillEnded(cluster, execution)).toMatchObject({ error: 'DrillInterrupted', report: null });
  expect(await secondsUntilThaw()).toBeLessThan(30);
});

describe('a stopped drill', () => {
  const later = ['Measure the repair', 'Compare with the guarantees', 'Release the lock'];
  const stops = [
    ...['Take the operation lock', 'Begin to measure'].map((state) => ['freeze', state, false] as const),
    ...Object.entries(causingStates).flatMap(([failure, causing]) => [
      [failure, causing, false] as const,
      ...later.map((state) => [failure, state, true] as const),
    ]),
  ];

  test.each(stops)('%s at "%s" blocks no repair and no operation', async (failure, state, hasFailed) => {
    const before = await etcdPids();
    // The task of the state still runs.
    beforeState(state, (execution) => stop(cluster, execution));
    expect((await drill(cluster, { failure, ...(failure === 'freeze' && { seconds: 20 }) })).status).toBe('ABORTED');
    await sleep(5_000);
    if (!hasFailed) expect([await etcdPids(), frozenProcesses(cluster)]).toEqual([before, []]);
    await settled(cluster, 3);
    expect(frozenProcesses(cluster)).toEqual([]);
    await succeeds(runRotation(cluster, { reason: 'next', dryRun: true }));
  });

  test('leaves a lock that an upgrade takes over, as a new operation', async () => {
    beforeState('Measure the repair', (execution) => stop(cluster, execution));
    await drill(cluster, { failure: 'crash' });
    expect(await lockOf(cluster)).toMatchObject({ purpose: 'Drill' });
    expect((await upgrade(cluster, { action: 'resume' })).cause).toContain('no halted upgrade');
    await succeeds(upgrade(cluster, { to: latestPatch('3.5') }));
    expect((await lockOf(cluster))?.holder).toBeUndefined();
  });
});

// Last, because its ten minutes of probes make the model's log long, and later tests slow.
test('a drill fails if no successor joins', async () => {
  isImageBroken = true;
  const { error, report } = await drill(cluster, { failure: 'terminate' });
  expect([error, missedIn(report)]).toEqual(['GuaranteeMissed', ['fullStrength']]);
  expect(report?.alarms).toEqual(expect.arrayContaining(['QuorumAtRisk', 'MemberMissing']));
  expect((await lockOf(cluster))?.holder).toBeUndefined();
});
