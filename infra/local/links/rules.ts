/** Delays between regions, and cuts between regions, zones and instances. Pure. */
import { regionOfZone } from '#etcd/rules/regions.ts';

/** One direction between two places. */
export interface Link {
  /** A region, a zone or an instance id. */
  readonly from: string;
  readonly to: string;
  /** Delay in this direction. Always 0 unless both places are regions. */
  readonly delayMs: number;
  /** Upper limit of the random extra delay (uniform distribution). */
  readonly jitterMs: number;
  /** Blocks all traffic. */
  readonly cut: boolean;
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
 * Returns the delay between two regions, and whether any link that covers both places is cut. An instance is never cut
 * off from itself.
 */
export function paceBetween(links: readonly Link[], from: Location, to: Location): Pace {
  if (from.instance !== null && from.instance.instanceId === to.instance?.instanceId) return undisturbed;
  const between = from.region === to.region ? null : links.find((link) => isFrom(link, from.region, to.region));
  const cut = links.some((link) => link.cut && covers(link.from, from) && covers(link.to, to));
  return { delayMs: between?.delayMs ?? 0, jitterMs: between?.jitterMs ?? 0, cut };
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
}

/** The places that a change may name. */
export interface KnownPlaces {
  readonly regions: readonly string[];
  readonly instanceIds: readonly string[];
}

/** One minute: slower than any real link, and as good as a cut for etcd. */
export const longestMs = 60_000;

export interface Refusal {
  readonly field: keyof LinkChange;
  readonly message: string;
}

/** Returns why a change is invalid, or null. */
export function refusalOf(change: LinkChange, known: KnownPlaces): Refusal | null {
  const { from, to, delayMs, jitterMs, cut } = change;
  const unknown = (['from', 'to'] as const).find((field) => !isKnown(change[field], known));
  if (unknown !== undefined) {
    const message = `is '${change[unknown]}'; allowed: ${known.regions.join(', ')}, one of their zones such as ${known.regions[0]}a, or an instance id`;
    return { field: unknown, message };
  }
  if (from === to && !known.regions.includes(from) && regionOfZone(from) === null)
    return { field: 'to', message: `is '${to}', the same as from; an instance cannot be cut off from itself` };
  for (const [field, value] of Object.entries({ delayMs, jitterMs }) as [
    'delayMs' | 'jitterMs',
    number | undefined,
  ][]) {
    if (value === undefined) continue;
    if (typeof value !== 'number' || !(value >= 0 && value <= longestMs))
      return { field, message: `is ${JSON.stringify(value)}; allowed: 0 to ${longestMs} milliseconds` };
    if (value > 0 && !areTwoRegions(from, to, known))
      return {
        field,
        message: `is ${value} from ${from} to ${to}; a delay is only possible between two regions`,
      };
  }
  if (cut !== undefined && typeof cut !== 'boolean')
    return { field: 'cut', message: `is ${JSON.stringify(cut)}; allowed: true, false` };
  if (delayMs === undefined && jitterMs === undefined && cut === undefined)
    return { field: 'cut', message: 'is missing, as are delayMs and jitterMs; give at least one of them' };
  return null;
}

function areTwoRegions(from: string, to: string, { regions }: KnownPlaces): boolean {
  return from !== to && regions.includes(from) && regions.includes(to);
}

function isKnown(place: unknown, { regions, instanceIds }: KnownPlaces): boolean {
  if (typeof place !== 'string') return false;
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
export function changed(set: readonly Link[], { from, to, delayMs, jitterMs, cut }: LinkChange): Link {
  const before = set.find((link) => isFrom(link, from, to)) ?? { from, to, ...undisturbed };
  return {
    from,
    to,
    delayMs: delayMs ?? before.delayMs,
    jitterMs: jitterMs ?? before.jitterMs,
    cut: cut ?? before.cut,
  };
}

/** Returns true if the link neither delays nor cuts traffic. */
export function isIdle({ delayMs, jitterMs, cut }: Pace): boolean {
  return delayMs === 0 && jitterMs === 0 && !cut;
}
