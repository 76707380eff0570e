/**
 * Starts the servers of the local AWS: one AWS endpoint for all regions, and one DNS server per region for the shared
 * hosted zones.
 */
import { type DnsServer, startDns } from '../dns/index.ts';
import { loadBalancerZones } from '../elb/names.ts';
import { createIam } from '../iam/api.ts';
import { createPages } from '../strict/pages.ts';
import { createSts } from '../sts/index.ts';
import { startWire, type Wire } from '../wire/server.ts';
import type { LocalContext } from '../wire/service.ts';
import { endpointPort } from './network.ts';
import type { Regional } from './regional.ts';
import type { SharedServices } from './shared.ts';

export interface Listening {
  /** The region's DNS server, which serves the zones of Route 53 and the names of its load balancers. */
  readonly dns: DnsServer;
  /** The AWS endpoint of all regions. */
  readonly wire: Wire;
}

/** Each DNS server has its own address, so that it can use port 53. */
export function startRegionDns(
  { network, region, log }: LocalContext,
  { route53 }: SharedServices,
  { services }: Regional,
): Promise<DnsServer> {
  const { propagation } = route53;
  const remembersAbsent = () => propagation.delayMs > 0;
  const zones = () => [...route53.zones.all().map(propagation.served), ...loadBalancerZones(services.elb)];
  return startDns({ addresses: [`${network}.2`, `${network}.1`], zones, remembersAbsent, region, log });
}

/**
 * @param context of the home region
 * @param regions the open regions by name, the home region first; read for each request
 */
export function startEndpoint(
  context: LocalContext,
  { callers, disturbances, links, route53, account, roles }: SharedServices,
  regions: ReadonlyMap<string, Regional>,
): Promise<Wire> {
  const open = () => [...regions.values()];
  const first = open()[0] as Regional;
  return startWire({
    host: `${context.network}.1`,
    port: endpointPort,
    regions: {
      global: {
        services: [createSts(context, callers), createIam(context, roles), route53],
        rawServices: [account.freeTier],
        authorize: first.onWire.authorize,
      },
      of: (region) => regions.get(region)?.onWire ?? null,
      names: () => [...regions.keys()],
    },
    disturbances,
    links,
    checks: context.checks,
    pages: context.smallPages ? createPages() : undefined,
    callerOf: callers.callerOf,
    eventOf: (traceId) =>
      open()
        .map(({ services }) => services.lambda.eventOf(traceId))
        .find(Boolean),
    handleOther(request, response) {
      const awaits = ({ services }: Regional) => services.customResources.awaits(request.url ?? '');
      return (open().find(awaits) ?? first).services.customResources.handle(request, response);
    },
    log: context.log,
  });
}
