/**
 * The records that last as long as the cluster, for clients that do not read SRV records:
 *
 *     CLUSTER.ZONE              A    all healthy voters
 *     endpoint-N.CLUSTER.ZONE   A    one healthy voter
 *     _owner.NAME               TXT  the marker: NAME belongs to this cluster
 *
 * Each name has a marker of its own, which is created in the same batch: an operator may have created the name before.
 * In several regions, each name has one set for each region, with latency routing. Pure.
 */

import { clusterDomain, type DnsFacts, ownerText, type RecordSet, selectMembersWithRecords } from './dnsRecords.ts';
import type { Routing } from './dnsRouting.ts';
import { lastingNames } from './endpointNames.ts';
import { isMarkerOf } from './ownership.ts';
import { type PlacedName, placeEndpoints, withAllVoters } from './placement.ts';

/** A lasting name in the hosted zone. */
export interface LastingName {
  /** Canonical. */
  readonly name: string;
  /** The sets of this cluster: addresses and marker. */
  readonly own: readonly RecordSet[];
  /** `taken`: an operator has created a record. `reserved`: an operator has set the marker to another value. */
  readonly state: 'ours' | 'taken' | 'reserved';
}

export function getMarkerName(name: string): string {
  return `_owner.${name}`;
}

/**
 * Returns each lasting name with its sets in the zone, and whether the owner of the domain may write it.
 * @param domain canonical
 */
export function findLastingNames(zone: readonly RecordSet[], cluster: string, domain: string): readonly LastingName[] {
  return lastingNames(domain).map((name) => {
    const sets = zone.filter((one) => one.name === name && (one.type === 'A' || one.type === 'CNAME'));
    const marker = zone.find((one) => one.name === getMarkerName(name) && (one.type === 'TXT' || one.type === 'CNAME'));
    if (marker === undefined) return { name, own: [], state: sets.length === 0 ? 'ours' : 'taken' };
    if (!marker.values.some((value) => isMarkerOf(cluster, value))) return { name, own: [], state: 'reserved' };
    if (sets.every(isWrittenByAgents)) return { name, own: [...sets, marker], state: 'ours' };
    return { name, own: [marker], state: 'taken' };
  });
}

function isWrittenByAgents({ type, routing }: RecordSet): boolean {
  return (
    type === 'A' && (typeof routing === 'string' ? routing === 'simple' : routing.setIdentifier === routing.region)
  );
}

/** Returns the desired sets. A name is not created before a member may serve it, and is never deleted. */
export function buildLastingRecords(facts: DnsFacts, found: readonly LastingName[]): readonly RecordSet[] {
  const { cluster, zoneName, ttlSeconds, regions, transport, spreads = true } = facts;
  const domain = clusterDomain(cluster, zoneName);
  const ours = found.filter(({ state }) => state === 'ours');
  const voters = selectMembersWithRecords(facts.members).filter(({ learner }) => !learner);
  const addresses = (regions.length < 2 ? [null] : regions).flatMap((region) => {
    const placing = { voters, region, isSecure: transport !== 'plain' };
    const current = ours.map((one) => getCurrentPlacement(one, region));
    const endpoints = current.filter(({ name }) => name !== domain);
    const routing: Routing = region === null ? 'simple' : { setIdentifier: region, region };
    return [
      ...current.filter(({ name }) => name === domain).map((one) => withAllVoters(one, placing)),
      ...placeEndpoints(endpoints, placing, spreads, facts.wantedRegions),
    ]
      .filter((one) => one.addresses.length > 0)
      .map((one): RecordSet => ({ name: one.name, type: 'A', ttlSeconds, values: one.addresses.toSorted(), routing }));
  });
  const markers = [...new Set(addresses.map(({ name }) => getMarkerName(name)))].map(
    (name): RecordSet => ({ name, type: 'TXT', ttlSeconds, values: [ownerText(cluster)], routing: 'simple' }),
  );
  return [...addresses, ...markers];
}

/** Returns the addresses that a region's clients get. While the number of regions changes, they get another's set. */
function getCurrentPlacement({ name, own }: LastingName, region: string | null): PlacedName {
  const sets = own.filter(({ type }) => type === 'A');
  const set = sets.find(({ routing }) => typeof routing !== 'string' && routing.region === region) ?? sets[0];
  return { name, addresses: set?.values ?? [] };
}

/** Returns a sentence for each name that the agents leave alone, unless the operator has reserved it. */
export function describeTakenNames(found: readonly LastingName[]): readonly string[] {
  return found
    .filter(({ state }) => state === 'taken')
    .map(
      ({ name }) =>
        `${name} has a record that this cluster did not create, so it does not follow the members: delete the record, or reserve the name with a TXT record at ${getMarkerName(name)}`,
    );
}
