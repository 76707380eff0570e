/**
 * Decides which of several clusters with one name owns the DNS names in a shared zone. The markers have one of two
 * values:
 *
 *     "etcd-appliance cluster=NAME"                         every cluster with that name
 *     "etcd-appliance cluster=NAME home=REGION since=TIME"  only the one in that home region, after its takeover
 *
 * The latest request wins: a clone can take the names from an earlier clone, which does not take them back. Pure.
 */
import { classifyName, type DnsFacts, ownerText, type RecordSet } from './dnsRecords.ts';

/** An account has one cluster of each name in a home region. */
export type Claimant = Pick<DnsFacts, 'cluster' | 'regions' | 'takeoverRequestedAt'>;

export type Ownership =
  /** `takeover`: the cluster may replace the markers. `marker` is the value that it writes. */
  | { readonly verdict: 'ours' | 'takeover'; readonly marker: string }
  /** `takenBy`: absent if the records are an operator's. */
  | { readonly verdict: 'foreign'; readonly reason: string; readonly takenBy?: Takeover };

export interface Takeover {
  readonly home: string;
  /** ISO 8601 in UTC, so that texts compare as times. */
  readonly since: string;
}

/**
 * Names without any record belong to the cluster. A takeover never includes the records of an operator.
 * @param zone the zone's record sets, at least those for discovery
 */
export function decideOwnership(claimant: Claimant, zone: readonly RecordSet[], domain: string): Ownership {
  const { cluster, regions, takeoverRequestedAt: since } = claimant;
  const [home = ''] = regions;
  const discovery = zone.filter(({ name }) => classifyName(name, domain) !== null);
  const markers = discovery
    .filter(({ name, type }) => type === 'TXT' && classifyName(name, domain) === 'marker')
    .flatMap(({ values }) => values.filter((value) => isMarkerOf(cluster, value)));
  const [first] = discovery;
  if (first !== undefined && markers.length === 0) {
    const reason = `the record ${first.name} ${first.type} exists, but no TXT record at _etcd-appliance.${domain} has ${ownerText(cluster)}: it does not belong to this cluster`;
    return { verdict: 'foreign', reason };
  }
  const [last] = markers.flatMap((value) => parseTakeover(cluster, value) ?? []);
  if (last?.home === home) return { verdict: 'ours', marker: formatTakeover(cluster, last) };
  if (since !== undefined && since > (last?.since ?? ''))
    return { verdict: 'takeover', marker: formatTakeover(cluster, { home, since }) };
  if (last === undefined) return { verdict: 'ours', marker: ownerText(cluster) };
  const reason = `the cluster ${cluster} in ${last.home} has taken over the DNS records at ${domain}, as requested at ${last.since}`;
  return { verdict: 'foreign', reason, takenBy: last };
}

/**
 * Returns the clone that has replaced this cluster; null if none has. Records without a marker prove neither.
 * @param claimant `claimedAt`: its request for a takeover, or else its creation. An earlier clone has replaced another cluster
 */
export function decideReplacement(
  claimant: Claimant & { readonly claimedAt: string },
  zone: readonly RecordSet[],
  domain: string,
): Takeover | null | 'unknown' {
  const ownership = decideOwnership(claimant, zone, domain);
  if (ownership.verdict !== 'foreign') return null;
  const { takenBy } = ownership;
  if (takenBy === undefined || !/^\d{4}-\d\d-\d\dT[\d:.]+Z$/.test(takenBy.since)) return 'unknown';
  return Date.parse(takenBy.since) > Date.parse(claimant.claimedAt) ? takenBy : null;
}

/** Returns whether any cluster with this name has written the value. */
export function isMarkerOf(cluster: string, value: string): boolean {
  return value === ownerText(cluster) || parseTakeover(cluster, value) !== null;
}

/** Returns the sets with this value in all markers of the cluster. */
export function replaceMarkers(sets: readonly RecordSet[], cluster: string, marker: string): readonly RecordSet[] {
  const replace = (value: string): string => (isMarkerOf(cluster, value) ? marker : value);
  return sets.map((set) => (set.type === 'TXT' ? { ...set, values: [...new Set(set.values.map(replace))] } : set));
}

function formatTakeover(cluster: string, { home, since }: Takeover): string {
  return `"etcd-appliance cluster=${cluster} home=${home} since=${since}"`;
}

function parseTakeover(cluster: string, value: string): Takeover | null {
  const [, name, home = '', since = ''] = /^"etcd-appliance cluster=(\S+) home=(\S+) since=(\S+)"$/.exec(value) ?? [];
  return name === cluster ? { home, since } : null;
}
