/**
 * The DNS records of a cluster, all below `CLUSTER.ZONE`, so that clusters that share a hosted zone never meet:
 *
 *     _etcd-server._tcp.CLUSTER.ZONE   SRV  every voter, peer port    (etcd's --discovery-srv CLUSTER.ZONE)
 *     _etcd-client._tcp.CLUSTER.ZONE   SRV  healthy voters, client port
 *     _etcd._tcp.CLUSTER.ZONE          SRV  the same, for clients older than those names
 *     INSTANCE.CLUSTER.ZONE            A    each member; what the SRV records point to
 *     _etcd-appliance.CLUSTER.ZONE     TXT  the marker: these names belong to this cluster
 *
 * lastingRecords.ts has the names for clients with fixed endpoints.
 *
 * With TLS the first two are `_etcd-server-ssl` and `_etcd-client-ssl` (etcd client/pkg/srv); while members serve both,
 * clients find both names. In several regions each service for clients has one set per region, with latency routing: a
 * client gets all healthy voters, those in its own region with priority 0 and the others with priority 10. Pure.
 */

import type { TransportMode } from '../record/start.ts';
import { type KnownMember, selectOwnMembers } from '../rules/knownMembers.ts';
import { clientPort, peerPort } from './addresses.ts';
import { canonicalName } from './dnsNames.ts';
import { getSetIdentifier, type Routing } from './dnsRouting.ts';
import { parseSrvPort } from './dnsValues.ts';

export interface DnsMember {
  /** Instance id; empty if the member has not started, which then has no records. */
  readonly name: string;
  /** IPv4. */
  readonly address: string;
  readonly healthy: boolean;
  readonly learner: boolean;
  /** null: unknown. The member then counts as being in another region for every client. */
  readonly region: string | null;
  /** The member is leaving and still serves. Clients that already use it may continue while no other member serves. */
  readonly lastResort?: boolean;
  /** The member has drained itself to leave, and still serves. It is only better than a member that does not. */
  readonly drainedButServing?: boolean;
  /** Availability zone; absent or null: unknown. */
  readonly zone?: string | null;
  /** Canonical names in the server certificate that it presents; absent or null: unknown. */
  readonly certified?: readonly string[] | null;
  /** The names that its own agent has noted for that certificate. */
  readonly notedNames?: readonly string[];
}

/** One record set of a hosted zone. */
export interface RecordSet {
  /** In the form of `canonicalName`. */
  readonly name: string;
  /** `A`, `SRV`, `TXT`, ... */
  readonly type: string;
  /** null for an alias. */
  readonly ttlSeconds: number | null;
  /** In Route 53's notation: `0 1 2379 host.` for SRV, in quotation marks for TXT. */
  readonly values: readonly string[];
  readonly routing: Routing;
}

export interface DnsFacts {
  /** Name of the cluster. */
  readonly cluster: string;
  readonly zoneName: string;
  readonly ttlSeconds: number;
  readonly transport: TransportMode;
  /** The TLS port of the members, if they serve TLS. */
  readonly securePort: number;
  readonly members: readonly DnsMember[];
  /** Regions of the cluster, the home region first. */
  readonly regions: readonly string[];
  /** As `listWantedRegions`. Absent: only the voters show that. */
  readonly wantedRegions?: readonly string[];
  /** As in `ClusterSettings`. */
  readonly takeoverRequestedAt?: string | undefined;
  /** false: an endpoint name moves only if it has to, and not to spread the names. */
  readonly spreads?: boolean;
  /** An operation holds the lock and may change the transport: only the clients' records follow the members. */
  readonly paused?: boolean;
}

/** Priorities in SRV records. Clients try the lowest first, and the others if none of those answers (RFC 2782). */
const priorities = { ownRegion: 0, otherRegion: 10 } as const;

/** Purpose of a name below `CLUSTER.ZONE`. */
export type NameKind = 'marker' | 'server' | 'client' | 'member';

export const typeOfKind: Readonly<Record<NameKind, string>> = {
  marker: 'TXT',
  server: 'SRV',
  client: 'SRV',
  member: 'A',
};

