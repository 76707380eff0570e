/** RotateInstances after a deployment that changes the launch template, with TLS and the Go client. */

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { historyOf } from '../../../infra/cli/executions/follow.ts';
import { deployCluster, prepareCluster } from '../../../infra/local/start/deploy.ts';
import { nameHolder } from '../../../tasks/lock/decide/lockRules.ts';
import { startApplication } from '../../applications/application.ts';
import { goClient } from '../../applications/goClient.ts';
import { failedOutside, keepLogs, movesIn } from '../../applications/leadership.ts';
import { type Load, startLoad } from '../../applications/load.ts';
import { whyNoGo } from '../../goProgram.ts';
import { testIf } from '../../jest/lifecycle.ts';
import { startClients, underRotation } from '../support/clients.ts';
import { createdCluster, eventually, succeeds, type TestCluster } from '../support/cluster.ts';
import { whyNoDiscovery } from '../support/etcdDiscovery.ts';
import { rotate, runRotation } from '../support/executions.ts';
import { describeGroup, groupOf, listUsedZones, stayingMembers } from '../support/group.ts';
import { archiveIn, lockOf, rotationOf } from '../support/record.ts';
import { sampleVoters } from '../support/sampling.ts';

const etcd = latestPatch('3.5');
let cluster: TestCluster;

const leader = async () => (await cluster.members()).find(({ status }) => status?.member?.isLeader)?.instanceId ?? '';
/** Returns the launch template versions and the types of the instances in service. */
async function launchedFrom(): Promise<ReadonlySet<string>> {
  const { Instances = [] } = await describeGroup(cluster);
  const inService = Instances.filter(({ LifecycleState }) => LifecycleState === 'InService');
  return new Set(inService.map((one) => `version ${one.LaunchTemplate?.Version}, ${one.InstanceType}`));
}

/** The group without an operation. */
const idle = { desired: 3, suspended: [] };

const whyNoApplication = (await whyNoDiscovery()) ?? whyNoGo();

