/** Simulated clusters that serve the v2 API, and upgrades of them that halt. */
import { expect } from '@jest/globals';
import { latestPatch } from '#model/versions/minors.ts';
import { findWaysOut } from '../../../../infra/cli/status/problems/haltedOperation.ts';
import { createCluster } from '../../../cluster/maintenance/maintainedCluster.ts';
import { succeeds, type TestCluster } from '../../../cluster/support/cluster.ts';
import { readStatusHere } from '../../../cluster/support/console.ts';
import { upgrade } from '../../../cluster/support/executions.ts';
import { beforeState, brokenTask } from '../../../cluster/support/lambdas.ts';
import { servesV2 } from '../../../cluster/support/v2Clients.ts';

export const [threeFour, threeFive, threeSix] = ['3.4.15', latestPatch('3.5'), latestPatch('3.6')];
export const [allOn, allOff] = [
  [true, true, true],
  [false, false, false],
];

export const create = (etcd: string) => createCluster({ events: false }, { etcd });
export const readWays = async (cluster: TestCluster) => findWaysOut(await readStatusHere(cluster));
export const readAddress = async (cluster: TestCluster) => (await cluster.members())[0]?.address ?? '';

export async function createWithV2Api(): Promise<TestCluster> {
  const cluster = await create(threeFive);
  await succeeds(upgrade(cluster, { to: threeFive, v2Api: true }));
  expect(await servesV2(cluster)).toEqual(allOn);
  return cluster;
}

/** Lets the hop to 3.6 fail before a state, once the earlier hop has turned the API off. */
export async function haltInLastHop(cluster: TestCluster, state: string, input: object = {}): Promise<void> {
  void beforeState(cluster.localAws, 'Check that the v2 store is empty', () => {
    if (state !== 'Check that the v2 store is empty') void beforeState(cluster.localAws, state, () => brokenTask);
    else return brokenTask;
  });
  expect(await upgrade(cluster, { to: threeSix, ...input })).toMatchObject({ error: 'Broken' });
  expect(await servesV2(cluster)).toEqual(allOff);
}
