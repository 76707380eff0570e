/** Finds and queries the members for one view of the cluster. */
import { isAt, listClientAddresses } from '#model/dns/addresses.ts';
import { type AdoptionRecord, hasReached } from '#model/record/adoption.ts';
import type { OutsideMembers } from '#model/record/record.ts';
import type { EtcdAccess } from './etcdAccess.ts';
import type { Peer } from './peers.ts';
import type { RegionView } from './regionViews.ts';

type Outside = Omit<OutsideMembers, 'names'>;

/**
 * Returns a function that returns the answers, healthy ones first. It queries each address once: a view that is repeated
 * with newer instances must not wait for a silent member again.
 */
export function createMemberQuery(
  etcd: Pick<EtcdAccess, 'peers'>,
  { adoption, outside }: { readonly adoption: AdoptionRecord | null; readonly outside: Outside | null },
): (regions: readonly RegionView[]) => Promise<readonly Peer[]> {
  const asked = new Set<string>();
  const answers: Peer[] = [];

  async function query(addresses: readonly string[]): Promise<readonly Peer[]> {
    const rest = addresses.filter((address) => !asked.has(address));
    for (const address of rest) asked.add(address);
    if (rest.length > 0) answers.push(...(await etcd.peers(rest)));
    return answers.filter(({ address }) => addresses.includes(address));
  }

  /** Also queries members that EC2's response omits, so that their health does not depend on EC2. */
  async function queryAll(addresses: readonly string[]): Promise<readonly Peer[]> {
    const first = await query(addresses);
    const listed = first
      .flatMap(({ list }) => list.members)
      .filter((one) => !addresses.some((at) => isAt(one.peerUrls, at)));
    const others = await query([...new Set(listed.flatMap(listClientAddresses))]);
    return [...first, ...others].sort((a, b) => Number(b.healthy) - Number(a.healthy));
  }

  return async (regions) => {
    const found = await queryAll(listRunningAddresses(regions));
    // After capacity 0, the cluster may continue with foreign members only.
    const others = findOldMembers(adoption) ?? outside;
    if (others == null || found.some(({ healthy }) => healthy)) return found;
    // Another cluster may have the address by now.
    return (await queryAll(others.addresses)).filter(({ list }) => list.clusterId === others.clusterId);
  };
}

export function listRunningAddresses(regions: readonly RegionView[]): readonly string[] {
  const running = regions.flatMap(({ instances }) => instances).filter(({ state }) => state === 'running');
  return running.flatMap(({ address }) => address || []);
}

/** Once old members have been removed, their instances can form an empty cluster with the same id. */
function findOldMembers(adoption: AdoptionRecord | null): Outside | null {
  if (adoption === null || hasReached(adoption, 'removing')) return null;
  return { clusterId: adoption.old.clusterId, addresses: adoption.old.members.map(({ address }) => address) };
}
