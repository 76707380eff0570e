import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { minorRange } from '#model/versions/versions.ts';
import { nameHolder } from '../../../tasks/lock/decide/lockRules.ts';
import { eventually, succeeds, type TestCluster } from '../support/cluster.ts';
import { entered, startUpgrade, stopAt, upgrade } from '../support/executions.ts';
import { cutPower } from '../support/instanceFaults.ts';
import { lockOf } from '../support/record.ts';
import { createdWith, otherRelease, startedSince, startsOf, threeHealthy } from '../support/upgrade.ts';

const [older, newer] = ['3.5.31', latestPatch('3.5')];
let cluster: TestCluster;

beforeAll(async () => {
  cluster = await createdWith(older, 3, 30, { tls: true });
});
afterAll(() => cluster?.close());

describe('RollingUpgrade', () => {
  // Other invalid inputs: test/tasks/input/requests.test.ts.
  test.each([
    [{}, 'to is missing'],
    [{ to: '9.0.1' }, `to is "9.0.1"; allowed: X.Y.Z of a minor from ${minorRange}`],
    [{ to: 3.6 }, 'Write it in quotes'],
    [{ to: newer, strategy: 'fast' }, 'strategy is "fast"; allowed: "inPlace" or "replace"'],
    [{ action: 'resume', to: newer }, 'to must be omitted with the action "resume"'],
  ])('fails with the input %j', async (input, message) => {
    const end = await upgrade(cluster, input);
    expect(end).toMatchObject({ status: 'FAILED', error: 'InvalidInput' });
    expect(end.cause).toContain(message);
  });

  test.each([{ action: 'resume' }, { action: 'rollBack' }, { action: 'abandon' }])(
    'fails with %j if no upgrade is halted',
    async (input) => {
      const end = await upgrade(cluster, input);
      expect(end).toMatchObject({ status: 'FAILED', error: 'UpgradeNotPossible' });
      expect(end.cause).toContain('there is no halted upgrade');
    },
  );

  test('returns the plan of a dry run and changes nothing', async () => {
    const [before, lock, to] = [await startsOf(cluster), await lockOf(cluster), await otherRelease(cluster)];
    const end = await upgrade(cluster, { to, dryRun: true });
    expect(end.status).toBe('SUCCEEDED');
    const plan = JSON.parse(end.output ?? '{}') as {
      hops: { kind: string; to: string }[];
      order: { leads: boolean }[];
    };
    expect(plan.hops).toMatchObject([{ kind: 'patch', to }]);
    expect(plan.order.map(({ leads }) => leads)).toEqual([false, false, true]);
    expect(await startedSince(cluster, before)).toEqual([0, 0, 0]);
    expect(await lockOf(cluster)).toEqual(lock);
  });

  test('fails while another upgrade runs and names its execution', async () => {
    const to = await otherRelease(cluster);
    const first = await startUpgrade(cluster, { to });
    await eventually('the lock is held', async () => (await lockOf(cluster))?.holder === first);
    const second = await upgrade(cluster, { to });
    expect(second).toMatchObject({ status: 'FAILED', error: 'PreflightFailed' });
    expect(second.cause).toContain(nameHolder({ holder: first, purpose: 'RollingUpgrade' }));
    await succeeds(cluster.ended(first));
  });

  test('can be rolled back after a stop between two members', async () => {
    const [before, to] = [await cluster.members(), await otherRelease(cluster)];
    const runs = before[0]?.status?.etcd.version ?? '';
    const stopped = await startUpgrade(cluster, { to, pauseBetweenMembersSeconds: 600 });
    await stopAt(cluster, stopped, 'Pause before the next member');
    const mixed = (await cluster.members()).map(({ status }) => status?.etcd.version);
    expect(mixed.filter((version) => version === to)).toHaveLength(1);
    await succeeds(upgrade(cluster, { action: 'rollBack' }));
    const after = await cluster.members();
    for (const { status } of after)
      expect(status).toMatchObject({ health: { verdict: 'healthy' }, etcd: { version: runs } });
    expect((await lockOf(cluster))?.holder).toBeUndefined();
  });

  test('continues after the loss of an instance in a pause, and upgrades its successor', async () => {
    const [before, to] = [await cluster.members(), await otherRelease(cluster)];
    const execution = await startUpgrade(cluster, { to, pauseBetweenMembersSeconds: 10 });
    await entered(cluster, execution, 'Pause before the next member');
    const members = await cluster.members();
    const [lost] = members.filter(({ status }) => status?.etcd.version !== to && !status?.member?.isLeader);
    await cutPower(cluster.localAws, lost?.instanceId ?? '');
    await succeeds(cluster.ended(execution));
    await threeHealthy(cluster, lost?.instanceId ?? '');
    const after = await cluster.members();
    expect(after.map(({ status }) => status?.etcd.version)).toEqual([to, to, to]);
    expect(after.filter(({ instanceId }) => before.some((one) => one.instanceId === instanceId))).toHaveLength(2);
  });
});
