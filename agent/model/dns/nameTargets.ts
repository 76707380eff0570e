/**
 * Finds the instances to which the clients' names point, also for names that the agents may not change. EC2 forgets the
 * address of a terminated instance, so only an earlier note tells a replaced member from an operator's own target. Pure.
 */
import { canonicalName } from './dnsNames.ts';
import { classifyName, clusterDomain, type DnsFacts, type RecordSet } from './dnsRecords.ts';
import { parseSrvTarget } from './dnsValues.ts';
import { findLastingNames } from './lastingRecords.ts';

/** One value of a name that clients use. */
export interface NameValue {
  /** Canonical. */
  readonly name: string;
  /** An address, or a canonical name. */
  readonly value: string;
  /** Whether the agents write the name, so that it has no other targets than members. */
  readonly isManaged: boolean;
  /** The current member with this address or name. */
  readonly instanceId: string | undefined;
}

export interface NameTarget {
  readonly name: string;
  /** Its id, or the record's value if the id is unknown. */
  readonly instance: string;
  /** The agents may not change the name, and the instance is no longer a member. */
  readonly isStranded?: true;
}

/** Item `names`. */
export interface NamesRecord {
  readonly cluster: string;
  readonly item: 'names';
  /** Instance ids by `NAME VALUE`, for the names that the agents may not change. */
  readonly instances: Readonly<Record<string, string>>;
}

type Noted = NamesRecord['instances'];

/** @param ownsDomain false if the cluster's marker is missing, or an operator's record conflicts with its own */
export function listNameValues(facts: DnsFacts, zone: readonly RecordSet[], ownsDomain: boolean): readonly NameValue[] {
  const domain = clusterDomain(facts.cluster, facts.zoneName);
  const lasting = findLastingNames(zone, facts.cluster, domain);
  return zone.flatMap((set) => {
    const { name } = set;
    const state = classifyName(name, domain) === 'client' ? 'ours' : lasting.find((one) => one.name === name)?.state;
    if (state === undefined) return [];
    const isManaged = ownsDomain && state === 'ours';
    return listHosts(set).map((value) => {
      const member = facts.members.find((one) => one.address === value || `${one.name}.${domain}` === value);
      return { name, value, isManaged, instanceId: member?.name || undefined };
    });
  });
}

function listHosts({ type, values }: RecordSet): readonly string[] {
  if (type === 'SRV') return values.map(parseSrvTarget);
  if (type === 'CNAME') return values.map(canonicalName);
  return type === 'A' ? values : [];
}

const formatKey = ({ name, value }: NameValue): string => `${name} ${value}`;

/** Returns the next note. It keeps an instance for as long as the name has that value. */
export function noteInstances(values: readonly NameValue[], before: Noted): Noted {
  const entries = values.flatMap((one) => {
    const instanceId = one.instanceId ?? before[formatKey(one)];
    return one.isManaged || instanceId === undefined ? [] : [[formatKey(one), instanceId] as const];
  });
  return Object.fromEntries(entries);
}

/** Leaves out the values that an operator has pointed elsewhere. */
export function listNameTargets(values: readonly NameValue[], noted: Noted): readonly NameTarget[] {
  return values.flatMap((one): NameTarget[] => {
    const { name, value, isManaged, instanceId } = one;
    if (instanceId !== undefined || isManaged) return [{ name, instance: instanceId ?? value }];
    const instance = noted[formatKey(one)];
    return instance === undefined ? [] : [{ name, instance, isStranded: true }];
  });
}

export function hasStrandedName(targets: readonly NameTarget[] | null | undefined): boolean {
  return targets?.some(({ isStranded }) => isStranded) ?? false;
}

/** Returns each name and instance once: in two regions, a name has two record sets. */
export function describeStaleTargets(stale: readonly NameTarget[]): readonly string[] {
  return [
    ...new Set(stale.map(({ name, instance }) => `${name} still points to ${instance}, which is no longer a member`)),
  ];
}
