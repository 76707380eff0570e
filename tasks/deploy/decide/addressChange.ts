/** Refuses deployments that would end an address which clients were given. Pure. */
import { clientPort, httpPort } from '#model/dns/addresses.ts';
import { hasSeparateHttpPort } from '#model/process/flags.ts';
import { type AdoptionRecord, writesOldNames } from '#model/record/adoption.ts';
import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import type { BootstrapRecord, TransportRecord } from '#model/record/record.ts';
import { besidePort, clusterTransport } from '#model/security/transport.ts';
import type { AdoptionSettings } from './adoptionDeployment.ts';

/** Properties of the preflight's resource. An absent one is unknown. */
export interface AddressProperties {
  readonly HostedZoneName?: string;
  /** Empty for a zone of the stack. */
  readonly HostedZoneId?: string;
  /** `true` or `false`, like the next two. */
  readonly Tls?: string;
  readonly LoadBalancer?: string;
  readonly SeparateHttpPort?: string;
  /** The ports that are open for the clients of the settings, separated by commas. Empty without such clients. */
  readonly ClientPorts?: string;
  /** JSON of `AdoptionSettings`. Absent without them. */
  readonly Adoption?: string;
  /** Separated by commas. */
  readonly RetiredAddresses?: string;
}

/** The two templates, and the items of the table. These show what runs, also after a deployment that failed halfway. */
export interface AddressFacts {
  readonly old: AddressProperties;
  readonly wanted: AddressProperties;
  readonly settings: Pick<
    ClusterSettings,
    'hostedZone' | 'zoneOwner' | 'loadBalancer' | 'legacyNames' | 'users' | 'flags'
  >;
  readonly bootstrap: Pick<BootstrapRecord, 'members'> | null;
  readonly transport: TransportRecord | null;
  readonly adoption: AdoptionRecord | null;
}

interface Ending {
  /** The entry of the setting `retiredAddresses` that allows it. */
  readonly address: string;
  /** Continues "this deployment would". */
  readonly harm: string;
  readonly remedy: string;
}

const zoneSteps = 'docs/addresses.md#move-to-your-own-hosted-zone';

/** Returns each reason with its ways out. */
export function listAddressRefusals(facts: AddressFacts): readonly string[] {
  const finders = [findZone, findScheme, findLoadBalancer, findBesidePort, findGateway, findLegacyNames];
  // A cluster that has never had members has no clients.
  const endings = facts.bootstrap === null ? [] : finders.flatMap((find) => find(facts) ?? []);
  const retired = (facts.wanted.RetiredAddresses ?? '').split(',').map(normalizeAddress);
  const refusals = endings
    .filter(({ address }) => !retired.includes(normalizeAddress(address)))
    .map(
      ({ address, harm, remedy }) =>
        `this deployment would ${harm}: ${remedy}. To do it on purpose, add "${address}" to etcd-appliance.retiredAddresses (docs/deploying.md#change-a-setting)`,
    );
  return [whyZoneIsDropped(facts), ...refusals].filter((refusal) => refusal !== null);
}

