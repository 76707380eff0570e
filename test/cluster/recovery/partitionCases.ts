/** A partition of any length starts no recovery and no second cluster: silence is no proof that members are lost. */
import { setTimeout as sleep } from 'node:timers/promises';
import { paginateListExecutions } from '@aws-sdk/client-sfn';
import { expect, test } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { read, write } from '../../../infra/local/rehearse/kv.ts';
import { listed } from '../../../tasks/aws/pages.ts';
import { createdCluster, eventually, type TestCluster, testRegions } from '../support/cluster.ts';
import { cutLink } from '../support/regionMembers.ts';

const etcd = latestPatch('3.5');
const cutMs = 600_000;

async function cutEachMember({ localAws }: TestCluster, instanceIds: readonly string[]): Promise<void> {
  const [home] = testRegions;
  for (const instanceId of instanceIds) {
    await localAws.links.set({ from: instanceId, to: home, cut: true });
    await localAws.links.set({ from: home, to: instanceId, cut: true });
  }
}

test.each([
  ['all members of a region', 3, cutEachMember],
  ['two regions', [2, 1], (cluster: TestCluster) => cutLink(cluster, true)],
] as const)('ten minutes between %s', async (_what, members, cut) => {
  await using cluster = await createdCluster({ members, etcd, links: true });
  const identities = () =>
    eventually('three healthy members', async () => {
      const healthy = (await cluster.members()).filter(({ status }) => status?.health.verdict === 'healthy');
      return healthy.length === 3 && healthy.map(({ instanceId, status }) => [instanceId, status?.member?.clusterId]);
    });
  const before = await identities();
  const [{ address = '' } = {}] = await cluster.members();
  await write(address, etcd, 'color', 'red');
  await cut(
    cluster,
    before.map(([instanceId]) => instanceId ?? ''),
  );
  await sleep(cutMs);
  await cluster.localAws.links.reset();
  expect(await identities()).toEqual(before);
  expect(await read(address, etcd, 'color')).toBe('red');
  const { RecoverClusterArn: stateMachineArn } = cluster.outputs;
  const pages = paginateListExecutions({ client: cluster.states }, { stateMachineArn });
  expect(await listed(pages, (page) => page.executions)).toEqual([]);
});
