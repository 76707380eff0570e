/** Record sets of a hosted zone. */
import {
  ChangeResourceRecordSetsCommand,
  ListResourceRecordSetsCommand,
  type ListResourceRecordSetsCommandInput,
  type ResourceRecordSet,
  Route53Client,
  waitUntilResourceRecordSetsChanged,
} from '@aws-sdk/client-route-53';
import type { RecordChange } from '#model/dns/dnsBatches.ts';
import { canonicalName, isWithin } from '#model/dns/dnsNames.ts';
import type { RecordSet } from '#model/dns/dnsRecords.ts';
import { parseRouting } from '#model/dns/dnsRouting.ts';
import { inOwnRegion } from './clients.ts';

const client = inOwnRegion(() => new Route53Client({}));

/**
 * Returns the record sets of a domain and its subdomains, or null if the zone does not exist.
 * @param domain canonical
 */
export async function recordSetsBelow(HostedZoneId: string, domain: string): Promise<readonly RecordSet[] | null> {
  const found: RecordSet[] = [];
  let from: Partial<ListResourceRecordSetsCommandInput> = { StartRecordName: domain };
  for (;;) {
    const page = await client()
      .send(new ListResourceRecordSetsCommand({ HostedZoneId, ...from }))
      .catch(unlessNoZone);
    if (page === null) return null;
    const sets = (page.ResourceRecordSets ?? []).map(fromSdk);
    found.push(...sets.filter(({ name }) => isWithin(name, domain)));
    if (page.IsTruncated !== true || sets.some(({ name }) => !isWithin(name, domain))) return found;
    from = {
      StartRecordName: page.NextRecordName,
      StartRecordType: page.NextRecordType,
      StartRecordIdentifier: page.NextRecordIdentifier,
    };
  }
}

/**
 * Changes record sets and waits, for a limited time, until all name servers have the changes.
 * @returns false if the zone has changed since the record sets were read
 */
export async function changeRecordSets(
  HostedZoneId: string,
  changes: readonly RecordChange[],
  waitSeconds: number,
): Promise<boolean> {
  const Changes = changes.map(({ action, recordSet }) => ({ Action: action, ResourceRecordSet: toSdk(recordSet) }));
  try {
    const command = new ChangeResourceRecordSetsCommand({ HostedZoneId, ChangeBatch: { Changes } });
    const { ChangeInfo } = await client().send(command);
    const wait = { client: client(), maxWaitTime: waitSeconds, minDelay: 1, maxDelay: 5 };
    await waitUntilResourceRecordSetsChanged(wait, { Id: ChangeInfo?.Id }).catch(unlessLate);
    return true;
  } catch (error) {
    if ((error as Error).name === 'InvalidChangeBatch') return false;
    throw error;
  }
}

function unlessNoZone(error: Error): null {
  if (error.name === 'NoSuchHostedZone') return null;
  throw error;
}

function unlessLate(error: Error): void {
  if (error.name !== 'TimeoutError') throw error;
}

function fromSdk(set: ResourceRecordSet): RecordSet {
  const given = Object.entries(set).filter(([, value]) => value !== undefined);
  return {
    name: canonicalName(set.Name ?? ''),
    type: set.Type ?? '',
    ttlSeconds: set.TTL ?? null,
    values: (set.ResourceRecords ?? []).map(({ Value }) => Value ?? ''),
    routing: parseRouting(
      given.map(([field]) => field),
      { setIdentifier: set.SetIdentifier ?? '', region: set.Region ?? '' },
    ),
  };
}

function toSdk({ name, type, ttlSeconds, values, routing }: RecordSet): ResourceRecordSet {
  return {
    Name: name,
    Type: type as NonNullable<ResourceRecordSet['Type']>,
    ...(typeof routing !== 'string' && {
      SetIdentifier: routing.setIdentifier,
      Region: routing.region as NonNullable<ResourceRecordSet['Region']>,
    }),
    TTL: ttlSeconds ?? undefined,
    ResourceRecords: values.map((Value) => ({ Value })),
  };
}