const kinds: readonly (readonly [label: RegExp, kind: NameKind])[] = [
  [/^_etcd-appliance$/, 'marker'],
  [/^_etcd-server(-ssl)?\._tcp$/, 'server'],
  [/^_etcd(-client(-ssl)?)?\._tcp$/, 'client'],
  // Members are named after their instances. Other names belong to the operator.
  [/^i-[0-9a-f]{8,17}$/, 'member'],
];

/** `CLUSTER.ZONE.`, the value for `--discovery-srv`. */
export function clusterDomain(cluster: string, zoneName: string): string {
  return canonicalName(`${cluster}.${zoneName}`);
}

/** Returns the purpose of a name; null if it is not one of the cluster's. */
export function classifyName(name: string, domain: string): NameKind | null {
  if (!name.endsWith(`.${domain}`)) return null;
  const label = name.slice(0, -domain.length - 1);
  return kinds.find(([pattern]) => pattern.test(label))?.[1] ?? null;
}

/** The value of the marker, unless a clone has taken over the names (ownership.ts). */
export function ownerText(cluster: string): string {
  return `"etcd-appliance cluster=${cluster}"`;
}

/** Returns why these facts allow no records; null if they do. */
export function whyUnusable({ cluster, zoneName, ttlSeconds, members }: DnsFacts): string | null {
  if (!/^[a-z][a-z0-9-]{0,62}$/.test(cluster)) return `the cluster's name '${cluster}' is no DNS label`;
  if (!/^[a-z0-9-]+(\.[a-z0-9-]+)*\.?$/.test(zoneName)) return `'${zoneName}' is no name of a hosted zone`;
  if (!Number.isInteger(ttlSeconds) || ttlSeconds < 0 || ttlSeconds > 2 ** 31 - 1)
    return `a TTL is a whole number of seconds from 0 to 2147483647, not ${ttlSeconds}`;
  if (selectMembersWithRecords(members).length > 0) return null;
  const [why] = listMemberProblems(members);
  return why ?? 'no member is known';
}

/** Returns why some members get no records. The records of the others do not depend on them. */
export function listMemberProblems(members: readonly DnsMember[]): readonly string[] {
  const named = members.filter(({ name }) => name !== '');
  return named.flatMap(({ name, address }, index) => {
    if (classifyName(`${name}.x.`, 'x.') !== 'member') return [`the member '${name}' is not named by its instance`];
    if (!isIpv4(address)) return [`the address '${address}' of ${name} is not IPv4`];
    return named.findIndex((one) => one.name === name) === index ? [] : [`two members are named ${name}`];
  });
}

/** Returns the desired record sets. Omits empty ones, which Route 53 does not support. */
export function buildDesiredRecords(facts: DnsFacts): readonly RecordSet[] {
  const { cluster, zoneName, ttlSeconds, transport, securePort, members, regions } = facts;
  const domain = clusterDomain(cluster, zoneName);
  const plain = transport !== 'tls';
  const secure = transport !== 'plain';
  const set = (label: string, type: string, values: readonly string[], routing: Routing = 'simple'): RecordSet => ({
    name: `${label}.${domain}`,
    type,
    ttlSeconds,
    values: [...values].sort(),
    routing,
  });
  const named = selectMembersWithRecords(members);
  const voters = named.filter(({ learner }) => !learner);
  const serving = voters.filter(({ healthy }) => healthy);
  const near = (port: number, region: string | null) => formatServiceValues(serving, port, region, domain);
  const clients = (label: string, port: number) =>
    regions.length < 2
      ? [set(label, 'SRV', near(port, null))]
      : regions.map((region) => set(label, 'SRV', near(port, region), { setIdentifier: region, region }));
  const peers = formatServiceValues(voters, peerPort, null, domain);
  return [
    set('_etcd-appliance', 'TXT', [ownerText(cluster)]),
    set(`_etcd-server${plain ? '' : '-ssl'}._tcp`, 'SRV', peers),
    ...(plain ? clients('_etcd-client._tcp', clientPort) : []),
    ...(secure ? clients('_etcd-client-ssl._tcp', securePort) : []),
    ...clients('_etcd._tcp', plain ? clientPort : securePort),
    ...named.map(({ name, address }) => set(name, 'A', [address])),
  ].filter(({ values }) => values.length > 0);
}

