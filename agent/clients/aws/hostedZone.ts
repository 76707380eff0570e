/** Reads and changes a hosted zone of Route 53. A listing is complete, or the call throws. A change is atomic. */
import type { ResourceRecordSet, RRType } from '@aws-sdk/client-route-53';
import type { RecordChange } from '#model/dns/dnsBatches.ts';
import { canonicalName, isWithin } from '#model/dns/dnsNames.ts';
import type { RecordSet } from '#model/dns/dnsRecords.ts';
import { parseRouting } from '#model/dns/dnsRouting.ts';
import type { Aws } from './aws.ts';
import type { CallOptions } from './awsCalls.ts';

export interface HostedZone {
  /**
   * Returns the record sets at a domain and below it, which are adjacent in the zone's order.
   * @param domain canonical
   * @throws Error if a page is missing or incomplete
   */
  recordSets(zoneId: string, domain: string): Promise<readonly RecordSet[]>;
  /**
   * Submits one batch, and returns the id of the change.
   * @throws AwsCallError, `InvalidChangeBatch` if the zone has changed
   */
  change(
    zoneId: string,
    changes: readonly RecordChange[],
    comment: string,
    options?: Pick<CallOptions, 'once'>,
  ): Promise<string>;
  /** Returns whether all name servers of the zone have a change. */
  isInSync(changeId: string): Promise<boolean>;
}

export interface Listing {
  readonly sets: readonly RecordSet[];
  /** When it was requested, in milliseconds of `performance.now`. */
  readonly atMs: number;
}

/** By the agent's access to AWS, which all its duties share, and then by zone and domain. */
const listings = new WeakMap<object, ReadonlyMap<string, Listing>>();

/** Returns the last result of `recordSets` in any duty of this agent. All clusters of an account share Route 53's limit. */
export function getLastListing(aws: Pick<Aws, 'call'>, zoneId: string, domain: string): Listing | undefined {
  return listings.get(aws)?.get(`${zoneId} ${domain}`);
}

function keepListing(aws: Pick<Aws, 'call'>, zoneId: string, domain: string, listing: Listing): readonly RecordSet[] {
  if (listing.atMs >= (getLastListing(aws, zoneId, domain)?.atMs ?? 0))
    listings.set(aws, new Map(listings.get(aws)).set(`${zoneId} ${domain}`, listing));
  return listing.sets;
}

/** The limit of Route 53. */
const pageSize = 300;
/** No further page is requested after this time: the caller's view of the members would be too old to be written. */
const listTimeoutMs = 10_000;

export function createHostedZone(aws: Pick<Aws, 'call'>): HostedZone {
  return {
    // The SDK has no paginator for this list, whose position has three parts.
    async recordSets(zoneId, domain) {
      const found: RecordSet[] = [];
      let from: object = { StartRecordName: domain };
      for (const atMs = performance.now(); performance.now() < atMs + listTimeoutMs;) {
        const input = { HostedZoneId: zoneId, MaxItems: pageSize, ...from };
        const page = await aws.call('route53', 'ListResourceRecordSets', input);
        const { ResourceRecordSets = [], IsTruncated, NextRecordName, NextRecordType, NextRecordIdentifier } = page;
        const sets = ResourceRecordSets.map(fromRoute53Set);
        found.push(...sets.filter(({ name }) => isWithin(name, domain)));
        if (IsTruncated === false || sets.some(({ name }) => !isWithin(name, domain)))
          return keepListing(aws, zoneId, domain, { sets: found, atMs });
        if (!IsTruncated || !NextRecordName || !NextRecordType)
          throw new Error(`the response about the record sets of ${zoneId} does not return whether more follow`);
        from = {
          StartRecordName: NextRecordName,
          StartRecordType: NextRecordType,
          StartRecordIdentifier: NextRecordIdentifier,
        };
      }
      throw new Error(`the list of the record sets of ${zoneId} has not ended within ${listTimeoutMs} ms`);
    },
    async change(zoneId, changes, comment, options) {
      const Changes = changes.map(({ action, recordSet }) => ({
        Action: action,
        ResourceRecordSet: toRoute53Set(recordSet),
      }));
      const input = { HostedZoneId: zoneId, ChangeBatch: { Comment: comment.slice(0, 256), Changes } };
      // CREATE and DELETE are conditional. A name that moves needs neither.
      const once = options?.once ?? changes.some(({ action }) => action !== 'UPSERT');
      return (await aws.call('route53', 'ChangeResourceRecordSets', input, { once })).ChangeInfo?.Id ?? '';
    },
    isInSync: async (Id) => (await aws.call('route53', 'GetChange', { Id })).ChangeInfo?.Status === 'INSYNC',
  };
}

function fromRoute53Set(set: ResourceRecordSet): RecordSet {
  const { Name, Type, TTL = null, ResourceRecords = [], SetIdentifier = '', Region = '' } = set;
  if (!Name || !Type) throw new Error('Route 53 returned a record set without name or type');
  return {
    name: canonicalName(Name),
    type: Type,
    ttlSeconds: TTL,
    values: ResourceRecords.map(({ Value = '' }) => Value),
    routing: parseRouting(Object.keys(set), { setIdentifier: SetIdentifier, region: Region }),
  };
}

export function toRoute53Set({ name, type, ttlSeconds, values, routing }: RecordSet): ResourceRecordSet {
  return {
    Name: name,
    Type: type as RRType,
    ...(typeof routing !== 'string' && {
      SetIdentifier: routing.setIdentifier,
      Region: routing.region as ResourceRecordSet['Region'],
    }),
    TTL: ttlSeconds ?? undefined,
    ResourceRecords: values.map((Value) => ({ Value })),
  };
}
