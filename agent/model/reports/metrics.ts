/**
 * The metrics of a cluster in CloudWatch's embedded metric format: log lines that declare their metrics (AWS:
 * Specification: Embedded metric format). Pure.
 */

import type { LockRecord } from '../record/record.ts';
import type { Finding } from '../rules/housekeeping.ts';
import type { KnownMember } from '../rules/knownMembers.ts';
import { isLapsedDrill } from '../rules/lockRules.ts';
import { assessMembers } from '../rules/memberSafety.ts';
import { findClosedLinks } from '../rules/peerLinks.ts';
import { type CertifiedClient, selectEndingClients } from '../security/clientCertificates.ts';
import type { LatencyP99 } from './latency.ts';
import { type RequestMetric, requestMetrics } from './requestMetrics.ts';

export const metricNamespace = 'EtcdAppliance';

/** Seconds between two records of an agent. */
export const metricPeriodSeconds = 60;

/** How long a new stack may take to have a cluster, before alarms report its absence. */
export const firstDeploymentMinutes = 60;

type Unit = 'Count' | 'Bytes' | 'Seconds' | 'Milliseconds' | 'Percent';

/**
 * Metrics of each member, with the dimensions `Cluster` and `Member`, and again with `Cluster` only, for alarms on all
 * members. The comments of the metrics in this file are the text of docs/monitoring.md#metrics.
 */
export const memberMetrics = {
  /** 1 if the member commits a write and answers a linearizable read, otherwise 0. */
  MemberHealthy: 'Count',
  /** 1 if the member is the leader. */
  IsLeader: 'Count',
  /** 1 if the member knows a leader. A new instance without data omits the 0 in its first hour, and before an adoption. */
  HasLeader: 'Count',
  /** 1 if etcd has exited five times in a row, each time within a minute of its start. */
  CrashLooping: 'Count',
  /** 1 while the instance is joining the cluster, or waits to join it. */
  WaitingToJoin: 'Count',
  /** 1 while the instance is being terminated, and its member has not left. */
  Leaving: 'Count',
  /** Changes of the leader in the last minute. */
  LeaderChanges: 'Count',
  /** Restarts of the agent in the last minute. */
  AgentRestarts: 'Count',
  /** Unexpected exits of etcd in the last minute. */
  EtcdCrashes: 'Count',
  /** Size of the database file. From etcd 3.0 on. */
  DatabaseSize: 'Bytes',
  /** Size that the database would have after a defragmentation. From etcd 3.4 on. */
  DatabaseSizeInUse: 'Bytes',
  /** Size of the database at which etcd refuses writes. */
  DatabaseQuota: 'Bytes',
  /** Share of the instance's memory that Linux cannot free. Cached files, such as the database, do not count. */
  MemoryUsed: 'Percent',
  /** Time until the first of the member's certificates expires. Only with TLS. */
  CertificateLifeLeft: 'Seconds',
  /** That time as a share of the certificate's lifetime. Only with TLS. */
  CertificateLifeLeftPercent: 'Percent',
  /** Duration of an fsync of the write-ahead log, as the p99 of the last minute. From etcd 2.3 on. */
  FsyncTime: 'Milliseconds',
  /** Duration of a commit of the database, as the p99 of the last minute. From etcd 3.0 on. */
  CommitTime: 'Milliseconds',
  /** Round trip to the other members, as the p99 of the last minute. From etcd 3.0 on. */
  PeerRoundTripTime: 'Milliseconds',
  /** Hosts that were connected to the client port while it served plain HTTP. Only with the setting `legacyNames`. */
  PlainClients: 'Count',
} as const satisfies Record<string, Unit>;

/** Metrics of each instance with the dimension `Cluster` only, which costs less. */
export const volumeMetrics = {
  /** Free space of the data volume, less what the member needs there. It is negative if the volume is nearly full. */
  DataVolumeSpare: 'Bytes',
  /** Free space of the root volume. */
  RootVolumeFree: 'Bytes',
} as const satisfies Record<string, Unit>;

/** Metrics of each instance for the alarms on faults that return, also with the dimension `Cluster` only. */
export const crashMetrics = {
  /** Crashes of etcd in the last 24 hours, or 0 from an hour after the last one. Drills and requested stops do not count. */
  RecentEtcdCrashes: 'Count',
  /** Crashes of the agent in the last 24 hours, or 0 from an hour after the last one. */
  RecentAgentCrashes: 'Count',
} as const satisfies Record<string, Unit>;

