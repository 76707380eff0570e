/** Delays between regions, and cuts between regions, zones, instances and AWS. Pure. */
import { clientPort, httpPort, peerPort } from '#model/dns/addresses.ts';
import { regionOfZone } from '#model/rules/regions.ts';
import { besidePort } from '#model/security/transport.ts';
import { allOfAws, awsServices, isAws, leadsToAws, listAwayRegions, peers, world } from './places.ts';

/** The ports on which etcd listens. */
export const proxiedPorts: readonly number[] = [clientPort, peerPort, besidePort, httpPort];

/** One direction between two places. */
export interface Link {
  /** A region, a zone, an instance id, or one of places.ts. */
  readonly from: string;
  readonly to: string;
  /** Delay in this direction. Always 0 unless both places are regions, or one is `peers`. */
  readonly delayMs: number;
  /** Upper limit of the random extra delay (uniform distribution). */
  readonly jitterMs: number;
  /** Blocks all traffic. */
  readonly cut: boolean;
  /** Blocks only the connections that `from` opens to these ports of `to`, as a wrong rule of a firewall does. */
  readonly closedPorts?: readonly number[];
}

/** What a link does to the traffic in one direction. */
export type Pace = Pick<Link, 'delayMs' | 'jitterMs' | 'cut'>;

/** The location of one end of a connection. */
export interface Location {
  readonly region: string;
  /** Null for a client in the region that belongs to no instance. */
  readonly instance: { readonly instanceId: string; readonly zone: string } | null;
}

export const undisturbed: Pace = { delayMs: 0, jitterMs: 0, cut: false };

/**
 * Returns the delay between two regions plus the longest towards `peers`, and whether any link that covers both places
 * is cut. An instance is never cut off from itself.
 */
export function paceBetween(links: readonly Link[], from: Location, to: Location): Pace {
  if (isSameInstance(from, to)) return undisturbed;
  const between = from.region === to.region ? null : links.find((link) => isFrom(link, from.region, to.region));
  const covering = links.filter((link) => leads(link, from, to));
  const sum = (field: 'delayMs' | 'jitterMs'): number =>
    (between?.[field] ?? 0) + Math.max(0, ...covering.filter(leadsToPeers).map((link) => link[field]));
  const leavesAwayRegion = listAwayRegions(links).some((away) => isInstanceIn(away, from) !== isInstanceIn(away, to));
  const cut = leavesAwayRegion || covering.some((link) => link.cut);
  return { delayMs: sum('delayMs'), jitterMs: sum('jitterMs'), cut };
}

/** Both directions of a connection: from its client to its server, and back. */
export interface Paces {
  readonly there: Pace;
  readonly back: Pace;
}

/** Returns what the links do to a connection that a client opens to a port of a server. */
export function pacesOfConnection(links: readonly Link[], client: Location, server: Location, port: number): Paces {
  const closes = (link: Link) => link.closedPorts?.includes(port) && leads(link, client, server);
  const isClosed = !isSameInstance(client, server) && links.some(closes);
  const through = (pace: Pace): Pace => (isClosed ? { ...pace, cut: true } : pace);
  return { there: through(paceBetween(links, client, server)), back: through(paceBetween(links, server, client)) };
}

function isSameInstance(one: Location, other: Location): boolean {
  return one.instance !== null && one.instance.instanceId === other.instance?.instanceId;
}

function leads(link: Link, from: Location, to: Location): boolean {
  return isEnd(link.from, link.to, from) && isEnd(link.to, link.from, to);
}

function isInstanceIn(region: string, location: Location): boolean {
  return location.instance !== null && location.region === region;
}

function leadsToPeers({ from, to }: Pick<Link, 'from' | 'to'>): boolean {
  return from === peers || to === peers;
}

/** Returns whether the calls from a location to a service of AWS are blocked. A call needs both directions. */
export function isCutFromAws(links: readonly Link[], location: Location, service: string): boolean {
  const joins = (place: string, aws: string) => covers(place, location) && [world, allOfAws, service].includes(aws);
  return links.some(({ from, to, cut }) => cut && (joins(from, to) || joins(to, from)));
}

/** Returns whether a location is at the end `place` of a link whose other end is `opposite`. */
function isEnd(place: string, opposite: string, location: Location): boolean {
  return place === peers ? location.instance !== null && !covers(opposite, location) : covers(place, location);
}

function isFrom(link: Link, from: string, to: string): boolean {
  return link.from === from && link.to === to;
}

function covers(place: string, { region, instance }: Location): boolean {
  return place === region || place === instance?.zone || place === instance?.instanceId;
}

/** Absent fields stay as they are. */
export interface LinkChange {
  readonly from: string;
  readonly to: string;
  readonly delayMs?: number;
  readonly jitterMs?: number;
  readonly cut?: boolean;
  readonly closedPorts?: readonly number[];
}

/** The places that a change may name. */
export interface KnownPlaces {
  readonly regions: readonly string[];
  readonly instanceIds: readonly string[];
  /** Whether proxies stand in front of the members. Without them, only AWS can be cut off. */
  readonly hasProxies: boolean;
}

/** One minute: slower than any real link, and as good as a cut for etcd. */
export const longestMs = 60_000;

export interface Refusal {
  readonly field: keyof LinkChange;
  readonly message: string;
}

