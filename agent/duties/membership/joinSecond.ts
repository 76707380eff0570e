/**
 * Starts the second voter of a cluster that restarted with a single member, for releases without learners. Once it is
 * added, the cluster has no quorum until it runs, so it must start without one.
 */
import { isAt } from '#etcd/dns/addresses.ts';
import { regionOfZone } from '#etcd/rules/regions.ts';
import type { Instances } from '../../clients/aws/group.ts';
import type { Identity } from '../../clients/aws/identity.ts';
import type { ClusterRecord } from '../../clients/aws/record.ts';
import { type EtcdAccess, etcdOverHttp } from '../view/etcdAccess.ts';

export interface SecondMember {
  /** Value of `--initial-cluster`. */
  readonly members: readonly { readonly name: string; readonly peerUrl: string }[];
  readonly memberId: string;
  /** X.Y.Z of the first member. */
  readonly version: string;
}

export interface SecondMemberOptions {
  readonly identity: Identity;
  readonly instancesIn: (region: string) => Instances;
  readonly record: Pick<ClusterRecord, 'readStarted'>;
  readonly etcd?: EtcdAccess;
}

/**
 * @param restartedBy name of the first member; null: none
 * @returns how this instance starts if the first member lists it as the only other member; null otherwise
 */
export type FindSecondMember = (restartedBy: string | null) => Promise<SecondMember | null>;

export function createSecondMember(options: SecondMemberOptions): FindSecondMember {
  const { identity, instancesIn, record, etcd = etcdOverHttp } = options;
  /** An instance keeps its address, and a cluster without a quorum can stay so for hours. Empty: it is terminated. */
  const addresses = new Map<string, string>();

  async function addressOf(instanceId: string): Promise<string> {
    const known = addresses.get(instanceId);
    if (known !== undefined) return known;
    const zone = (await record.readStarted(instanceId))?.zone ?? '';
    const instance = await instancesIn(regionOfZone(zone) ?? identity.region).byId(instanceId);
    if (instance !== null) addresses.set(instanceId, instance.address);
    return instance?.address ?? '';
  }

  return async (restartedBy) => {
    if (restartedBy === null || restartedBy === identity.instanceId) return null;
    const address = await addressOf(restartedBy);
    if (address === '') return null;
    const [peer] = await etcd.peers([address]);
    const listed = peer?.list.members ?? [];
    const own = listed.find(({ name, peerUrls }) => name === '' && isAt(peerUrls, identity.address));
    const other = listed.find(({ name }) => name === restartedBy);
    if (peer === undefined || own === undefined || other === undefined || listed.length !== 2) return null;
    const members = [
      { name: other.name, peerUrl: other.peerUrls[0] ?? '' },
      { name: identity.instanceId, peerUrl: own.peerUrls[0] ?? '' },
    ];
    return { members, memberId: own.id, version: peer.version };
  };
}
