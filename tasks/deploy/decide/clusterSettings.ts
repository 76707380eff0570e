/** Converts the properties of a custom resource, which are strings, to the item `settings`. Pure. */

import {
  type AgentSettings,
  agentSettings,
  type ClusterSettings,
  type LaterSettings,
  laterDefaults,
  type RegionOfCluster,
  type ZoneOwner,
} from '#model/record/clusterSettings.ts';
import { type ListedRegion, parseListedRegions } from '../../cluster/decide/regionStacks.ts';
import type { AdoptionSettings } from './adoptionDeployment.ts';

/** `unchanged` if the operator has not set a value, and the schema has no default. */
type AgentProperties = Readonly<Record<Capitalize<keyof AgentSettings>, string>>;

/** Properties that the stack sets. */
export interface SettingsProperties extends AgentProperties {
  readonly Cluster: string;
  readonly GroupName: string;
  /** ARN of the home region's stack. */
  readonly StackId: string;
  readonly Members: string;
  /** Separated by commas, the home region first. */
  readonly Regions: string;
  /** Number of members in each region, in the same order. */
  readonly RegionMembers: string;
  /** Their indexes in the setting `regions`. Absent if no retired region precedes another one. */
  readonly RegionEntries?: string;
  readonly HostedZoneId: string;
  readonly HostedZoneName: string;
  readonly ZoneOwner?: ZoneOwner;
  /** JSON. */
  readonly Stages?: string;
  /** `true`, or absent. */
  readonly TakeOverNames?: string;
  readonly CertificateDays?: string;
  /** `none`: the archive is not copied. */
  readonly CopyRegion: string;
  readonly LogGroupName: string;
  /** Names of metrics, separated by commas. Absent: all. */
  readonly OnlyMetrics?: string;
  /** `true`, or absent. */
  readonly ClientAlarms?: string;
  /** JSON of `AlarmGate` without its alarms. They have a line each, because a token's value is not escaped. */
  readonly AlarmGate?: string;
  readonly UpgradeAlarms?: string;
  readonly AgentSha256: string;
  /** JSON with the settings `adopt` and `legacyNames`. Absent: neither. */
  readonly Adoption?: string;
  /** JSON of `LaterSettings`. An absent one has its default. */
  readonly Later?: string;
  /** JSON of `Monitoring`. */
  readonly Monitoring?: string;
  /** Flags of etcd, separated by blanks. Absent: none. */
  readonly Flags?: string;
  /** Absent without a load balancer. */
  readonly LoadBalancerName?: string;
  readonly TargetGroupArn?: string;
  /** JSON of `DeclaredUsers`. */
  readonly Users?: string;
  /** Changes with the tags. Not part of the item: other tags update the table, and then this resource. */
  readonly Tags?: string;
  /** `true` or `false`. */
  readonly Auth?: string;
}

/** Keeps the value that the cluster has, so that a new default does not change it. */
export const unchanged = 'unchanged';
/** Values of new clusters. Without compaction, the history fills the database up to its quota. */
const ofNewClusters: Partial<AgentSettings> = { compactionHours: 24 };
/** A rollback cannot restore compacted history, and the clients of an adopted cluster may read it. */
const ofAdoptedClusters: Partial<AgentSettings> = { compactionHours: 0 };

/** `compareDataSeconds` -> `CompareDataSeconds` */
function propertyOf(name: keyof AgentSettings): keyof AgentProperties {
  return `${name.charAt(0).toUpperCase()}${name.slice(1)}` as keyof AgentProperties;
}

type Given<Settings> = { readonly [Name in keyof Settings]?: Settings[Name] | undefined };

/** Returns the properties of `AgentSettings` and `LaterSettings`. */
export function agentProperties(
  settings: Given<AgentSettings & LaterSettings>,
): AgentProperties & Pick<SettingsProperties, 'Later'> {
  const textOf = (name: keyof AgentSettings) => String(settings[name] ?? unchanged);
  const numbers = Object.fromEntries(agentSettings.map((name) => [propertyOf(name), textOf(name)])) as AgentProperties;
  const Later = JSON.stringify(settings, [...Object.keys(laterDefaults), 'advertiseNames']);
  return { ...numbers, Later };
}

