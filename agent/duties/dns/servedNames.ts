/** Reads which names the members' server certificates contain, so that no name points to a member that lacks it. */

import { canonicalName } from '#model/dns/dnsNames.ts';
import type { DnsFacts, DnsMember } from '#model/dns/dnsRecords.ts';
import { lastingNames } from '#model/dns/endpointNames.ts';
import { shakeHands } from '../../clients/etcd/etcdHttp.ts';
import type { Clock } from '../../host/clock.ts';

/**
 * Returns the members with `certified`. Never throws.
 * @param domain canonical
 */
type ServedNames = (
  facts: Pick<DnsFacts, 'members' | 'transport' | 'securePort'>,
  domain: string,
) => Promise<readonly DnsMember[]>;

const timeoutMs = 1_500;
/** A certificate with all names is read again after this time: each read costs a TLS handshake. */
const validMs = 60_000;

/** @param certified null if unknown */
export function hasAllNames(certified: readonly string[] | null, domain: string): boolean {
  return lastingNames(domain).every((name) => certified?.includes(name));
}

export function createServedNames(clock: Pick<Clock, 'monotonicMs'>, shake = shakeHands): ServedNames {
  /** By instance id. */
  const known = new Map<string, { readonly names: readonly string[]; readonly atMs: number }>();
  return async ({ members, transport, securePort }, domain) => {
    if (transport === 'plain') return members;
    for (const name of known.keys()) if (!members.some((member) => member.name === name)) known.delete(name);
    const isCurrent = ({ name }: DnsMember) => {
      const { names = [], atMs = 0 } = known.get(name) ?? {};
      return clock.monotonicMs() - atMs < validMs && hasAllNames(names, domain);
    };
    const serving = members.filter(({ healthy, lastResort, learner }) => !learner && (healthy || lastResort));
    const read = async ({ name, address }: DnsMember) => {
      const handshake = await shake(address, timeoutMs, securePort);
      if (handshake !== null) known.set(name, { names: handshake.names.map(canonicalName), atMs: clock.monotonicMs() });
    };
    await Promise.all(serving.filter((member) => !isCurrent(member)).map(read));
    // This agent may be unable to connect to a member that serves. Its own agent's note then has the names.
    const findNames = ({ name, notedNames }: DnsMember) => known.get(name)?.names ?? notedNames?.map(canonicalName);
    return members.map((member) => ({ ...member, certified: findNames(member) ?? null }));
  };
}
