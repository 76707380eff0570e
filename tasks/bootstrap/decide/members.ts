/** Chooses the members of a new cluster from the instances in service. Pure. */

import { clientUrl, peerUrl } from '#model/dns/addresses.ts';
import type { BootstrapMember } from '#model/record/record.ts';
import type { GroupInstance } from '../../aws/group.ts';

export interface Search {
  readonly verdict: 'ready' | 'waiting';
  /** The requested number of instances, distributed across the zones. Empty while waiting. */
  readonly chosen: readonly GroupInstance[];
  /** One sentence. */
  readonly reason: string;
}

/** Chooses the instances if the group has enough in service. */
export function searchInstances(instances: readonly GroupInstance[], wanted: number): Search {
  const usable = instances.filter(
    ({ lifecycleState, health }) => lifecycleState === 'InService' && health.toLowerCase() === 'healthy',
  );
  if (usable.length >= wanted) {
    return {
      verdict: 'ready',
      chosen: alternateZones(usable).slice(0, wanted),
      reason: `${wanted} instances are in service`,
    };
  }
  const others = instances
    .filter((instance) => !usable.includes(instance))
    .map(({ instanceId, lifecycleState, health }) => `${instanceId} is ${lifecycleState}, ${health}`);
  const rest = others.length === 0 ? '' : ` (${others.join('; ')})`;
  return { verdict: 'waiting', chosen: [], reason: `${usable.length} of ${wanted} instances are in service${rest}` };
}

/** Result for all regions. It is ready once every region has enough instances. */
export interface RegionSearch {
  readonly verdict: Search['verdict'];
  readonly chosen: readonly { readonly region: string; readonly instances: readonly GroupInstance[] }[];
  /** One sentence for each region. */
  readonly reason: string;
}

export function searchRegions(
  regions: readonly {
    readonly region: string;
    readonly instances: readonly GroupInstance[];
    readonly wanted: number;
  }[],
): RegionSearch {
  const searches = regions.map(({ region, instances, wanted }) => ({ region, ...searchInstances(instances, wanted) }));
  const said = searches.map(({ region, reason }) => (regions.length === 1 ? reason : `${region}: ${reason}`));
  return {
    verdict: searches.every(({ verdict }) => verdict === 'ready') ? 'ready' : 'waiting',
    chosen: searches.map(({ region, chosen }) => ({ region, instances: chosen })),
    reason: said.join('; '),
  };
}

/** Orders instances so that zones alternate. The result does not depend on the order of the input. */
function alternateZones(instances: readonly GroupInstance[]): GroupInstance[] {
  const sorted = instances.toSorted((a, b) => (a.instanceId < b.instanceId ? -1 : 1));
  const zones = Map.groupBy(sorted, ({ zone }) => zone);
  const queues = [...zones.entries()].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, queue]) => queue);
  const longest = Math.max(0, ...queues.map(({ length }) => length));
  return Array.from({ length: longest }, (_, row) => queues.flatMap((queue) => queue[row] ?? [])).flat();
}

/**
 * Returns the member for an instance. Its name is the instance id, which AWS never reuses.
 * @param tls whether the members use TLS, which determines the scheme of their URLs
 */
export function toBootstrapMember(
  instance: {
    readonly instanceId: string;
    readonly zone: string;
    readonly address: string;
  },
  tls = false,
): BootstrapMember {
  const { instanceId, zone, address } = instance;
  return {
    name: instanceId,
    instanceId,
    zone,
    address,
    peerUrl: peerUrl(address, tls),
    clientUrl: clientUrl(address, tls),
  };
}