/**
 * Returns the records while an operation holds the lock. The clients' services list the healthy voters. They keep their
 * names and ports, which the members change themselves during a migration to TLS.
 * @param own the cluster's sets in the zone
 */
export function buildRecordsUnderLock(facts: DnsFacts, own: readonly RecordSet[]): readonly RecordSet[] {
  const domain = clusterDomain(facts.cluster, facts.zoneName);
  const serving = selectMembersWithRecords(facts.members).filter(({ healthy, learner }) => healthy && !learner);
  if (serving.length === 0 || own.length === 0) return own;
  const follow = (set: RecordSet): RecordSet => {
    const region = typeof set.routing === 'string' ? null : set.routing.region;
    return { ...set, values: formatServiceValues(serving, parseSrvPort(set.values[0] ?? ''), region, domain).sort() };
  };
  const isMissing = ({ name }: RecordSet) => !own.some((set) => set.name === name);
  const addresses = buildDesiredRecords({ ...facts, members: serving }).filter(
    ({ type }) => type === typeOfKind.member,
  );
  return [
    ...own.map((set) => (classifyName(set.name, domain) === 'client' ? follow(set) : set)),
    ...addresses.filter(isMissing),
  ];
}

/** @param region of the clients; null: all members have the same priority */
export function formatServiceValues(
  members: readonly DnsMember[],
  port: number,
  region: string | null,
  domain: string,
): string[] {
  return members.map((member) => {
    const priority = region === null || member.region === region ? priorities.ownRegion : priorities.otherRegion;
    // Weight 1: with weight 0, Go's resolver, which etcd's clients use, would not distribute the load.
    return `${priority} 1 ${port} ${member.name}.${domain}`;
  });
}

/** Returns whether a cluster creates sets with this name, type and routing. */
export function isMadeByCluster({ name, type, routing }: RecordSet, domain: string): boolean {
  const kind = classifyName(name, domain);
  if (kind === null || type !== typeOfKind[kind] || routing === 'other') return false;
  return routing === 'simple' || (kind === 'client' && routing.setIdentifier === routing.region);
}

/** Returns a unique title of a record set: name, type, and routing. */
export function formatSetTitle({ name, type, routing }: RecordSet): string {
  return [name, type, getSetIdentifier(routing)].filter((part) => part !== null).join(' ');
}

/**
 * Returns this cluster's members for DNS.
 * @param addressOf returns an instance's address from EC2, for members whose peer URLs contain none
 * @param leaving names of members that are leaving: clients no longer get their addresses
 * @param drained names of members that are removed now, even if no other member serves
 */
export function toDnsMembers(
  members: readonly KnownMember[],
  leaving: ReadonlySet<string>,
  drained: ReadonlySet<string> = new Set(),
  addressOf: (name: string) => string | undefined = () => undefined,
): readonly DnsMember[] {
  return selectOwnMembers(members).map(({ name, peerUrls, healthy, isLearner, region, zone, certifiedNames }) => ({
    name,
    address: peerUrls.map(parseHost).find(isIpv4) ?? (addressOf(name) || parseHost(peerUrls[0] ?? '')),
    healthy: healthy && !leaving.has(name) && !drained.has(name),
    learner: isLearner,
    region,
    zone,
    ...(certifiedNames && { notedNames: certifiedNames }),
    ...(healthy && leaving.has(name) && !drained.has(name) && { lastResort: true }),
    ...(healthy && drained.has(name) && { drainedButServing: true }),
  }));
}

function parseHost(url: string): string {
  return URL.parse(url)?.hostname ?? '';
}

/**
 * Returns the members with records. Of two with the same name, it returns the healthy one: the other was replaced on
 * the same instance.
 */
export function selectMembersWithRecords(members: readonly DnsMember[]): readonly DnsMember[] {
  const usable = members.filter(
    ({ name, address }) => classifyName(`${name}.x.`, 'x.') === 'member' && isIpv4(address),
  );
  return usable.filter((member) => {
    const same = usable.filter(({ name }) => name === member.name);
    return member === (same.find(({ healthy }) => healthy) ?? same[0]);
  });
}

function isIpv4(text: string): boolean {
  const parts = text.split('.');
  return parts.length === 4 && parts.every((part) => /^(0|[1-9]\d{0,2})$/.test(part) && Number(part) <= 255);
}
