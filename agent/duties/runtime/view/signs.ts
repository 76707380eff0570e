/** Finds the signs that the last answers of EC2 and Auto Scaling are outdated (model/rules/regionReads.ts). */

import { type KnownMember, selectOwnMembers } from '#model/rules/knownMembers.ts';
import type { Signs } from '#model/rules/regionReads.ts';
import type { AgentBasics } from '../basics.ts';
import { findPeer, type Peer } from './peers.ts';
import type { RegionView } from './regionViews.ts';

/** @param cluster null: there is no valid member list, so any instance may be a member */
export function findSigns(
  cluster: { readonly members: readonly KnownMember[]; readonly leaderId: string | null } | null,
  regions: readonly RegionView[],
  answers: readonly Peer[],
  ownId: string,
): Omit<Signs, 'hasLeaver'> {
  const known = regions.flatMap(({ instances }) => instances);
  if (cluster === null) {
    const others = known.filter(({ instanceId, state }) => instanceId !== ownId && state !== 'terminated');
    const silent = others.filter(({ address }) => !answers.some((peer) => peer.address === address));
    const doubts = silent.map(({ instanceId, state }) => `${instanceId} ${state}`);
    // Another cluster may have got the address of a terminated instance.
    const hasStranger = new Set(answers.map(({ list }) => list.clusterId)).size > 1;
    return {
      membership: null,
      doubts: hasStranger ? [...doubts, 'two clusters'] : doubts,
      needsConfirming: hasStranger || silent.some(({ state }) => state !== 'running'),
      hasList: false,
      lacksInstance: false,
    };
  }
  const getInstanceState = ({ name }: KnownMember) =>
    known.find(({ instanceId }) => instanceId === name)?.state ?? 'unlisted';
  // A member that has not started has no name, and is silent.
  const isDoubtful = (one: KnownMember) =>
    one.name === ''
      ? one.instance !== 'live'
      : getInstanceState(one) !== 'running' ||
        (one.name !== ownId && !one.healthy && findPeer(answers, one) === undefined);
  const doubtful = selectOwnMembers(cluster.members).filter(isDoubtful);
  return {
    membership: `${cluster.leaderId} ${cluster.members.map(({ id }) => id).sort()}`,
    doubts: doubtful.map((one) => `${one.name || one.id} ${getInstanceState(one)}`),
    needsConfirming: doubtful.some((one) => getInstanceState(one) !== 'running'),
    hasList: true,
    lacksInstance: doubtful.some((one) => getInstanceState(one) === 'unlisted'),
  };
}

/**
 * Returns whether another member leaves that the groups have in service. Its agent knows that from the instance
 * metadata and takes it out of DNS, which a writer with the old groups would undo.
 * @throws Error if the record does not answer
 */
export async function hasNewLeaver(
  { members, regions }: { readonly members: readonly KnownMember[]; readonly regions: readonly RegionView[] },
  { identity, record }: AgentBasics,
): Promise<boolean> {
  const staying = regions
    .flatMap(({ group }) => group?.instances ?? [])
    .filter(({ instanceId, lifecycleState }) => instanceId !== identity.instanceId && lifecycleState === 'InService')
    .filter(({ instanceId }) => members.some(({ name, healthy }) => name === instanceId && healthy));
  return (await Promise.all(staying.map(({ instanceId }) => record.isLeaving(instanceId)))).includes(true);
}