/** Metrics of the cluster from the leader's agent, with the dimension `Cluster`. */
export const clusterMetrics = {
  /** Desired capacity of the Auto Scaling groups of all regions. */
  MembersWanted: 'Count',
  /** Members that vote, healthy or not. */
  Voters: 'Count',
  /** Voters that are healthy. */
  HealthyVoters: 'Count',
  /** Members that still receive the data, and do not vote yet. */
  Learners: 'Count',
  /** Voters that may still fail, whichever they are, with the links that work. It is negative without a quorum. */
  QuorumMargin: 'Count',
  /** Directions in which a member has been unable to connect to the peer port of another one that runs. */
  BrokenLinks: 'Count',
  /** Healthy voters that are missing from the desired capacity. Unmanaged members do not count as present. */
  MembersMissing: 'Count',
  /** Members whose instance is gone, and that are not removed yet. */
  DeadMembers: 'Count',
  /** New members that have not started, or are still learners, after two minutes. */
  LateNewMembers: 'Count',
  /** 1 if there are fewer voters than the desired capacity. */
  TooFewMembers: 'Count',
  /** 1 if there are more voters than the desired capacity. */
  SurplusMembers: 'Count',
  /** Members with etcd's alarm NOSPACE. */
  NoSpaceAlarms: 'Count',
  /** Members with etcd's alarm CORRUPT. */
  CorruptAlarms: 'Count',
  /** Members whose data differs from that of the others, or that have the alarm CORRUPT. */
  DifferingMembers: 'Count',
  /** Number of different releases of etcd, less one. */
  VersionSkew: 'Count',
  /** 1 if a DNS name of the cluster has a record that the cluster did not create. For an endpoint, only if it points to a former member. */
  DnsNotOurs: 'Count',
  /** 1 if the DNS records could not be read or changed. */
  DnsUnknown: 'Count',
  /** Age of the oldest acknowledged write that the newest restorable state lacks. */
  ArchiveBehind: 'Seconds',
  /** How often the archive has restarted after a gap in the last 15 minutes. */
  ArchiveGaps: 'Count',
  /** 1 until ClusterBootstrap has finished. */
  BootstrapUnfinished: 'Count',
  /** Age of the newest state that a restore test has restored. Before the first test, the age of the cluster. */
  RestoreUntestedFor: 'Seconds',
  /** 1 if the last restore test has failed. */
  RestoreTestFailed: 'Count',
  /** 1 while an operation holds the lock. */
  LockHeld: 'Count',
  /** Time for which the operation has held the lock. */
  LockHeldFor: 'Seconds',
} as const satisfies Record<string, Unit>;

/**
 * With the dimension `Cluster`, and only while the setting `auth` is true. Every agent publishes it, because agents that
 * etcd rejects do not know the leader.
 */
const authMetrics = {
  /** 1 if auth is off, or if the agents cannot apply the users. */
  AuthNotEnforced: 'Count',
} as const satisfies Record<string, Unit>;

/** From the leader's agent, with the dimensions `Cluster` and `Client`: 1 while the newest certificate expires soon or has expired. */
export const clientMetric = 'ClientCertificateEnding';

export type MemberMetric = keyof typeof memberMetrics | keyof typeof volumeMetrics | keyof typeof crashMetrics;
export type ClusterMetric = keyof typeof clusterMetrics | keyof typeof authMetrics;

/** Absent values are unknown, and omitted from the record. */
export type Values<Metric extends string> = Readonly<Partial<Record<Metric, number>>>;

export interface DatabaseSize {
  readonly bytes: number;
  /** null before 3.4. */
  readonly inUseBytes: number | null;
  /** Size at which etcd stops accepting writes. */
  readonly quotaBytes: number;
}

/** etcd's default quota (etcd server/storage: DefaultQuotaBytes). */
const defaultQuotaBytes = 2 * 1024 ** 3;

/** Returns the quota in etcd's arguments. */
export function parseQuotaBytes(args: readonly string[]): number {
  const flag = '--quota-backend-bytes=';
  const value = Number(args.findLast((argument) => argument.startsWith(flag))?.slice(flag.length) ?? 0);
  return value > 0 ? value : defaultQuotaBytes;
}

export interface MemberFacts {
  readonly healthy: boolean;
  /** The agent's phase. */
  readonly phase: string;
  readonly isLeader: boolean;
  readonly leaderId: string | null;
  /** Whether the cluster may not exist yet, so that a missing leader means nothing. */
  readonly isNew?: boolean;
  readonly database: DatabaseSize | null;
  /** Since the last record. */
  readonly leaderChanges: number;
  readonly agentRestarts: number;
  readonly etcdCrashes: number;
  /** null without TLS. */
  readonly certificateSecondsLeft: number | null;
  /** The whole validity of that certificate. Absent: unknown. */
  readonly certificateSeconds?: number | undefined;
  /** null if it was not measured. */
  readonly latency: LatencyP99 | null;
}

