/** What an agent reports about its member, and how its commands ended. */

import type { NameTarget } from '#model/dns/nameTargets.ts';
import type { RecentCrashes } from '#model/process/crashes.ts';
import type { LogSize } from '#model/process/logLoad.ts';
import type { ScopedPause } from '#model/record/pause.ts';
import type { TransportMode } from '#model/record/start.ts';
import type { FaultFacts, FaultName } from '#model/reports/faults.ts';
import type { LatencyP99 } from '#model/reports/latency.ts';
import type { DatabaseSize } from '#model/reports/metrics.ts';
import type { AgentPhase } from '#model/reports/phase.ts';
import type { Problem } from '#model/reports/problems.ts';
import type { ReasonCode } from '#model/reports/reasons.ts';
import type { Diagnosis } from '#model/rules/diagnosis.ts';
import type { HealthVerdict } from '#model/rules/health.ts';
import type { Finding } from '#model/rules/housekeeping.ts';
import type { PeerReport } from '#model/rules/peerLinks.ts';
import type { TakenBack } from '#model/security/takenBack.ts';

export interface PhaseReport {
  readonly phase: AgentPhase;
  /** Why the agent is in this phase, or what it waits for. */
  readonly reason: string;
  /** Code of `reason` while the agent joins or leaves. */
  readonly code?: ReasonCode;
}

/** The agent's state: result of `describe` and body of `GET /status`. */
export interface Description extends PhaseReport {
  readonly instanceId: string;
  readonly cluster: string;
  readonly zone: string;
  readonly address: string;
  readonly agentVersion: string;
  /** The major release of Node that runs the agent. */
  readonly node: number;
  /** Revision of the user data that launched this instance (infra/cdk/members/revisions.ts). */
  readonly userDataRevision: number;
  readonly etcd: {
    readonly pid: number | null;
    readonly version: string | null;
    /** Starts since the agent first ran on this instance, and those of them that followed a crash. */
    readonly starts: number;
    readonly crashes: number;
    readonly lastExit: string | null;
  };
  /** Of the last day, without drills and requested stops; null: none. */
  readonly recentCrashes: { readonly etcd: RecentCrashes | null; readonly agent: RecentCrashes | null };
  readonly member: {
    readonly id: string | null;
    readonly clusterId: string | null;
    readonly clusterVersion: string | null;
    readonly isLeader: boolean;
    readonly leaderId: string | null;
    readonly members: readonly { readonly id: string; readonly name: string; readonly isLearner: boolean }[];
  } | null;
  readonly transport: TransportMode;
  /** When the first of its certificates expires, ISO 8601; null: plain HTTP. */
  readonly tls: {
    readonly endsAt: string;
    /** The whole validity of that certificate. */
    readonly lifetimeSeconds: number;
    /** DNS names in the server certificate. */
    readonly names: readonly string[];
    /** The number of the cluster's CA certificates that etcd has read at its start. Absent: unknown. */
    readonly trustedCount?: number | undefined;
    /** What was taken back from clients before etcd started. */
    readonly takenBack: TakenBack;
    /** The number of the last item `revoked#` whose keys etcd refuses on new connections. Absent for agents of 2.0. */
    readonly listedRevocations?: number;
  } | null;
  /** The lasting name with which etcd was started, for the member list. Absent: none. */
  readonly advertisedName?: string | undefined;
  /** Set if etcd was started with the setting `separateHttpPort`. Absent for agents of 2.0. */
  readonly hasSeparateHttpPort?: true | undefined;
  /** Set until the member has restarted after an adoption with TLS. */
  readonly admitsOldPeers?: true | undefined;
  readonly health: HealthVerdict;
  /** What the agent has found out about its member. Absent until its duties run. */
  readonly diagnosis?: Diagnosis;
  /** Whether it answers linearizable reads, also while an alarm blocks writes: then it counts for the quorum. */
  readonly answersReads: boolean;
  /** Whether etcd itself reports that it has no leader. False if it does not answer. */
  readonly seesNoLeader: boolean;
  /** Only in the result of `describe`. Absent if etcd does not answer. */
  readonly auth?: ObservedAuth;
  /** Problems that an operator has to solve. */
  readonly problems: readonly Problem[];
  readonly interventions: InterventionReport;
  readonly waits: readonly LongWait[];
  /** The v3 backend; null if there is none, or it does not answer. */
  readonly database: DatabaseSize | null;
  /** etcd's raft log. Absent until the data volume was read. */
  readonly log?: LogSize | undefined;
  /** A warning that this member's database is far larger than its data, or was within the last hour. Absent: none. */
  readonly sizeWarning?: string | undefined;
  /** Latency of disk and peers in the last minute; null: not measured yet. */
  readonly latency: LatencyP99 | null;
  /**
   * Ids of the voters with which its etcd had no connection within the last seconds, while it served. Absent: none, or
   * unknown.
   */
  readonly unconnectedPeers?: readonly string[] | undefined;
  readonly peerPorts?: PeerReport['peerPorts'];
  /** The last round of the leader's housekeeping; null on every other member. */
  readonly housekeeping: HousekeepingRound | null;
  /** Members that this cluster did not start, as reported by the leader's agent; empty for every other member. */
  readonly foreignMembers: readonly { readonly id: string; readonly name: string; readonly healthy: boolean }[];
  /** State of the cluster's DNS records, as reported by the leader's agent; null for every other member. */
  readonly dns: {
    readonly verdict: 'inSync' | 'changed' | 'unknown' | 'notOurs';
    readonly reason: string;
    /** Of the clients' names, when the zone was last read. Null or absent: unknown. */
    readonly targets?: readonly NameTarget[] | null | undefined;
  } | null;
  /** Time of the last backup of the cluster, ISO 8601; null: none, or unknown. */
  readonly lastBackupAt: string | null;
  /**
   * Time of the newest state that a restore test has restored, ISO 8601, as reported by the leader's agent; null: none,
   * or unknown.
   */
  readonly restoreTestedAt: string | null;
  /** Whether the disk holds the data of a member. */
  readonly holdsData: boolean;
  /**
   * Age in milliseconds of the oldest acknowledged write that the newest restorable state lacks; null if this member does
   * not lead, or the age is unknown.
   */
  readonly archiveBehindMs: number | null;
  /** Members whose data differs, as reported by the leader's agent; null for every other member. */
  readonly data: DifferingData | null;
  /** The ledger entry of `input.commandId`; null if there is none. */
  readonly command: LedgerEntry | null;
}

