/**
 * Starts the second voter of a cluster that restarted with a single member, for releases without learners. Once it is
 * added, the cluster has no quorum until it runs, so it must start without one.
 */
import { isAt } from '#model/dns/addresses.ts';
import { regionOfZone } from '#model/rules/regions.ts';
import type { AgentContext } from '../runtime/context.ts';

export interface SecondMember {
  /** Value of `--initial-cluster`. */
  readonly members: readonly { readonly name: string; readonly peerUrl: string }[];
  readonly memberId: string;
  /** X.Y.Z of the first member. */
  readonly version: string;
}

/**
 * @param restartedBy name of the first member; null: none
 * @returns how this instance starts if the first member lists it as the only other member; null otherwise
 */
export type FindSecondMember = (restartedBy: string | null) => Promise<SecondMember | null>;

export function createSecondMember({ identity, instancesIn, record, etcd }: AgentContext): FindSecondMember {
  /** An instance keeps its address, and a cluster without a quorum can stay so for hours. null: it is terminated. */
  const addresses = new Map<string, string | null>();

  async function readAddress(instanceId: string): Promise<string | null> {
    const known = addresses.get(instanceId);
    if (known !== undefined) return known;
    const zone = (await record.readStarted(instanceId))?.zone;
    const region = zone === undefined ? null : regionOfZone(zone);
    const instance = await instancesIn(region ?? identity.region).byId(instanceId);
    const address = instance?.address || null;
    if (instance !== null) addresses.set(instanceId, address);
    return address;
  }

  return async (restartedBy) => {
    if (restartedBy === null || restartedBy === identity.instanceId) return null;
    const address = await readAddress(restartedBy);
    if (address === null) return null;
    const [peer] = await etcd.peers([address]);
    const listed = peer?.list.members ?? [];
    const own = listed.find(({ name, peerUrls }) => name === '' && isAt(peerUrls, identity.address));
    const other = listed.find(({ name }) => name === restartedBy);
    if (peer === undefined || own === undefined || other === undefined || listed.length !== 2) return null;
    const members = [other, { ...own, name: identity.instanceId }].flatMap(({ name, peerUrls: [peerUrl] }) =>
      peerUrl === undefined ? [] : { name, peerUrl },
    );
    return { members, memberId: own.id, version: peer.version };
  };
}