describe('RotateInstances', () => {
  /** Of the Go client, during the first test. */
  let load: Load;
  let logs: string;
  beforeAll(async () => {
    [cluster] = await Promise.all([
      createdCluster({ members: 3, etcd, tls: true }),
      whyNoApplication ?? goClient.install(),
    ]);
    if (whyNoApplication !== null) return;
    logs = keepLogs(cluster);
    load = startLoad(await startApplication(cluster, goClient));
  });
  afterAll(() => cluster.close());

  test('replaces all instances with those of a new launch template, the leader last, without losing a voter', async () => {
    const settings = { recordTtlSeconds: 1, instanceType: 'm6i.xlarge' };
    await deployCluster(cluster.localAws, await prepareCluster({ members: 3, etcd, tls: true }, settings));
    // The deployment itself replaces no instance.
    expect(await launchedFrom()).toEqual(new Set(['version 1, m7i-flex.large']));
    const archive = await archiveIn(cluster);
    const before = await groupOf(cluster);
    const clusterId = (await cluster.members())[0]?.status?.member?.clusterId;
    const led = await leader();
    // The execution then ends before the last old instance does.
    cluster.localAws.services.disturbances.add({
      kind: 'delay',
      service: 'autoscaling',
      operation: 'CompleteLifecycleAction',
      delayMs: 4_000,
    });
    const sampling = sampleVoters(cluster);
    const clients = await startClients(cluster, underRotation(etcd));
    const execution = await rotate(cluster, { reason: 'new image' });
    const end = await succeeds(cluster.ended(execution));
    const { fewest, samples } = await sampling.stop();
    await clients.wereServed();
    expect(samples).toBeGreaterThan(20);
    expect(fewest).toBeGreaterThanOrEqual(3);

    const after = await groupOf(cluster);
    expect(after).toMatchObject(idle);
    expect(after.instances).toHaveLength(3);
    expect(await launchedFrom()).toEqual(new Set(['version 2, m6i.xlarge']));
    for (const id of before.instances) expect(after.instances).not.toContain(id);
    const report = JSON.parse(end.output ?? '{}') as {
      replaced: { old: string; newMember: string }[];
    };
    // A fourth replacement balances the zones, if that is needed.
    const [planned, extra] = [report.replaced.slice(0, 3), report.replaced[3]];
    const lasting = report.replaced.filter(({ newMember }) => newMember !== extra?.old);
    expect(planned.map(({ old }) => old).sort()).toEqual(before.instances);
    expect(lasting.map(({ newMember }) => newMember).sort()).toEqual(after.instances);
    expect(await listUsedZones(cluster)).toHaveLength(3);
    expect(planned.at(-1)?.old).toBe(led);
    expect(await archiveIn(cluster)).toBe(archive);

    expect((await lockOf(cluster))?.holder).toBeUndefined();
    const members = await stayingMembers(cluster);
    expect(new Set(members.map(({ status }) => status?.member?.clusterId))).toEqual(new Set([clusterId]));
    for (const { status } of members) expect(status?.member?.members).toHaveLength(3);
    const events = await historyOf(cluster.states, execution);
    const replacements = report.replaced.length;
    expect(replacements).toBeLessThanOrEqual(4);
    expect(events.length).toBeLessThanOrEqual(replacements * 71);
    // The fourth replacement returns to the states of the third, through one more Choice.
    expect(events.filter(({ type }) => type?.endsWith('StateEntered')).length).toBeLessThanOrEqual(
      replacements * 12 + 13 + (extra === undefined ? 0 : 1),
    );
  });

  testIf(whyNoApplication === null)(
    'keeps serving the Go client of docs/clients.md, which has three fixed names',
    async () => {
      await load.application.write('after-the-rotation');
      expect(await load.stop()).toEqual({ lostWrites: [], lostEvents: [] });
      expect(load.application.incidents()).toEqual([]);
      await load.application.host.close();
      const writes = await load.writes();
      expect(writes.length).toBeGreaterThan(100);
      // Also excuses elections, which other tests on the same cores can cause.
      expect(failedOutside(movesIn(logs), writes)).toEqual([]);
    },
  );

  test('returns the order of a dry run and changes nothing', async () => {
    const [group, lock, rotation] = await Promise.all([groupOf(cluster), lockOf(cluster), rotationOf(cluster)]);
    const end = await succeeds(runRotation(cluster, { reason: 'rehearsal', dryRun: true }));
    const plan = JSON.parse(end.output ?? '{}') as { order: { instanceId: string; leads: boolean }[]; steps: string[] };
    expect(plan.order.map(({ instanceId }) => instanceId).sort()).toEqual(group.instances);
    expect(plan.order.at(-1)).toMatchObject({ instanceId: await leader(), leads: true });
    const terminated = plan.steps.flatMap((step) => /terminate (i-\w+)/.exec(step)?.[1] ?? []);
    expect(terminated).toEqual(plan.order.map(({ instanceId }) => instanceId));
    expect(await Promise.all([groupOf(cluster), lockOf(cluster), rotationOf(cluster)])).toEqual([
      group,
      lock,
      rotation,
    ]);
  });

  // All invalid inputs: test/tasks/input/requests.test.ts.
  test.each([
    [{}, 'reason'],
    [{ reason: 'r', instances: ['i-00000000000000000'] }, 'instances'],
  ])('fails with the input %j and names the field %s', async (input, field) => {
    const end = await runRotation(cluster, input);
    expect(end).toMatchObject({ status: 'FAILED', error: 'InvalidInput' });
    expect(end.cause).toContain(field);
    expect(end.cause).toContain('docs/runbook.md#invalid-input');
  });

  test('replaces only the requested instance, and a second execution fails and names the holder of the lock', async () => {
    const before = await groupOf(cluster);
    const led = await leader();
    const [named = ''] = before.instances.filter((id) => id !== led);
    const first = await rotate(cluster, { reason: 'one', instances: [named] });
    await eventually('the lock is held', async () => (await lockOf(cluster))?.holder === first);
    const second = await runRotation(cluster, { reason: 'two' });
    expect(second).toMatchObject({ status: 'FAILED', error: 'PreflightFailed' });
    expect(second.cause).toContain(
      `${nameHolder({ holder: first, purpose: 'RotateInstances' })} has held the operation lock`,
    );
    await succeeds(cluster.ended(first));
    const after = await groupOf(cluster);
    expect(after).toMatchObject(idle);
    expect(before.instances.filter((id) => !after.instances.includes(id))).toEqual([named]);
  });
});
