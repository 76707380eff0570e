/**
 * The files in which the agent keeps its state: their volumes, names and formats. Agents of other releases read them
 * too, so names and formats stay. An emptied or damaged file has no value, but it exists.
 */

import { join } from 'node:path';
import type { RaftProgress } from '#model/data/progress.ts';
import type { HistorySettings, RevisionsRecord } from '#model/data/revisions.ts';
import type { Takeover } from '#model/dns/ownership.ts';
import type { MemberSpec } from '#model/process/arguments.ts';
import type { Crash } from '#model/process/crashes.ts';
import type { FlagFacts, FlagsRecord } from '#model/process/flagTrial.ts';
import type { LogLoad } from '#model/process/logLoad.ts';
import type { EtcdTuning } from '#model/process/tuning.ts';
import type { ClusterSettings } from '#model/record/clusterSettings.ts';
import type { StoredData } from '#model/record/dormant.ts';
import type { Pause } from '#model/record/pause.ts';
import type { Coverage, OverdueWrite } from '#model/record/presence.ts';
import type { StoredMemberData } from '#model/record/recoveryRecord.ts';
import type { Start } from '#model/record/start.ts';
import type { Allowance } from '#model/reports/logLimit.ts';
import type { Sight } from '#model/rules/agentTrial.ts';
import type { DataIds } from '#model/rules/anotherCluster.ts';
import type { Diagnosis } from '#model/rules/diagnosis.ts';
import type { StoredIntervention } from '#model/rules/interventions.ts';
import type { Position } from '#model/rules/minority.ts';
import type { CertificateFiles } from '#model/security/transport.ts';
import type { CausedFailure, Description } from '../protocol.ts';
import type { EtcdCommand } from './etcdProcess.ts';
import { isThere, readIfThere, readJson, removeDurably, writeDurably } from './files.ts';

/** Each method throws if the file system fails: a failed read is not a missing file. */
export interface Marker<Value> {
  readonly path: string;
  exists(): boolean;
  read(): Value | null;
  write(value: Value): void;
}

/**
 * The markers on the root volume. They survive a loss of the data volume.
 * @param folder `state` of the layout
 */
