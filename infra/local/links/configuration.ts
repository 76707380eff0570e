/** The messages between the local AWS and the process of the proxies. */
import { regionOfZone } from '#model/rules/regions.ts';
import type { Link, Location } from './rules.ts';

export interface ProxiedInstance {
  readonly instanceId: string;
  /** The address to which other members and clients connect. */
  readonly address: string;
  readonly zone: string;
  /** Root of its file system, which identifies its processes. */
  readonly root: string;
}

export interface ProxyConfiguration {
  readonly regions: readonly {
    readonly region: string;
    /** First three octets of its addresses. */
    readonly network: string;
  }[];
  readonly instances: readonly ProxiedInstance[];
  readonly links: readonly Link[];
}

/** To the proxies: the current configuration. They answer with `taken` once they use it. */
export interface ToProxies {
  readonly number: number;
  readonly configuration: ProxyConfiguration;
}

export type FromProxies =
  /** @param faults by instance id, the reason why an instance has no proxy */
  | { readonly kind: 'taken'; readonly number: number; readonly faults: Readonly<Record<string, string>> }
  | { readonly kind: 'log'; readonly line: string };

/**
 * Returns the address on which etcd listens behind its proxy: the instance's address in the other half of 127.0.0.0/8,
 * which the local AWS does not use otherwise.
 */
export function hiddenAddress(address: string): string {
  const [net, half, ...rest] = address.split('.');
  return [net, Number(half) ^ 128, ...rest].join('.');
}

export function locationOfInstance({ instanceId, zone }: ProxiedInstance): Location {
  return { region: regionOfZone(zone) ?? zone, instance: { instanceId, zone } };
}

/** Returns the place of a source address, or null for 127.0.0.1, which any process may use. */
export function locationOfAddress({ instances, regions }: ProxyConfiguration, address: string): Location | null {
  const instance = instances.find((one) => one.address === address);
  if (instance !== undefined) return locationOfInstance(instance);
  const region = regions.find(({ network }) => address.startsWith(`${network}.`));
  return region === undefined ? null : { region: region.region, instance: null };
}
