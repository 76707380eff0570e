/** Before etcd 3.4, a new member is a voter from its addition, but has no name until it starts. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { createCluster } from '../../../cluster/maintenance/maintainedCluster.ts';
import { type TestCluster, within } from '../../../cluster/support/cluster.ts';
import { recovered, startRecovery } from '../../../cluster/support/executions.ts';
import { groupOf, settled } from '../../../cluster/support/group.ts';
import { itemOf } from '../../../cluster/support/record.ts';
import type { Simulation } from '../../machinery/simulatedMachine.ts';
import { lose, minuteMs, readFindings } from './support.ts';

let simulation: Simulation;
// biome-ignore lint/suspicious/noExportsInTest: inSimulation.ts calls it, and no test imports this file
export function useSimulation(given: Simulation): void {
  simulation = given;
}

/** The agent starts its member within milliseconds, so its start is made to fail. */
async function loseAddedMember(cluster: TestCluster): Promise<string> {
  const { failingStarts } = simulation.weather;
  const readFirst = async () => (await itemOf(cluster, 'dormant'))?.claim?.instanceId;
  const first = await within(10 * minuteMs, 'an instance restores the data', readFirst);
  const second = await within(10 * minuteMs, 'an added voter without a name', async () => {
    for (const { instanceId } of cluster.localAws.services.ec2.instances())
      if (instanceId !== first) failingStarts.add(instanceId);
    const lists = (await cluster.members()).map(({ status }) => status?.member?.members ?? []);
    const isAdded = lists.some((list) => list.length === 2 && list.some(({ name }) => name === ''));
    return isAdded ? (await itemOf(cluster, 'membership'))?.newMember?.instanceId : undefined;
  });
  await lose(cluster, second);
  failingStarts.clear();
  return second;
}

test('a recovered cluster that loses its second member before its start is advised a recovery, which works', async () => {
  const cluster = await createCluster({ events: false }, { etcd: '3.2.32' });
  await Promise.all((await groupOf(cluster)).instances.slice(1).map((id) => lose(cluster, id)));
  await sleep(minuteMs);
  const recovery = await startRecovery(cluster, {});
  const second = await loseAddedMember(cluster);
  await cluster.ended(recovery);
  await sleep(2 * minuteMs);

  expect(await readFindings(cluster)).toMatch(new RegExp(`permanently lost: ${second}.*RecoverCluster`, 's'));
  await recovered(cluster);
  await settled(cluster, 3, 10 * minuteMs);
});