export function markersOnRoot(folder: string) {
  return {
    /** Exists once etcd has written to the data volume: from then on, its member may have voted. Contains the time. */
    ran: line(folder, 'ran'),
    /** How the member was last started. */
    member: json<MemberSpec>(folder, 'member.json'),
    /** How it ran before the last change of the release. */
    previousMember: json<MemberSpec>(folder, 'previous-member.json'),
    failedSwap: json<FailedSwap>(folder, 'failed-swap.json'),
    /** Term and commit index, with which an older disk is recognized. */
    progress: json<RaftProgress>(folder, 'progress.json'),
    /** How far the archive reaches while it is behind, for an agent that starts without AWS; otherwise null. */
    coverage: json<Coverage | null>(folder, 'coverage.json'),
    /** The newest write that waits too long for the archive, so that the next agent's notes keep it. */
    overdueWrite: json<OverdueWrite | null>(folder, 'overdue-write.json'),
    /** Names of the voters when the member was last healthy. */
    voters: json<readonly string[]>(folder, 'voters.json'),
    replaced: json<Replaced>(folder, 'replaced.json'),
    /** The member's log is damaged. The id is null if etcd did not report it. */
    damagedLog: json<{ readonly memberId: string | null; readonly reason: string }>(folder, 'damaged-log.json'),
    /** The restart with which a member that is cut off has shed its clients; null once it has caught up. */
    shedding: json<Shedding | null>(folder, 'shedding.json'),
    /** The last restart of an etcd that was hung or slow. */
    sickRestart: json<SickRestart | null>(folder, 'sick-restart.json'),
    /** The recent restarts and moves of the leadership, for the brakes and the status. */
    interventions: json<readonly StoredIntervention[]>(folder, 'interventions.json'),
    /** The operator's pauses, as last read or requested. */
    pauses: json<Readonly<Partial<Record<'cluster' | 'instance', KnownPause>>>>(folder, 'pauses.json'),
    /** The last process of etcd that has answered. Another one may still be loading its data. */
    answeredPid: json<number | null>(folder, 'answered-pid.json'),
    /** Exists once an agent has stopped etcd to remove its member. Empty. */
    stoppedToLeave: line(folder, 'stopped-to-leave', ''),
    /** The last member has uploaded its data. While it exists, no agent starts etcd again. */
    storedData: json<StoredData>(folder, 'stored-data.json'),
    /** RecoverCluster has uploaded the data. No agent starts etcd while that operation holds the lock. */
    recovery: json<RecoveryNote>(folder, 'set-aside'),
    /** What the agent needs to recognize a takeover of the DNS names without the record. */
    namesClaim: json<NamesClaim | null>(folder, 'names-claim.json'),
    /** The clone that has the DNS names. etcd does not run until the zone shows otherwise. */
    replacedBy: json<Takeover | null>(folder, 'replaced-by.json'),
    /** The data that would form another cluster, and whether it has taken writes here. */
    heldData: json<(DataIds & { readonly hasServed: boolean }) | null>(folder, 'held-data.json'),
    /** Name of the newest copy of data that is no longer needed. */
    releasedCopies: line(folder, 'released-copies'),
    /** The newest fencing token of a command. */
    fencingToken: line(folder, 'fencing-token', ''),
    /** The failure that the last drill has caused here. It is noted first, so that it is never caused twice. */
    drill: json<DrillNote>(folder, 'drill.json'),
    /** The last settings of etcd from the record. */
    tuning: json<KnownTuning | null>(folder, 'tuning.json'),
    flags: json<NotedFlags>(folder, 'flags.json'),
    /** The last settings for early compactions from the record. */
    historySettings: json<HistorySettings | null>(folder, 'history-settings.json'),
    /** The member's recent revisions. Their times are not AWS's: only the differences between them count. */
    revisions: json<Pick<RevisionsRecord, 'clusterId' | 'marks'> | null>(folder, 'revisions.json'),
    /** The recent files of etcd's log, and the size of its entries. */
    logLoad: json<LogLoad>(folder, 'log-load.json'),
    /** The last cluster version that an agent saw. */
    clusterVersion: json<string | null>(folder, 'cluster-version.json'),
    /** Command and certificates of the last start of etcd. */
    startedWith: json<EtcdCommand | null>(folder, 'started-with.json'),
    startedWithCertificates: json<CertificateFiles | null>(folder, 'started-with-certificates.json'),
    /** The unexpired serials of the items `revoked#`, up to the one with the number `revocations`. */
    revoked: json<{ readonly revocations: number; readonly serials: readonly string[] } | null>(folder, 'revoked.json'),
    /** What the agent saw of its member when it exited for the release with this SHA-256. */
    handOver: json<{ readonly sha256: string; readonly sight: Sight }>(folder, 'hand-over.json'),
    /** Counters for the status and the metrics. */
    supervision: json<Omit<Description['etcd'], 'pid' | 'version'>>(folder, 'supervision.json'),
    starts: json<Starts>(folder, 'starts.json'),
    crashes: json<NotedCrashes>(folder, 'crashes.json'),
    /** How far each log is in CloudWatch, and what its rate limit still allows. */
    sentLogs: json<Readonly<Record<string, Allowance & { readonly cursor: string }>>>(folder, 'sent-logs.json'),
  };
}

/** The markers on the data volume. Only `Disk` uses them, which checks that the volume is mounted. */
export function markersOnData(folder: string) {
  return {
    /** As on the root volume, so that the loss of either volume is detected. */
    ran: line(folder, 'ran'),
    /** A copy, for a root volume that was replaced: a later release than that of the bootstrap may have run. */
    member: json<MemberSpec>(folder, 'member.json'),
    /** The claim of this disk, see StartedRecord. */
    claim: line(folder, 'claim'),
    /** Instance id of the data's owner. */
    owner: line(folder, 'owner'),
    registration: json<Registration>(folder, 'registration.json'),
    /** Exists from before the start with stored data until the record says that the cluster runs. */
    resuming: json<StoredData>(folder, 'resuming.json'),
  };
}

