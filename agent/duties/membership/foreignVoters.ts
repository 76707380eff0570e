/** Voters that this cluster did not start. They can continue it without any of its instances, so the record names them. */
import { isDeepStrictEqual } from 'node:util';
import type { OutsideMembers } from '#model/record/record.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';

type ForeignVoterFacts = Pick<ClusterState, 'members' | 'peers' | 'instances' | 'clusterId' | 'outside'>;

/** Returns null if there are none. */
export function findForeignVoters({
  members,
  peers,
  instances,
  clusterId,
}: Omit<ForeignVoterFacts, 'outside'>): OutsideMembers | null {
  const names = members.filter(({ foreign, isLearner }) => foreign && !isLearner).map(({ name }) => name);
  if (names.length === 0) return null;
  const own = new Set(instances.map(({ address }) => address));
  const addresses = peers.map(({ address }) => address).filter((address) => !own.has(address));
  return { clusterId, names: names.toSorted(), addresses: addresses.toSorted() };
}

/** Records them if they have changed. Runs in the leader's agent. */
export async function noteForeignVoters(
  state: ForeignVoterFacts,
  { turns }: Pick<AgentContext, 'turns'>,
): Promise<void> {
  const outside = findForeignVoters(state);
  if (isDeepStrictEqual(outside, state.outside)) return;
  await turns.take('note foreign voters', async () => ({ changed: false, result: null }), { outside });
}
