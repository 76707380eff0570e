/** The links, clocks and disks of simulated instances. */
import { peerPort } from '#model/dns/addresses.ts';
import { hiddenAddress, locationOfInstance, type ToProxies } from '../../../infra/local/links/configuration.ts';
import {
  type Link,
  type Location,
  pacesOfConnection,
  proxiedPorts,
  undisturbed,
} from '../../../infra/local/links/rules.ts';
import type { Cluster } from '../etcd/etcdCluster.ts';
import type { Conditions, Program } from './node/machine.ts';
import type { Weather } from './weather.ts';
import { delayMs } from './weather.ts';

const dropped = { ...undisturbed, cut: true };

/** @returns the conditions, and the program that gets the links of the local AWS in place of its proxies */
export function createConditions(weather: Weather, clusters: readonly Cluster[]): [Conditions, Program] {
  let links: readonly Link[] = [];
  /** By address. */
  let locations = new Map<string, Location>();

  /** A connection needs both directions, so it has their mean delay. */
  function link(from: string, to: string, port: number) {
    const [near, far] = [locations.get(from), locations.get(to)];
    if (near === undefined || far === undefined) return undisturbed;
    const { there, back } = pacesOfConnection(links, near, far, port);
    return { delayMs: (there.delayMs + back.delayMs) / 2, cut: there.cut || back.cut };
  }

  function pace(from: string, to: string, port: number) {
    const linked = link(from, to, port);
    const isDelayed = from !== to && [from, to].some((address) => weather.sickMembers.get(address) === 'delay');
    return isDelayed && locations.has(from) && locations.has(to)
      ? { ...linked, delayMs: linked.delayMs + delayMs }
      : linked;
  }

  function configure({ configuration }: ToProxies): void {
    links = configuration.links;
    locations = new Map(configuration.instances.map((one) => [one.address, locationOfInstance(one)]));
    const addresses = [...locations.keys()];
    const sideOf = (address: string) => addresses.findIndex((other) => !link(address, other, peerPort).cut);
    for (const { world } of clusters) world.etcd.settle();
    // Instances without links, such as those of an old cluster, are on side 0. That has to be the largest one.
    const [largest = []] = [...Map.groupBy(addresses, sideOf).values()].sort((a, b) => b.length - a.length);
    for (const address of addresses) weather.sides.set(address, largest.includes(address) ? 0 : sideOf(address) + 1);
    // One cut link between three regions makes no sides: the third region still reaches both others.
    const linksFrom = (from: string) => new Map(addresses.map((to) => [to, link(from, to, peerPort)]));
    const peerLinks = new Map(addresses.map((from) => [from, linksFrom(from)]));
    weather.peerLink = (from, to) => peerLinks.get(from)?.get(to);
    for (const { world } of clusters) world.etcd.settle();
  }

  const proxies: Program = ({ args, object }) => {
    if (!args[1]?.endsWith('/links/proxies.ts')) return false;
    object.on('message', (message: unknown) => {
      configure(message as ToProxies);
      object.send?.({ kind: 'taken', number: (message as ToProxies).number, faults: {} });
    });
    return true;
  };
  const conditions: Conditions = {
    pace({ env }, place) {
      const [address = '', port] = place.split(':');
      const from = env.ETCD_AGENT_STATUS_ADDRESS ?? '';
      if (!weather.admits(from, address, Number(port))) return dropped;
      return proxiedPorts.includes(Number(port)) ? pace(from, address, Number(port)) : undisturbed;
    },
    sicknessOf({ args }) {
      const url = args.find((one) => one.startsWith('--initial-advertise-peer-urls='))?.split('=')[1];
      return weather.sickMembers.get(URL.parse(url ?? '')?.hostname ?? '');
    },
    clockAheadMs: ({ env }) => weather.clockAheadMs.get(env.ETCD_AGENT_ROOT?.slice(-instanceIdLength) ?? '') ?? 0,
    isFull: (path) => [...weather.fullVolumes].some((volume) => `${path}/`.startsWith(`${volume}/`)),
    freeBytes: (path) => [...weather.nearlyFullVolumes].find(([folder]) => `${path}/`.startsWith(`${folder}/`))?.[1],
    bytesOf: (path) =>
      weather.databaseMiB > 0 && path.endsWith('/member/snap/db') ? weather.databaseMiB * 1024 ** 2 : undefined,
    mountOf: (path) => [...weather.mounts].find(([folder]) => `${path}/`.startsWith(`${folder}/`))?.[1],
  };
  return [conditions, proxies];
}

const instanceIdLength = 19;

/** Returns the addresses at which a server is reached. An etcd behind a proxy also has the proxy's address. */
export function addressesOf(listening: string, advertised: string): readonly string[] {
  return listening === hiddenAddress(advertised) ? [listening, advertised] : [listening];
}