export function removeMarkers(...markers: readonly Pick<Marker<unknown>, 'path'>[]): void {
  removeDurably(...markers.map(({ path }) => path));
}

function json<Value>(folder: string, name: string): Marker<Value> {
  const path = join(folder, name);
  return {
    path,
    exists: () => isThere(path),
    read: () => readJson<Value>(path),
    write: (value) => writeDurably(path, JSON.stringify(value)),
  };
}

function line(folder: string, name: string, end = '\n'): Marker<string> {
  const path = join(folder, name);
  return {
    path,
    exists: () => isThere(path),
    read: () => readIfThere(path)?.trim() ?? null,
    write: (value) => writeDurably(path, `${value}${end}`),
  };
}

/** The registration of this disk's member in a running cluster. */
export interface Registration {
  readonly memberId: string;
  /** Written and synced before etcd starts: from then on, the member may have voted. */
  readonly started: boolean;
  /** Set once it is a voter. A learner still has to be promoted. */
  readonly voter?: boolean;
}

/** A release that did not become healthy. */
export interface FailedSwap {
  readonly start: Start;
  /** Fencing token of the operation. */
  readonly fencingToken: number;
  /** The cause, and the end of etcd's log. */
  readonly why: string;
}

/** The last time that data was replaced because etcd failed with it. */
export interface Replaced {
  readonly memberId: string;
  /** Milliseconds since 1970. */
  readonly atMs: number;
}

interface NamesClaim extends Pick<ClusterSettings, 'hostedZone' | 'takeoverRequestedAt'> {
  /** ISO 8601: that request, or else the creation of the cluster. */
  readonly claimedAt: string;
}

export interface Shedding {
  /** Of the etcd that was to be stopped. */
  readonly pid: number;
  /** How far the other members had committed. */
  readonly others: Position;
  /** ISO 8601 */
  readonly at: string;
}

interface SickRestart {
  /** Of the etcd that was to be stopped. */
  readonly pid: number | null;
  /** null once the member has served again. */
  readonly diagnosis: Diagnosis | null;
  /** Epoch milliseconds by AWS's clock. */
  readonly atMs: number;
}

export interface KnownPause {
  /** Identifies the item as it was last read. */
  readonly source: string;
  /** null: there is no item. */
  readonly pause: Pause | null;
  /** How it was requested, while the item and the audit trail still lack it; otherwise null. */
  readonly unrecorded: 'byHand' | 'onInstance' | null;
}

interface DrillNote extends CausedFailure {
  /** Fencing token of the drill. */
  readonly token: number;
}

interface RecoveryNote {
  /** Fencing token of the operation's lock. */
  readonly token: number;
  readonly data: StoredMemberData;
}

export interface KnownTuning extends EtcdTuning {
  /** Whether the members are in two regions. */
  readonly twoRegions: boolean;
  /** The lasting names that the member may advertise, the preferred one first. Absent: none. */
  readonly ownedNames?: readonly string[];
  /** Set until an adoption has removed the last old member. */
  readonly isAdopting?: true;
}

export interface NotedFlags extends Pick<FlagFacts, 'wanted' | 'trying' | 'refusal'> {
  readonly recorded: FlagsRecord | null;
  /** Release of the last start; absent before the first. */
  readonly version?: string;
  /** Starts of that release with the wanted flags, before they were proven. */
  readonly trials: number;
}

interface NotedCrashes {
  /** Oldest first. */
  readonly etcd: readonly Crash[];
  readonly agent: readonly Crash[];
  /** The number of etcd's starts when its last exit was noted. */
  readonly endedRun: number;
  /** Fencing token of the last drill whose kill was not counted. */
  readonly drillToken: number | null;
  /** Processes that Linux had killed for memory when the agent last started; null: unknown. */
  readonly oomKills: number | null;
}

interface Starts {
  /** Number of starts of the agent. */
  readonly starts: number;
  readonly startsReported: number;
  readonly crashesReported: number;
}