export function memberValues(facts: MemberFacts): Values<MemberMetric> {
  const { phase, database, certificateSecondsLeft, certificateSeconds } = facts;
  const { fsyncMs = null, commitMs = null, roundTripMs = null } = facts.latency ?? {};
  return {
    MemberHealthy: Number(facts.healthy),
    IsLeader: Number(facts.isLeader),
    ...((facts.leaderId !== null || !facts.isNew) && { HasLeader: Number(facts.leaderId !== null) }),
    CrashLooping: Number(phase === 'crashLooping'),
    WaitingToJoin: Number(phase === 'awaitingJoin' || phase === 'joining'),
    Leaving: Number(phase === 'leaving'),
    LeaderChanges: facts.leaderChanges,
    AgentRestarts: facts.agentRestarts,
    EtcdCrashes: facts.etcdCrashes,
    ...(database !== null && { DatabaseSize: database.bytes, DatabaseQuota: database.quotaBytes }),
    ...(database !== null && database.inUseBytes !== null && { DatabaseSizeInUse: database.inUseBytes }),
    ...(certificateSecondsLeft !== null && { CertificateLifeLeft: certificateSecondsLeft }),
    ...(certificateSecondsLeft !== null &&
      certificateSeconds && {
        CertificateLifeLeftPercent: Math.floor((100 * certificateSecondsLeft) / certificateSeconds),
      }),
    ...(fsyncMs !== null && { FsyncTime: fsyncMs }),
    ...(commitMs !== null && { CommitTime: commitMs }),
    ...(roundTripMs !== null && { PeerRoundTripTime: roundTripMs }),
  };
}

export interface ClusterMetricFacts {
  /** null without a view of the cluster. */
  readonly members: readonly KnownMember[] | null;
  readonly wanted: number;
  /** X.Y.Z of each member that answers. */
  readonly versions: readonly string[];
  /** Findings of the last round of housekeeping; null while it pauses. */
  readonly findings: readonly Finding[] | null;
  /** Alarms of all members; null if they could not be read. */
  readonly alarms: readonly string[] | null;
  readonly dns: 'inSync' | 'changed' | 'unknown' | 'notOurs' | null;
  /** Members with differing data; null before the first comparison. */
  readonly differing: number | null;
  /** null if it is unknown. */
  readonly archiveBehindMs: number | null;
  /** Absent if it is unknown. */
  readonly archiveGaps?: number | undefined;
  /**
   * Time of the newest state that a restore test has restored, or else of the cluster's creation, ISO 8601; null if
   * unknown.
   */
  readonly testedAt: string | null;
  /** Absent if it is unknown. */
  readonly isBootstrapFinished?: boolean | undefined;
  /** Whether the last restore test has failed; absent if unknown. */
  readonly testFailed?: boolean | undefined;
  /** null if it cannot be read. */
  readonly lock: LockRecord | 'never taken' | null;
  /** Epoch milliseconds. */
  readonly nowMs: number;
}

export function clusterValues(facts: ClusterMetricFacts): Values<ClusterMetric> {
  const { members, wanted, versions, findings, alarms, dns, differing } = facts;
  const corrupt = alarms?.filter((alarm) => alarm === 'CORRUPT').length ?? null;
  // A member counts once, even with two findings.
  const found = (kind: Finding['kind']) =>
    new Set(findings?.filter((one) => one.kind === kind).map(({ memberId }) => memberId)).size;
  return {
    ...(members !== null && membershipValues(members, wanted)),
    ...(findings !== null && {
      DeadMembers: found('deadMember'),
      LateNewMembers: found('lateNewMember'),
      TooFewMembers: found('memberMissing'),
      SurplusMembers: found('surplusMember'),
    }),
    ...(alarms !== null && { NoSpaceAlarms: alarms.filter((alarm) => alarm === 'NOSPACE').length }),
    ...(corrupt !== null && { CorruptAlarms: corrupt }),
    ...((differing !== null || corrupt) && { DifferingMembers: Math.max(differing ?? 0, corrupt ?? 0) }),
    ...(versions.length > 0 && { VersionSkew: new Set(versions).size - 1 }),
    ...(dns !== null && { DnsNotOurs: Number(dns === 'notOurs'), DnsUnknown: Number(dns === 'unknown') }),
    ...(facts.archiveBehindMs !== null && { ArchiveBehind: Math.round(facts.archiveBehindMs / 1000) }),
    ...(facts.archiveGaps !== undefined && { ArchiveGaps: facts.archiveGaps }),
    ...(facts.isBootstrapFinished !== undefined && { BootstrapUnfinished: Number(!facts.isBootstrapFinished) }),
    ...(facts.testedAt !== null && {
      RestoreUntestedFor: Math.round((facts.nowMs - Date.parse(facts.testedAt)) / 1000),
    }),
    ...(facts.testFailed !== undefined && { RestoreTestFailed: Number(facts.testFailed) }),
    ...lockValues(facts),
  };
}