/**
 * Returns the settings.
 * @param writtenAt ISO 8601
 * @param before settings of the previous deployment, or null for a new cluster
 * @param hasAdoption whether the record has an adoption, which outlasts the setting `adopt`
 * @throws Error with the name of a missing or invalid property
 */
export function settingsFrom(
  properties: Readonly<Record<string, string>>,
  writtenAt: string,
  before: ClusterSettings | null,
  hasAdoption = false,
): ClusterSettings {
  const text = (name: keyof SettingsProperties) => {
    const value = properties[name];
    if (value === undefined || value === '') throw new Error(`the property ${name} is missing`);
    return value;
  };
  const whole = (name: keyof SettingsProperties) => {
    const value = text(name);
    if (!/^\d+$/.test(value)) throw new Error(`the property ${name} is '${value}', not a whole number`);
    return Number(value);
  };
  const adoption = JSON.parse(properties.Adoption ?? '{}') as AdoptionSettings;
  const defaults = adoption.adopt === undefined ? ofNewClusters : ofAdoptedClusters;
  const numberOf = (name: keyof AgentSettings) => {
    const kept = text(propertyOf(name)) === unchanged ? (before?.[name] ?? defaults[name]) : undefined;
    return kept ?? whole(propertyOf(name));
  };
  // A later deployment must not repeat the request: another clone may have taken the names since.
  const requestedBefore = before?.stackId === properties.StackId ? before?.takeoverRequestedAt : undefined;
  // The running clients of an adopted cluster, or of a load balancer, may be unable to resolve an advertised name.
  const keepsAddresses =
    hasAdoption || adoption.adopt !== undefined || (before !== null && properties.TargetGroupArn !== undefined);
  return {
    cluster: text('Cluster'),
    item: 'settings',
    groupName: text('GroupName'),
    members: whole('Members'),
    regions: regionsFrom(
      parseListedRegions(text('Regions'), properties.RegionEntries),
      text('RegionMembers').split(','),
    ),
    hostedZone: { id: text('HostedZoneId'), name: text('HostedZoneName') },
    ...(Object.fromEntries(agentSettings.map((name) => [name, numberOf(name)])) as AgentSettings),
    ...laterDefaults,
    advertiseNames: !keepsAddresses || before?.advertiseNames === true,
    ...(JSON.parse(properties.Later ?? '{}') as Partial<LaterSettings>),
    copyRegion: text('CopyRegion'),
    logGroupName: text('LogGroupName'),
    stackId: text('StackId'),
    agentSha256: text('AgentSha256'),
    ...adoption,
    ...(properties.ZoneOwner !== undefined && { zoneOwner: properties.ZoneOwner as ZoneOwner }),
    ...(properties.Stages !== undefined && { stages: JSON.parse(properties.Stages) }),
    ...(properties.TakeOverNames === 'true' && { takeoverRequestedAt: requestedBefore ?? writtenAt }),
    ...(properties.CertificateDays !== undefined && { certificateDays: whole('CertificateDays') }),
    ...(properties.OnlyMetrics !== undefined && { onlyMetrics: properties.OnlyMetrics.split(',') }),
    ...(properties.ClientAlarms === 'true' && { clientAlarms: true }),
    ...(properties.AlarmGate !== undefined && {
      alarmGate: { ...JSON.parse(properties.AlarmGate), alarms: text('UpgradeAlarms').split('\n') },
    }),
    ...(properties.Monitoring !== undefined && { monitoring: JSON.parse(properties.Monitoring) }),
    ...(properties.Flags !== undefined && { flags: properties.Flags.split(' ') }),
    ...(properties.TargetGroupArn !== undefined && {
      loadBalancer: { dnsName: text('LoadBalancerName'), targetGroupArn: text('TargetGroupArn') },
    }),
    ...(properties.Users !== undefined && { users: JSON.parse(properties.Users) }),
    ...(properties.Auth !== undefined && { auth: properties.Auth === 'true' }),
    writtenAt,
  };
}

function regionsFrom(regions: readonly ListedRegion[], members: readonly string[]): readonly RegionOfCluster[] {
  if (regions.length !== members.length || !members.every((one) => /^\d+$/.test(one)))
    throw new Error(
      `the property RegionMembers is '${members}', not a whole number for each of ${regions.map(({ region }) => region)}`,
    );
  return regions.map(({ region, entry }, index) => ({
    region,
    members: Number(members[index]),
    ...(entry !== index && { entry }),
  }));
}