/** Returns an entry of `retiredAddresses` as the refusals spell it. It accepts the spellings of `hostedZone` too. */
export function normalizeAddress(typed: string): string {
  const address = typed.toLowerCase().replace(/^\/?hostedzone\//, '');
  if (/^z[a-z\d]+$/.test(address)) return address.toUpperCase();
  if (/^load[ _-]?balancer$/.test(address)) return 'loadBalancer';
  return address.replace(/^(?:port[ _-]?)?(\d+)$/, 'port-$1').replace(/\b\.$/, '');
}

function isListed(entry: number, list = ''): boolean {
  return list.split(',').includes(String(entry));
}

/** With an id, the template has no zone. CloudFormation then applies the deletion policy of the previous template. */
function whyZoneIsDropped(facts: AddressFacts): string | null {
  const { id, name } = facts.settings.hostedZone;
  if (facts.wanted.HostedZoneId !== id || facts.settings.zoneOwner !== 'stack') return null;
  return `this deployment would delete the hosted zone ${id}, which hostedZone.id names, because it belongs to the stack: first deploy with "hostedZone": {"name": "${name}", "retain": true}, and then add the id (${zoneSteps})`;
}

function findZone({ wanted, settings }: AddressFacts): Ending | null {
  const { id, name } = settings.hostedZone;
  const wasNamedById = settings.zoneOwner === 'operator';
  const kept = JSON.stringify({ name, ...(wasNamedById && { id }) });
  const remedy = `set etcd-appliance.hostedZone to ${kept}${wasNamedById ? '' : `, which can become your own zone (${zoneSteps})`}`;
  if (wanted.HostedZoneName !== name) {
    const harm = `change the hosted zone from ${name} to ${wanted.HostedZoneName}, so that no endpoint of the clients works`;
    return { address: name, harm, remedy };
  }
  const isOtherZone = wanted.HostedZoneId ? wanted.HostedZoneId !== id : wasNamedById;
  const harm = `move the DNS records from the hosted zone ${id}, which the clients resolve, to ${wanted.HostedZoneId || 'a new one'}`;
  return isOtherZone ? { address: id, harm, remedy } : null;
}

/** The setting `tls` changes no member, but clients read their endpoints from the outputs and the construct. */
function findScheme({ old, wanted, bootstrap, transport }: AddressFacts): Ending | null {
  const { settled } = clusterTransport(bootstrap, transport);
  const hasTls = settled === 'tls';
  if (settled === 'both' || old.Tls !== String(hasTls) || wanted.Tls !== String(!hasTls)) return null;
  const [served, published] = hasTls ? ['https', 'http'] : ['http', 'https'];
  return {
    address: served,
    harm: `give the clients endpoints with ${published}, but the members serve only ${served}`,
    remedy: `set etcd-appliance.tls to ${hasTls} until MigrateToTls has changed the members`,
  };
}

function findLoadBalancer({ wanted, settings: { loadBalancer } }: AddressFacts): Ending | null {
  if (loadBalancer === undefined || wanted.LoadBalancer !== 'false') return null;
  return {
    address: 'loadBalancer',
    harm: `delete the load balancer ${loadBalancer.dnsName}, whose name no later one gets`,
    remedy: 'set etcd-appliance.loadBalancer to true',
  };
}

/** Only a migration to TLS gives clients this port. */
function findBesidePort({ old, wanted, transport, adoption }: AddressFacts): Ending | null {
  if (transport === null || transport.settled === 'plain' || !wanted.ClientPorts) return null;
  // An adoption writes the item too, for a cluster that had TLS all along.
  if (adoption !== null && adoption.beganAt === transport.beganAt) return null;
  if (!isListed(besidePort, old.ClientPorts) || isListed(besidePort, wanted.ClientPorts)) return null;
  return {
    address: `port-${besidePort}`,
    harm: `close port ${besidePort}, which clients may use since the migration to TLS`,
    remedy: `keep the previous etcdVersion, adopt and legacyNames until all clients use port ${clientPort}`,
  };
}

function findGateway({ wanted, settings, bootstrap, transport }: AddressFacts): Ending | null {
  const isSeparate = hasSeparateHttpPort(settings.flags);
  const users = Object.values(settings.users ?? {});
  if (wanted.SeparateHttpPort !== String(!isSeparate) || !users.some(({ gateway }) => gateway)) return null;
  // The setting has no effect while the members serve plain HTTP.
  if (clusterTransport(bootstrap, transport).settled !== 'tls') return null;
  const [from, to] = isSeparate ? [httpPort, clientPort] : [clientPort, httpPort];
  return {
    address: 'gateway',
    harm: `move the JSON gateway, which declared users need, from port ${from} to ${to}`,
    remedy: `set etcd-appliance.separateHttpPort to ${isSeparate}`,
  };
}

function findLegacyNames({ wanted, settings: { legacyNames }, adoption }: AddressFacts): Ending | null {
  if (legacyNames === undefined || adoption === null || !writesOldNames(adoption)) return null;
  const { legacyNames: next }: AdoptionSettings = JSON.parse(wanted.Adoption ?? '{}');
  if (next?.domain === legacyNames.domain && next.hostedZoneId === legacyNames.hostedZoneId) return null;
  return {
    address: legacyNames.domain,
    harm: `stop the updates of the DNS names below ${legacyNames.domain}`,
    remedy: `set etcd-appliance.legacyNames to ${JSON.stringify(legacyNames)}`,
  };
}