function membershipValues(members: readonly KnownMember[], wanted: number): Values<ClusterMetric> {
  const voters = members.filter(({ name, isLearner }) => name !== '' && !isLearner);
  const listed = members.filter(({ isLearner }) => !isLearner).length;
  const healthy = voters.filter((member) => member.healthy).length;
  return {
    MembersWanted: wanted,
    Voters: listed,
    HealthyVoters: healthy,
    Learners: members.length - listed,
    QuorumMargin: assessMembers(members).countMargin(),
    BrokenLinks: findClosedLinks(members).length,
    MembersMissing: Math.max(0, wanted - voters.filter((member) => member.healthy && !member.foreign).length),
  };
}

function lockValues({ lock, nowMs }: ClusterMetricFacts): Values<ClusterMetric> {
  if (lock === null) return {};
  if (lock === 'never taken' || lock.holder === undefined || isLapsedDrill(lock, nowMs))
    return { LockHeld: 0, LockHeldFor: 0 };
  const sinceMs = Date.parse(lock.takenAt ?? '');
  const seconds = Math.max(0, Math.round((nowMs - sinceMs) / 1000));
  return { LockHeld: 1, ...(Number.isFinite(seconds) && { LockHeldFor: seconds }) };
}

/**
 * Returns one log line with all values.
 * @param only the values that become metrics, and then not for each member. Default: all
 */
export function metricRecord(
  values: Values<MemberMetric> | Values<ClusterMetric> | Values<RequestMetric>,
  place: { readonly cluster: string; readonly member: string | null; readonly atMs: number },
  only?: readonly string[],
): Readonly<Record<string, unknown>> {
  const { cluster, member, atMs } = place;
  const units: Readonly<Record<string, Unit>> = {
    ...memberMetrics,
    ...volumeMetrics,
    ...crashMetrics,
    ...clusterMetrics,
    ...authMetrics,
    ...requestMetrics,
  };
  const metrics = Object.keys(values)
    .filter((name) => only?.includes(name) ?? true)
    .map((name) => ({ Name: name, Unit: units[name] }));
  const byDimensions = Map.groupBy(
    metrics,
    ({ Name }) => member !== null && only === undefined && !(Name in volumeMetrics || Name in crashMetrics),
  );
  const CloudWatchMetrics = [...byDimensions].map(([isByMember, Metrics]) => ({
    Namespace: metricNamespace,
    Dimensions: isByMember ? [['Cluster', 'Member'], ['Cluster']] : [['Cluster']],
    Metrics,
  }));
  return {
    ...(metrics.length > 0 && { _aws: { Timestamp: atMs, CloudWatchMetrics } }),
    Cluster: cluster,
    ...(member !== null && { Member: member }),
    ...values,
  };
}

/** An alarm names no more (CloudWatch guide: Limits that apply to alarms based on Metrics Insights queries). */
const mostClients = 100;

/** Returns one log line for each client that needs a certificate. Other clients have none, because each metric has a price. */
export function clientRecords(
  clients: readonly CertifiedClient[],
  { cluster, atMs }: { readonly cluster: string; readonly atMs: number },
): readonly Readonly<Record<string, unknown>>[] {
  const Metrics = [{ Name: clientMetric, Unit: 'Count' }];
  const CloudWatchMetrics = [{ Namespace: metricNamespace, Dimensions: [['Cluster', 'Client']], Metrics }];
  // The latest are kept, so that clients that have long been gone do not hide a new one.
  return selectEndingClients(clients)
    .slice(-mostClients)
    .map(({ name, notAfter }) => ({
      _aws: { Timestamp: atMs, CloudWatchMetrics },
      Cluster: cluster,
      Client: name,
      notAfter,
      [clientMetric]: 1,
    }));
}

/**
 * Returns the time until the middle of the next minute. Each agent then publishes once in each minute, so the count per
 * minute is the number of agents.
 */
export function untilNextRecordMs(nowMs: number): number {
  const periodMs = metricPeriodSeconds * 1000;
  const intoMs = (((nowMs - periodMs / 2) % periodMs) + periodMs) % periodMs;
  return periodMs - intoMs;
}
