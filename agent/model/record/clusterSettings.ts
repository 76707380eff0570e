/** The settings that agents apply without replacing instances. */

import type { Flags } from '../process/flags.ts';
import type { Monitoring } from '../process/monitoring.ts';
import type { DeclaredUsers } from '../users/declaredUsers.ts';
import type { AdoptSetting, LegacyNames } from './adoption.ts';
import type { AlarmGate } from './alarmGate.ts';

/** Settings that agents read as they are in infra/cdk/settings/settingsSchema.ts. All of them are numbers. */
export const agentSettings = [
  /** Flags of etcd: tuning.ts. */
  'quotaMiB',
  'compactionHours',
  /** TTL of the DNS records. */
  'recordTtlSeconds',
  /** Interval between two comparisons of the members' data. */
  'compareDataSeconds',
  /** When a member's database is defragmented: free share in percent, and minimum size. */
  'defragmentAbovePercent',
  'defragmentFromMiB',
  /** How long S3 protects new objects of the archive; 0: not at all. */
  'archiveLockDays',
] as const;

export type AgentSettings = Readonly<Record<(typeof agentSettings)[number], number>>;

/** Further settings that agents read. Each deployment writes all of them, also into an item that lacks them. */
export interface LaterSettings {
  /** History that an early compaction keeps. */
  readonly minimumHistoryMinutes: number;
  /** Size of the data above which `compareDataSeconds` grows with it; 0: never. */
  readonly compareDataMiB: number;
  /** See process/memory.ts. */
  readonly tuneMemory: boolean;
  /** See process/logBound.ts. */
  readonly boundLog: boolean;
  /** See dns/advertisedName.ts. */
  readonly advertiseNames: boolean;
}

/** The default of `advertiseNames` depends on the cluster (tasks/deploy/decide/clusterSettings.ts). */
export const laterDefaults: Omit<LaterSettings, 'advertiseNames'> = {
  minimumHistoryMinutes: 5,
  compareDataMiB: 32,
  tuneMemory: true,
  boundLog: true,
};

/** Item `settings`: settings of the last deployment, which agents apply without replacing instances. */
export interface ClusterSettings extends AgentSettings, LaterSettings {
  readonly cluster: string;
  readonly item: 'settings';
  /** Auto Scaling group of the members; the same name in each region. */
  readonly groupName: string;
  /** Desired number of members in all regions. */
  readonly members: number;
  /** The cluster's regions, the home region first. */
  readonly regions: readonly RegionOfCluster[];
  readonly hostedZone: { readonly id: string; readonly name: string };
  /** Items from before 1.3 lack this field and the next. */
  readonly zoneOwner?: ZoneOwner;
  /** Paths of the construct's `formerStages`, and last that of its stage. The first one decides logical ids. */
  readonly stages?: readonly string[];
  /** ISO 8601: when `restoreFrom.takeOverNames` was first deployed (dns/ownership.ts). Absent: it is not set. */
  readonly takeoverRequestedAt?: string;
  /** Validity of the certificates that the signer issues. Absent in items from before 1.1. */
  readonly certificateDays?: number;
  /** Region with a copy of the archive; `none`: there is no copy. */
  readonly copyRegion: string;
  /** CloudWatch log group of the agents' metrics. */
  readonly logGroupName: string;
  /** Names of the metrics that CloudWatch extracts, none of them for each member. Absent: all. */
  readonly onlyMetrics?: readonly string[];
  /** Whether the agents publish the metrics of requestMetrics.ts. */
  readonly clientAlarms?: true;
  /** Absent without the setting `upgradeAlarms`. */
  readonly alarmGate?: AlarmGate;
  readonly adopt?: AdoptSetting;
  readonly legacyNames?: LegacyNames;
  readonly monitoring?: Monitoring;
  /** The flags that the operator wants. Members use them once they are proven (flagTrial.ts). */
  readonly flags?: Flags;
  readonly loadBalancer?: LoadBalancerSetting;
  /** The setting `users`, and the users of the construct's grants. */
  readonly users?: DeclaredUsers;
  /** Absent: the agents neither enable nor disable auth. */
  readonly auth?: boolean;
  /** SHA-256 of the agent's bundle, hex. */
  readonly agentSha256: string;
  /** ARN of the home region's stack. */
  readonly stackId: string;
  /** ISO 8601 */
  readonly writtenAt: string;
}

/** `retained`: the stack has the hosted zone, but would not delete it. */
export type ZoneOwner = 'stack' | 'retained' | 'operator';

export interface LoadBalancerSetting {
  readonly dnsName: string;
  readonly targetGroupArn: string;
}

export interface RegionOfCluster {
  /** Such as `eu-west-1`. */
  readonly region: string;
  /** Desired number of members in this region. */
  readonly members: number;
  /** Index in the setting `regions`, if a retired region precedes this one. It decides about the names of stacks. */
  readonly entry?: number;
}