export interface InterventionReport {
  /** The operator's pauses that this agent obeys now. */
  readonly pauses: readonly ScopedPause[];
  /** What was due, while the pause or the brake that held it back lasts. `brakedUntil` is absent for a pause. */
  readonly withheld: readonly (ReportedIntervention & { readonly brakedUntil?: string })[];
  /** The last restarts and moves of the leadership within a day, the oldest first. */
  readonly recent: readonly (ReportedIntervention & { readonly why?: string })[];
}

/** The `remedy` under which a member's step of an operation reports its wait. */
export const stepRemedy = 'the step of the operation';

/** A remedy that has waited for longer than it usually does. */
export interface LongWait {
  readonly remedy: string;
  readonly reason: string;
  readonly forMs: number;
}

interface ReportedIntervention {
  /** Completes "the agent would ...". */
  readonly does: string;
  /** ISO 8601 */
  readonly at: string;
}

export interface ObservedAuth {
  readonly enabled: boolean;
  /** Whether this member serves the v2 API beside the v3 API. The users of the v3 API do not apply to it. */
  readonly servesV2: boolean;
}

/** Names of members. */
export interface DifferingData {
  /** Members whose data differs from the majority. */
  readonly odd: readonly string[];
  /** Members with different data while no majority agrees. */
  readonly split: readonly string[];
}

export interface HousekeepingRound {
  /** ISO 8601 */
  readonly at: string;
  /** Why the round changed nothing; null: it ran. */
  readonly paused: string | null;
  /** Code of `paused`. Absent if it ran. */
  readonly code?: ReasonCode;
  readonly findings: readonly Finding[];
}

/** The outcome of a command, stored in the ledger and sent with the task token. */
export type CommandOutcome<Result = unknown> =
  | { readonly status: 'succeeded'; readonly result: Result }
  /** Agents of 2.0 send no `facts`, and end `cause` with the heading in the runbook. */
  | { readonly status: 'failed'; readonly fault: FaultName; readonly cause: string; readonly facts?: FaultFacts };

export interface LedgerEntry {
  readonly id: string;
  /** A `CommandName`. */
  readonly command: string;
  /** ISO 8601 */
  readonly receivedAt: string;
  readonly outcome: CommandOutcome | { readonly status: 'running' };
}
