/** RollingUpgrade from 3.7 to 3.5 and back, with real etcd and under load. The simulation has all other faults. */
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { findHighestVersion } from '#model/versions/versions.ts';
import type { TaskEvent } from '../../../tasks/steps/dispatch.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { exited } from '../../simulation/cases/schedules/awsFaults.ts';
import { startClients, underUpgrade } from '../support/clients.ts';
import { succeeds, type TestCluster } from '../support/cluster.ts';
import { testRestore, upgrade } from '../support/executions.ts';
import { sampleRunning } from '../support/sampling.ts';
import { createdWith, expectUpgraded } from '../support/upgrade.ts';

const oldest = latestPatch('3.5');
const middle = latestPatch('3.6');
const newest = latestPatch('3.7');
const size = 3;

async function killAgents({ localAws }: TestCluster): Promise<void> {
  for (const { instanceId } of await localAws.instances()) {
    const pid = localAws.services.ec2.machine(instanceId)?.agentPid();
    if (pid) process.kill(pid, 'SIGKILL');
  }
}

/**
 * Kills the function and all agents once at each state of each hop, after the task has acted.
 * @returns `struck`: `RELEASE: STATE` for each fault, with the highest release that a member ran. `report`: the output
 */
async function upgradeWithKills(cluster: TestCluster, to: string) {
  const { lambda } = cluster.localAws.services;
  const { invoke } = lambda;
  const struck = new Set<string>();
  let release = '';
  lambda.invoke = async (name, event) => {
    const { state } = event as Partial<TaskEvent>;
    if (state === undefined) return invoke(name, event);
    const versions = (await cluster.members()).map(({ status }) => status?.etcd.version ?? release);
    release = findHighestVersion(versions) ?? release;
    const place = `${release}: ${state}`;
    const result = await invoke(name, event);
    if (struck.has(place)) return result;
    struck.add(place);
    await killAgents(cluster);
    return exited;
  };
  try {
    const { output = '' } = await succeeds(upgrade(cluster, { to }));
    return { struck: [...struck], report: JSON.parse(output) as unknown };
  } finally {
    lambda.invoke = invoke;
  }
}

test('3 members with TLS go from 3.7 to 3.5 and back, although the function and all agents are killed at each state', async () => {
  const cluster = await createdWith(newest, size, 180, { tls: true });
  onTestFinished(cluster.close);
  const servers = sampleRunning(cluster);
  const clients = await startClients(cluster, underUpgrade(oldest));
  const { struck, report } = await upgradeWithKills(cluster, oldest);
  const hops = [newest, middle].map((from) => `${from}: Upgrade member 1 of ${size}`);
  expect(struck).toEqual(expect.arrayContaining([...hops, `${oldest}: Release the lock`]));
  expect(report).toMatchObject({ from: newest, hops: [{ to: middle }, { to: oldest }] });
  await expectUpgraded(cluster, oldest, size);
  // The newest backup is still one of 3.6.
  await succeeds(testRestore(cluster, {}));
  await succeeds(upgrade(cluster, { to: newest }));
  await clients.wereServed();
  expect((await servers.stop()).fewest).toBeGreaterThanOrEqual(size - 1);
  await expectUpgraded(cluster, newest, size);
});