/** Returns why a change is invalid, or null. */
export function refusalOf(change: LinkChange, known: KnownPlaces): Refusal | null {
  const { from, to, delayMs, jitterMs, cut, closedPorts } = change;
  const ofPlaces = refusalOfPlaces(change, known) ?? refusalOfPorts(change, known);
  if (ofPlaces !== null) return ofPlaces;
  for (const [field, value] of Object.entries({ delayMs, jitterMs }) as [
    'delayMs' | 'jitterMs',
    number | undefined,
  ][]) {
    if (value === undefined) continue;
    if (typeof value !== 'number' || !(value >= 0 && value <= longestMs))
      return { field, message: `is ${JSON.stringify(value)}; allowed: 0 to ${longestMs} milliseconds` };
    if (value > 0 && !areTwoRegions(from, to, known) && !(known.hasProxies && leadsToPeers(change)))
      return {
        field,
        message: `is ${value} from ${from} to ${to}; a delay is only possible between two regions, or with proxies between a place and ${peers}`,
      };
  }
  if (cut !== undefined && typeof cut !== 'boolean')
    return { field: 'cut', message: `is ${JSON.stringify(cut)}; allowed: true, false` };
  if (delayMs === undefined && jitterMs === undefined && cut === undefined && closedPorts === undefined)
    return { field: 'cut', message: 'is missing, as are delayMs and jitterMs; give at least one of them' };
  return null;
}

function refusalOfPlaces(change: LinkChange, known: KnownPlaces): Refusal | null {
  const { from, to, cut } = change;
  if (to === world) return refusalOfOutage(change, known);
  const unknown = (['from', 'to'] as const).find((field) => !isKnown(change[field], known));
  if (unknown !== undefined) return { field: unknown, message: `is '${change[unknown]}'; allowed: ${listed(known)}` };
  if (!hasInstances(from) && !hasInstances(to))
    return { field: 'to', message: `is '${to}'; allowed with '${from}': a region, a zone or an instance id` };
  if (from === to && known.instanceIds.includes(from))
    return { field: 'to', message: `is '${to}', the same as from; an instance has no link to itself` };
  if (cut === true && !known.hasProxies && !leadsToAws(change))
    return {
      field: 'cut',
      message: 'is only possible towards AWS, because this cluster runs without proxies; npm start has them on Linux',
    };
  return null;
}

function refusalOfPorts({ from, to, closedPorts }: LinkChange, { hasProxies }: KnownPlaces): Refusal | null {
  if (closedPorts === undefined) return null;
  const field = 'closedPorts';
  if (!Array.isArray(closedPorts) || closedPorts.some((port) => !proxiedPorts.includes(port)))
    return { field, message: `is ${JSON.stringify(closedPorts)}; allowed: a list of ${proxiedPorts.join(', ')}` };
  if (hasProxies && to !== world && !leadsToAws({ from, to })) return null;
  return { field, message: 'is only possible between instances behind proxies; npm start has them on Linux' };
}

function refusalOfOutage({ from, cut }: LinkChange, { regions, hasProxies }: KnownPlaces): Refusal | null {
  if (!regions.includes(from)) return { field: 'from', message: `is '${from}'; allowed: ${regions.join(', ')}` };
  if (cut !== true || hasProxies) return null;
  return { field: 'from', message: `is '${from}', but this cluster runs without proxies; npm start has them on Linux` };
}

function hasInstances(place: string): boolean {
  return place !== peers && !isAws(place);
}

function listed({ regions, instanceIds }: KnownPlaces): string {
  const zones = `one of their zones such as ${regions[0]}a`;
  return [...regions, zones, ...instanceIds, peers, allOfAws, ...awsServices].join(', ');
}

function areTwoRegions(from: string, to: string, { regions }: KnownPlaces): boolean {
  return from !== to && regions.includes(from) && regions.includes(to);
}

function isKnown(place: unknown, { regions, instanceIds }: KnownPlaces): boolean {
  if (typeof place !== 'string') return false;
  if (!hasInstances(place)) return true;
  const region = regionOfZone(place);
  return regions.includes(place) || instanceIds.includes(place) || (region !== null && regions.includes(region));
}

/**
 * Returns both directions between every two regions, then all other cuts.
 * @param set the changed links, oldest first
 */
export function linksOf(regions: readonly string[], set: readonly Link[]): readonly Link[] {
  const pairs = regions.flatMap((from) => regions.filter((to) => to !== from).map((to) => [from, to] as const));
  const between = pairs.map(([from, to]) => set.find((link) => isFrom(link, from, to)) ?? { from, to, ...undisturbed });
  const others = set.filter(({ from, to }) => !pairs.some(([one, other]) => one === from && other === to));
  return [...between, ...others];
}

/** Returns the link after a change. */
export function changed(set: readonly Link[], change: LinkChange): Link {
  const { from, to, delayMs, jitterMs, cut } = change;
  const before: Link = set.find((link) => isFrom(link, from, to)) ?? { from, to, ...undisturbed };
  const closedPorts = change.closedPorts ?? before.closedPorts ?? [];
  return {
    from,
    to,
    delayMs: delayMs ?? before.delayMs,
    jitterMs: jitterMs ?? before.jitterMs,
    cut: cut ?? before.cut,
    ...(closedPorts.length > 0 && { closedPorts }),
  };
}

/** Returns true if the link neither delays nor cuts traffic. */
export function isIdle({ delayMs, jitterMs, cut, closedPorts }: Pace & Pick<Link, 'closedPorts'>): boolean {
  return delayMs === 0 && jitterMs === 0 && !cut && closedPorts === undefined;
}
