/**
 * A bootstrap that loses a minority of its instances continues with the others. The record keeps its members, and no
 * successor forms a cluster: it joins once the cluster is marked as created.
 */

import { Fault } from '#model/reports/faults.ts';
import type { Finding } from '#model/reports/findings.ts';
import { ownProgram, toRun, toStart } from '#model/reports/wayOut.ts';
import { quorum } from '#model/rules/membership.ts';
import { environment } from '../aws/environment.ts';
import { readGroups } from '../aws/group.ts';
import { readItem, writeStartedOnce } from '../aws/record.ts';
import { describeLost } from '../cluster/decide/fullStrength.ts';
import { readLost } from '../cluster/lostInstances.ts';
import type { Handler } from '../operations.ts';
import { mayHaveServed } from './firstQuorum.ts';
import type { RecordState } from './tasks.ts';

/**
 * Returns the state of the record without its lost members.
 * @throws Fault `BootstrapMemberMissing` if the others are no quorum
 */
export const dropLostMembers: Handler<'dropLostMembers'> = async ({ record }) => {
  const awaited = record.members.map(({ instanceId }) => instanceId);
  const lost = [...(record.lost ?? []), ...(await readLost(awaited, await readGroups()))];
  const members = record.members.filter(({ instanceId }) => !lost.includes(instanceId));
  const others = members.map(({ instanceId }) => instanceId);
  if (others.length >= quorum(others.length + lost.length)) return { ...record, members, names: [], lost };
  const cluster = environment('CLUSTER');
  const { text, ways = [] } = adviseAfterLostQuorum(record, others, await mayHaveServed([...others, ...lost]));
  throw new Fault(
    'BootstrapMemberMissing',
    `${describeLost(lost)}, so cluster ${cluster} lacks a quorum of its first members. ${text}`,
    { ways: [...ways, toStart('continue the bootstrap after that', 'ClusterBootstrap', { cluster })] },
  );
};

function adviseAfterLostQuorum({ state }: RecordState, others: readonly string[], mayHaveData: boolean): Finding {
  const kept = others.join(', ');
  if (state === 'created')
    return {
      text: 'Terminate no instance',
      ways: [toRun('see how to make all members healthy first', ownProgram, 'status')],
    };
  if (others.length === 0) return { text: 'If EC2 has not terminated all of its instances yet, wait for that' };
  if (mayHaveData)
    return {
      text: `Clients may have written, so keep ${kept}`,
      ways: [toStart('recover their data first', 'RecoverCluster')],
    };
  return {
    text: `No quorum has ever run, so there is no data. Terminate ${kept} as well, and wait until EC2 has terminated all of them`,
  };
}

/** A member without a claim counts as foreign once EC2 has forgotten its instance, and would never be removed. */
export async function claimLostMembers(lost: readonly string[]): Promise<void> {
  if (lost.length === 0) return;
  const members = (await readItem('bootstrap'))?.members ?? [];
  for (const { instanceId, zone } of members) if (lost.includes(instanceId)) await writeStartedOnce(instanceId, zone);
}
