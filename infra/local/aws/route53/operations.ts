/** The operations of Route 53, with the input and output types of the SDK client. */
import type * as sdk from '@aws-sdk/client-route-53';
import { canonicalName, sortKey } from '#model/dns/dnsNames.ts';
import { AwsError, type Operation } from '../wire/service.ts';
import { associated, disassociated, type HasVpc } from './associations.ts';
import { changedRecordSets } from './changes.ts';
import type { Propagation } from './propagation.ts';
import { inOrder, nameServers, type Place, type Zone, type Zones } from './zones.ts';

/** Maximum and default number of record sets on a page (API reference: ListResourceRecordSets). */
const pageSize = 300;

/** @param smallPages see `LocalContext` */
export function createOperations(
  zones: Zones,
  propagation: Propagation,
  hasVpc: HasVpc,
  smallPages = false,
): Readonly<Record<string, Operation>> {
  function submit(before: Zone, after: Zone): { ChangeInfo: sdk.ChangeInfo } {
    const ChangeInfo = propagation.submit(before);
    zones.replace(after);
    return { ChangeInfo };
  }

  return {
    GetHostedZone: ({ Id = '' }: sdk.GetHostedZoneRequest) => described(zones.get(Id)),
    ListHostedZones({ Marker, MaxItems }: sdk.ListHostedZonesRequest) {
      const all = zones.all();
      const first = Marker === undefined ? 0 : all.findIndex(({ id }) => id === Marker);
      if (first < 0) throw new AwsError('InvalidInput', `Invalid request: no hosted zone has the marker ${Marker}.`);
      const { next, ...page } = pageOf(all.slice(first), smallPages && Marker === undefined ? 1 : MaxItems);
      return { ...page, Marker, NextMarker: next?.id };
    },
    ListHostedZonesByName({ DNSName, HostedZoneId, MaxItems }: sdk.ListHostedZonesByNameRequest) {
      const place = (name: string, id = '') => `${sortKey(canonicalName(name))} ${id}`;
      const from = DNSName === undefined ? '' : place(DNSName, HostedZoneId);
      const rest = zones.all().filter(({ name, id }) => place(name, id) >= from);
      const sorted = rest.toSorted((a, b) => (place(a.name, a.id) < place(b.name, b.id) ? -1 : 1));
      const { next, ...page } = pageOf(sorted, MaxItems);
      return { ...page, DNSName, HostedZoneId, NextDNSName: next?.name, NextHostedZoneId: next?.id };
    },
    ListHostedZonesByVPC({ VPCId, VPCRegion }: sdk.ListHostedZonesByVPCRequest) {
      const associatedZones = zones
        .all()
        .filter(({ vpcs }) => vpcs.some((vpc) => vpc.VPCId === VPCId && vpc.VPCRegion === VPCRegion));
      const HostedZoneSummaries = associatedZones.map(({ id, name }) => ({ HostedZoneId: id, Name: name, Owner: {} }));
      return { HostedZoneSummaries, MaxItems: 100 };
    },
    ListResourceRecordSets(input: sdk.ListResourceRecordSetsRequest) {
      const { HostedZoneId = '', StartRecordName, StartRecordType, StartRecordIdentifier, MaxItems } = input;
      const { recordSets } = zones.get(HostedZoneId);
      if (StartRecordName === undefined && StartRecordType !== undefined)
        throw new AwsError('InvalidInput', 'Invalid request: a start type needs a start name.');
      if (StartRecordType === undefined && StartRecordIdentifier !== undefined)
        throw new AwsError('InvalidInput', 'Invalid request: a start identifier needs a start type.');
      const name = canonicalName(StartRecordName ?? '');
      const from: Place = { Name: name, Type: StartRecordType, SetIdentifier: StartRecordIdentifier };
      const rest = StartRecordName === undefined ? recordSets : recordSets.filter((set) => inOrder(set, from) >= 0);
      // Later pages name a type. No page is empty, because Route 53 has no filters.
      const most = smallPages && StartRecordType === undefined ? 1 : pageSize;
      const limit = Math.min(Number(MaxItems ?? most), most);
      const next = rest[limit];
      return {
        ResourceRecordSets: rest.slice(0, limit),
        IsTruncated: next !== undefined,
        ...(next && { NextRecordName: next.Name, NextRecordType: next.Type, NextRecordIdentifier: next.SetIdentifier }),
        MaxItems: limit,
      };
    },
    ChangeResourceRecordSets({ HostedZoneId = '', ChangeBatch }: sdk.ChangeResourceRecordSetsRequest) {
      const zone = zones.get(HostedZoneId);
      return submit(zone, { ...zone, recordSets: changedRecordSets(zone, ChangeBatch?.Changes ?? []) });
    },
    AssociateVPCWithHostedZone({ HostedZoneId = '', VPC }: sdk.AssociateVPCWithHostedZoneRequest) {
      const zone = zones.get(HostedZoneId);
      return submit(zone, associated(zone, VPC, zones.all(), hasVpc));
    },
    DisassociateVPCFromHostedZone({ HostedZoneId = '', VPC }: sdk.DisassociateVPCFromHostedZoneRequest) {
      const zone = zones.get(HostedZoneId);
      return submit(zone, disassociated(zone, VPC));
    },
    GetChange: ({ Id = '' }: sdk.GetChangeRequest) => ({ ChangeInfo: propagation.infoOf(Id) }),
  };
}

/** A page has at most 100 zones (API reference: ListHostedZones). `next` is the first zone of the next one. */
function pageOf(zones: readonly Zone[], most = 100) {
  const MaxItems = Math.min(Number(most), 100);
  const HostedZones = zones.slice(0, MaxItems).map((zone) => described(zone).HostedZone);
  return { HostedZones, MaxItems, IsTruncated: zones.length > MaxItems, next: zones[MaxItems] };
}

function described({ id, name, callerReference, comment, vpcs, recordSets }: Zone): sdk.GetHostedZoneResponse {
  const HostedZone: sdk.HostedZone = {
    Id: `/hostedzone/${id}`,
    Name: name,
    CallerReference: callerReference,
    Config: { ...(comment !== undefined && { Comment: comment }), PrivateZone: vpcs.length > 0 },
    ResourceRecordSetCount: recordSets.length,
  };
  return {
    HostedZone,
    ...(vpcs.length > 0 ? { VPCs: [...vpcs] } : { DelegationSet: { NameServers: [...nameServers] } }),
  };
}
