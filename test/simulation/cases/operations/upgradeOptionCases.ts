/** No path of an upgrade ignores an option. upgradeOptions.long.test.ts runs these, so all times are simulated. */
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { createCluster, inSeconds } from '../../../cluster/maintenance/maintainedCluster.ts';
import { createAlarms, gated, readAdvisedInput } from '../../../cluster/support/alarmGate.ts';
import { succeeds, type TestCluster } from '../../../cluster/support/cluster.ts';
import { eventsOf, redrive, startUpgrade, upgrade } from '../../../cluster/support/executions.ts';
import { stayingMembers } from '../../../cluster/support/group.ts';
import { beforeState, brokenTask } from '../../../cluster/support/lambdas.ts';
import { expectUpgraded } from '../../../cluster/support/upgrade.ts';

const [low, middle, high] = [latestPatch('3.5'), latestPatch('3.6'), latestPatch('3.7')];
const settings = { ...gated, bakeTimeSeconds: 0, events: false };

/** Each has two hops. */
const paths = {
  'in place': { from: '3.5.31', between: low, input: { to: middle, bakeTimeSeconds: 4 } },
  'by replacement': { from: '3.5.31', between: low, input: { to: middle, bakeTimeSeconds: 4, strategy: 'replace' } },
  downwards: { from: high, between: middle, input: { to: low } },
};

/** Each returns the execution that continues the halted one. */
const continuations = {
  'the advised resumption': async (cluster: TestCluster, halted: string) =>
    startUpgrade(cluster, readAdvisedInput(await cluster.ended(halted))),
  'a redrive': (cluster: TestCluster, halted: string) => redrive(cluster, halted).then(() => halted),
};

/** Returns how many seconds each Wait state with this name has lasted. */
async function measureWaits(cluster: TestCluster, execution: string, name: RegExp): Promise<readonly number[]> {
  const waits = (await eventsOf(cluster, execution)).filter(({ type }) => type?.startsWith('WaitState'));
  return waits.flatMap(({ stateExitedEventDetails: left, timestamp }, index) =>
    name.test(left?.name ?? '') ? Math.round((Number(timestamp) - Number(waits[index - 1]?.timestamp)) / 1_000) : [],
  );
}

async function expectWaits(cluster: TestCluster, execution: string, pause: number, bake?: number): Promise<void> {
  const pauses = await measureWaits(cluster, execution, /^Pause before/);
  expect(new Set(pauses)).toEqual(new Set([pause]));
  expect(await measureWaits(cluster, execution, /^Bake time \(after/)).toEqual(bake ? pauses.map(() => bake) : []);
}

const readReleases = async (cluster: TestCluster) =>
  (await stayingMembers(cluster)).map(({ status }) => status?.etcd.version);
const readInstances = async (cluster: TestCluster) =>
  (await stayingMembers(cluster)).map(({ instanceId }) => instanceId);

const cases = Object.entries(paths).flatMap(([name, path]) =>
  Object.entries(continuations).map(([how, continueAfter]) => [name, how, path, continueAfter] as const),
);

test.each(cases)(
  '%s, and after %s, each option holds or ends as the manual says',
  async (_name, _how, { from, between, input }, continueAfter) => {
    const cluster = await createCluster(settings, { etcd: from, opened: createAlarms });
    const bake = 'bakeTimeSeconds' in input ? input.bakeTimeSeconds : undefined;
    const first = await readInstances(cluster);

    const halted = await startUpgrade(cluster, {
      ...input,
      ...inSeconds(20),
      pauseBetweenMembersSeconds: 20,
      pauseBetweenHops: true,
    });
    expect(await cluster.ended(halted)).toMatchObject({ error: 'TimeIsUp' });
    expect((await readReleases(cluster)).filter((release) => release === between)).toHaveLength(1);
    await expectWaits(cluster, halted, 20, bake);

    const continued = await continueAfter(cluster, halted);
    const { output = '' } = await succeeds(cluster.ended(continued));
    await expectWaits(cluster, continued, 20, bake);
    expect(JSON.parse(output).summary).toContain('"pauseBetweenHops": true');
    const kept = (await readInstances(cluster)).filter((id) => first.includes(id));
    expect(kept).toHaveLength('strategy' in input ? 0 : 3);

    await succeeds(upgrade(cluster, { action: 'resume', dryRun: true }));
    expect(await readReleases(cluster)).toEqual([between, between, between]);

    const last = await startUpgrade(cluster, { action: 'resume', pauseBetweenMembersSeconds: 0, ignoreAlarms: true });
    await succeeds(cluster.ended(last));
    await expectWaits(cluster, last, 0);
    await expectUpgraded(cluster, input.to, 3);
  },
);

test('a rollback has only its own pause, and a bare resumption says that it runs all hops, and does', async () => {
  const cluster = await createCluster({ events: false });
  const input = { to: middle, pauseBetweenMembersSeconds: 5, pauseBetweenHops: true };
  const halt = () => {
    void beforeState(cluster.localAws, 'Upgrade member 2 of 3', () => brokenTask);
    return upgrade(cluster, input);
  };
  for (const own of [{}, { pauseBetweenMembersSeconds: 2 }]) {
    await halt();
    const rollback = await startUpgrade(cluster, { action: 'rollBack', ...own });
    await succeeds(cluster.ended(rollback));
    await expectWaits(cluster, rollback, own.pauseBetweenMembersSeconds ?? 0);
  }
  await halt();
  const { output } = await succeeds(upgrade(cluster, { action: 'resume', dryRun: true }));
  expect(output).toContain('will not pause again');
  await succeeds(upgrade(cluster, { action: 'resume' }));
  await expectUpgraded(cluster, middle, 3);
});
