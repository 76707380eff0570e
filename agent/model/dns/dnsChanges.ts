/** Decides which changes a hosted zone needs for a cluster's records, or why none are possible. Pure. */

import { type Batch, type RecordChange, splitIntoBatches, takeWithinLimits } from './dnsBatches.ts';
import {
  buildDesiredRecords,
  buildRecordsUnderLock,
  classifyName,
  clusterDomain,
  type DnsFacts,
  type DnsMember,
  formatServiceValues,
  formatSetTitle,
  isMadeByCluster,
  ownerText,
  type RecordSet,
  selectMembersWithRecords,
  typeOfKind,
  whyUnusable,
} from './dnsRecords.ts';
import { normalizeValue, parseSrvPort, parseSrvTarget } from './dnsValues.ts';
import {
  buildLastingRecords,
  describeTakenNames,
  findLastingNames,
  getMarkerName,
  type LastingName,
} from './lastingRecords.ts';
import { type Claimant, decideOwnership, replaceMarkers } from './ownership.ts';

export type DnsDecision = {
  /** The existing sets with the cluster's names. */
  readonly actual: readonly RecordSet[];
  /** A sentence for each lasting name that has an operator's record. The other records do not depend on them. */
  readonly taken: readonly string[];
} & (
  | { readonly verdict: 'inSync'; readonly desired: readonly RecordSet[] }
  /** In this order; none is empty. */
  | { readonly verdict: 'change'; readonly desired: readonly RecordSet[]; readonly batches: readonly Batch[] }
  /** Some of the names belong to others; the batches correct the remaining ones. */
  | {
      readonly verdict: 'notOurs';
      readonly desired: readonly RecordSet[];
      readonly reason: string;
      readonly batches: readonly Batch[];
    }
  /** The facts are insufficient for a decision. */
  | { readonly verdict: 'unknown'; readonly desired: readonly []; readonly reason: string }
);

/** @param zone the zone's record sets, at least all at `CLUSTER.ZONE` and below */
export function decideDnsChanges(facts: DnsFacts, zone: readonly RecordSet[]): DnsDecision {
  const domain = clusterDomain(facts.cluster, facts.zoneName);
  const discovery = zone.filter(({ name }) => classifyName(name, domain) !== null);
  const lasting = findLastingNames(zone, facts.cluster, domain);
  const found = { actual: [...discovery, ...lasting.flatMap(({ own }) => own)], taken: describeTakenNames(lasting) };
  const ownership = decideOwnership(facts, discovery, domain);
  const reason = whyUnusable(facts) ?? (ownership.verdict === 'takeover' ? whyTakeoverWaits(facts) : null);
  if (reason !== null) return { ...found, verdict: 'unknown', desired: [], reason };
  const kept = keepLastAnswers(facts, discovery, domain);
  const fresh = buildDesiredRecords(facts).filter(({ name }) => !kept.some((one) => one.name === name));
  const marker = ownership.verdict === 'foreign' ? ownerText(facts.cluster) : ownership.marker;
  const mark = (sets: readonly RecordSet[]) => replaceMarkers(sets, facts.cluster, marker);
  const wanted = mark(
    facts.paused ? buildRecordsUnderLock(facts, selectOwnSets(discovery, domain)) : [...fresh, ...kept],
  );
  // The records are deleted with the stack only if the cluster's marker exists.
  const wantedLasting = wanted.length === 0 ? [] : mark(buildLastingRecords(facts, lasting));
  const known = { ...found, desired: [...wanted, ...wantedLasting] };
  if (ownership.verdict === 'foreign') return { ...known, verdict: 'notOurs', reason: ownership.reason, batches: [] };
  const blocking = discovery.filter((one) => isInTheWay(one, domain));
  const isFree = ({ name }: RecordSet) => !blocking.some((one) => one.name === name);
  const mine = selectOwnSets(discovery, domain);
  const changes = [
    ...planChanges(wanted.filter(isFree), mine.filter(isFree)),
    ...(wanted.length === 0 ? [] : planLastingChanges(wantedLasting, lasting)),
  ];
  const isForClients = (name: string) =>
    classifyName(name, domain) === 'client' || lasting.some((one) => one.name === name);
  const batches = splitIntoBatches(changes, mine, isForClients);
  const [first] = blocking;
  if (first !== undefined) return { ...known, verdict: 'notOurs', reason: describeConflict(first), batches };
  return changes.length === 0 ? { ...known, verdict: 'inSync' } : { ...known, verdict: 'change', batches };
}

/** A clone whose restore has failed has no such member, and leaves the names to its source. */
function whyTakeoverWaits({ members }: DnsFacts): string | null {
  const serves = selectMembersWithRecords(members).some(({ healthy, learner }) => healthy && !learner);
  return serves ? null : 'this cluster takes over the DNS records once a member serves';
}

/** Keeps the changes of a name and of its marker together, so that neither exists without the other. */
function planLastingChanges(
  desired: readonly RecordSet[],
  found: readonly LastingName[],
): readonly (readonly RecordChange[])[] {
  const selectSetsOfName = (name: string) =>
    desired.filter((one) => one.name === name || one.name === getMarkerName(name));
  return found
    .map(({ name, own }) => planChangesOfName(selectSetsOfName(name), own))
    .filter(({ length }) => length > 0);
}

/**
 * Returns the changes that delete a cluster's records, as many as fit into one batch, the marker last; empty if they do
 * not belong to this cluster.
 */
export function planRemoval(claimant: Claimant, zoneName: string, zone: readonly RecordSet[]): readonly RecordChange[] {
  const { cluster } = claimant;
  const domain = clusterDomain(cluster, zoneName);
  const actual = zone.filter(({ name }) => classifyName(name, domain) !== null);
  if (actual.length === 0 || decideOwnership(claimant, actual, domain).verdict !== 'ours') return [];
  const last = (one: RecordSet) => Number(classifyName(one.name, domain) === 'marker');
  const mine = [...selectOwnSets(actual, domain)].sort((a, b) => last(a) - last(b));
  const lasting = planLastingChanges([], findLastingNames(zone, cluster, domain));
  return takeWithinLimits([...lasting, ...mine.map((recordSet): RecordChange[] => [{ action: 'DELETE', recordSet }])]);
}

/**
 * Keeps services that would become empty, with their addresses: a client retries an old address, but gives up without
 * one. If all serving members are leaving, members that have already left are removed.
 */
function keepLastAnswers(facts: DnsFacts, actual: readonly RecordSet[], domain: string): readonly RecordSet[] {
  const fresh = buildDesiredRecords(facts);
  const empty = (['server', 'client'] as const).filter(
    (kind) => !fresh.some(({ name }) => classifyName(name, domain) === kind),
  );
  const mine = selectOwnSets(actual, domain);
  const services = mine
    .filter(({ name }) => empty.some((kind) => kind === classifyName(name, domain)))
    .map((service) =>
      classifyName(service.name, domain) === 'client' ? dropMembersThatLeft(service, facts, domain) : service,
    );
  const targets = new Set(services.flatMap(({ values }) => values.map(parseSrvTarget)));
  const addresses = mine.filter(({ name, type }) => type === 'A' && targets.has(name));
  return [...services, ...addresses.filter(({ name }) => !fresh.some((one) => one.name === name))];
}

/**
 * Returns a client service with only the members that still serve. It gets another member only if none of its own
 * serves: one that it does not list may be draining.
 */
function dropMembersThatLeft(service: RecordSet, { members }: DnsFacts, domain: string): RecordSet {
  const voters = selectMembersWithRecords(members).filter(({ learner }) => !learner);
  const leaving = voters.filter(({ lastResort }) => lastResort);
  const drained = voters.filter(({ drainedButServing }) => drainedButServing);
  const selectListed = (some: readonly DnsMember[]) =>
    service.values.filter((value) => some.some(({ name }) => `${name}.${domain}` === parseSrvTarget(value)));
  const unlisted = formatServiceValues(
    [...leaving, ...drained],
    parseSrvPort(service.values[0] ?? ''),
    null,
    domain,
  ).sort();
  const values = [selectListed(leaving), selectListed(drained), unlisted].find(({ length }) => length > 0);
  return values === undefined ? service : { ...service, values };
}

/** Returns whether an operator's set prevents the cluster's own set of that name. The name is then left unchanged. */
function isInTheWay(one: RecordSet, domain: string): boolean {
  return one.type === 'CNAME' || (one.type === getExpectedType(one.name, domain) && !isMadeByCluster(one, domain));
}

function describeConflict({ name, type }: RecordSet): string {
  const what = type === 'CNAME' ? 'a CNAME' : 'an alias or part of a routing policy';
  return `${name} ${type} is ${what}, which this cluster never creates, and conflicts with its own record`;
}

function selectOwnSets(actual: readonly RecordSet[], domain: string): readonly RecordSet[] {
  return actual.filter((one) => isMadeByCluster(one, domain));
}

function getExpectedType(name: string, domain: string): string | null {
  const kind = classifyName(name, domain);
  return kind === null ? null : typeOfKind[kind];
}

/** Returns the changes from the actual sets to the desired ones, grouped by name, so that no name has a gap. */
export function planChanges(
  desired: readonly RecordSet[],
  actual: readonly RecordSet[],
): readonly (readonly RecordChange[])[] {
  const names = [...new Set([...desired, ...actual].map(({ name }) => name))];
  const at = (sets: readonly RecordSet[], wanted: string) => sets.filter(({ name }) => name === wanted);
  return names.map((name) => planChangesOfName(at(desired, name), at(actual, name))).filter(({ length }) => length > 0);
}

/** Deletions come first: Route 53 rejects a simple set beside latency records, and the reverse. */
function planChangesOfName(desired: readonly RecordSet[], actual: readonly RecordSet[]): readonly RecordChange[] {
  const findSameSet = (sets: readonly RecordSet[], wanted: RecordSet) =>
    sets.find((one) => formatSetTitle(one) === formatSetTitle(wanted));
  const gone = actual.filter((one) => findSameSet(desired, one) === undefined);
  const made = desired.flatMap((recordSet): RecordChange[] => {
    const current = findSameSet(actual, recordSet);
    if (current === undefined) return [{ action: 'CREATE', recordSet }];
    return isSame(current, recordSet) ? [] : [{ action: 'UPSERT', recordSet }];
  });
  return [...gone.map((recordSet): RecordChange => ({ action: 'DELETE', recordSet })), ...made];
}

function isSame(a: RecordSet, b: RecordSet): boolean {
  const text = ({ type, values }: RecordSet) =>
    values
      .map((value) => normalizeValue(type, value))
      .sort()
      .join('\n');
  return a.ttlSeconds === b.ttlSeconds && text(a) === text(b);
}
