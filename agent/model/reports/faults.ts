/**
 * All faults of the appliance in one table, which the code that throws them and the state machines that catch them
 * share. A fault's name is the error name in the Step Functions console.
 */

import type { WayOut } from '#model/reports/wayOut.ts';
import { type Code, getHeading } from './codes.ts';
import { formatFinding, toFinding, type Wording } from './findings.ts';

export interface FaultEntry {
  /** A clause for the operator: the summary of a halt, and the text of a fault that has none. */
  readonly meaning: string;
  /** Unless the fault has a more exact one. */
  readonly code: Code;
}

const table = {
  InvalidInput: { meaning: 'a request has a field that is missing, unknown or malformed', code: 'invalid-input' },
  InstancesNotInService: {
    meaning: 'the Auto Scaling group did not bring enough instances into service in time',
    code: 'instances-not-in-service',
  },
  InstanceNotReachable: {
    meaning: 'Systems Manager cannot reach the agent of an instance (yet)',
    code: 'instance-not-reachable',
  },
  AwsUnavailable: {
    meaning: 'a service of AWS failed, throttled a call, or was busy with an earlier change',
    code: 'unexpected-errors',
  },
  CommandFailed: {
    meaning: 'the agent did not receive the command, or failed while it ran it',
    code: 'command-failed',
  },
  MemberNotHealthy: { meaning: 'a member did not become healthy before its deadline', code: 'member-not-healthy' },
  TimeIsUp: {
    meaning: 'the time in the input `until` passed before all members were upgraded',
    code: 'upgrade-halted',
  },
  ApplicationAlarm: {
    meaning: 'an alarm in the setting `upgradeAlarms` fired during an upgrade',
    code: 'application-alarm',
  },
  AlarmNotReadable: {
    meaning: 'an alarm of the application is missing or could not be read',
    code: 'application-alarm',
  },
  MaintenanceStopped: { meaning: 'an operator or an alarm stopped a step of Maintenance', code: 'maintenance-pending' },
  PreflightFailed: {
    meaning: 'the cluster or its Auto Scaling group is not in the state that the operation needs',
    code: 'preflight-failed',
  },
  RegionsTooFar: {
    meaning: 'two regions do not reach each other, or a round trip between them takes too long',
    code: 'regions-too-far',
  },
  InstanceLost: { meaning: 'an instance was lost or replaced during the operation', code: 'instance-lost' },
  ClusterSwitchedOff: { meaning: 'the cluster was scaled to zero during the operation', code: 'cluster-dormant' },
  NoNewMember: { meaning: 'no new member joined the cluster before the deadline', code: 'no-new-member' },
  MemberNotGone: {
    meaning: 'a member whose instance is being terminated did not leave the cluster before the deadline',
    code: 'member-not-gone',
  },
  AdoptionStalled: { meaning: 'a step of AdoptCluster did not succeed before its deadline', code: 'adoption-halted' },
  UpgradeNotPossible: {
    meaning: 'etcd does not allow this upgrade, or not from the state that the cluster is in',
    code: 'upgrade-not-possible',
  },
  UnsafeToStop: {
    meaning: 'a member was not stopped, as the others would have had no quorum or were not all healthy',
    code: 'unsafe-to-stop',
  },
  CertificatesNotIssued: {
    meaning: 'the certificate signer returned no matching certificates',
    code: 'certificates-not-issued',
  },
  MemberNotUpgraded: { meaning: 'a member did not become healthy with its new release', code: 'member-not-upgraded' },
  ClusterVersionNotReached: {
    meaning: 'the members do not report the cluster version or the storage version of the hop',
    code: 'cluster-version-not-reached',
  },
  RaftSnapshotNotTaken: { meaning: 'a member did not take a raft snapshot', code: 'raft-snapshot-not-taken' },
  BackupFailed: { meaning: 'a backup could not be made, so nothing irreversible was changed', code: 'backup-failed' },
  RestoreTestFailed: {
    meaning: 'the newest state in the archive could not be restored, or it differs from the data of the members',
    code: 'restore-test-failed',
  },
  CopyIncomplete: {
    meaning: 'the copy in another region lacks objects that the archive had an hour ago, or two clusters share it',
    code: 'copy-incomplete',
  },
  GuaranteeMissed: {
    meaning: 'the cluster did not repair the failure of a drill within the guaranteed times',
    code: 'drill-failed',
  },
  DrillInterrupted: {
    meaning: 'a second member or an agent failed during a drill, which therefore proves nothing',
    code: 'drill-failed',
  },
  V2ApiInUse: { meaning: 'a client may still use the v2 API, which the upgrade would turn off', code: 'v2-api-in-use' },
  V2StoreNotEmpty: { meaning: 'etcd 3.6 does not start while keys of the v2 API exist', code: 'v2-store-not-empty' },
  MemberCrashLooping: {
    meaning: 'etcd on this member exits repeatedly soon after it was started',
    code: 'member-crash-looping',
  },
  MembersDisagree: {
    meaning: 'the members do not report one cluster with the same member list and version',
    code: 'members-disagree',
  },
  BootstrapMemberMissing: {
    meaning: 'so many of the first instances were lost that the others are no quorum',
    code: 'bootstrap-member-missing',
  },
  RecordConflict: { meaning: 'another writer changed the item in the DynamoDB table', code: 'record-conflict' },
  Redriven: { meaning: 'a redriven execution cannot continue with its old plan', code: 'redrive-refused' },
  LockHeld: { meaning: 'another operation holds the lock of this cluster', code: 'lock-held' },
  StaleToken: {
    meaning: 'a command carries a fencing token older than one this agent has already seen',
    code: 'stale-token',
  },
  ReleaseNotReachable: {
    meaning: 'the etcd project did not answer, or the download of a release stalled',
    code: 'release-unavailable',
  },
  ReleaseUnavailable: {
    meaning: 'an etcd release could not be fetched, or its SHA-256 is not the expected one',
    code: 'release-unavailable',
  },
} as const satisfies Record<string, FaultEntry>;

/** The name of a fault, as it appears in `ErrorEquals`, in an execution's `error` and in SendTaskFailure. */
export type FaultName = keyof typeof table;

/** All faults by name. */
export const faults: Readonly<Record<FaultName, FaultEntry>> = table;

/** What programs read of a fault. */
export interface FaultFacts {
  readonly code?: Code | undefined;
  /** The instance id of the member that it concerns. */
  readonly member?: string | undefined;
  readonly ways?: readonly WayOut[] | undefined;
}

/** A fault as the JSON in a state's cause. `errorMessage` is Lambda's name, under which tasks of 2.0 find the text too. */
export interface FaultData extends FaultFacts {
  readonly errorMessage: string;
}

/**
 * An error whose `name` is a fault of the table. The name is a literal, so that it survives minification and matches
 * `ErrorEquals`. Its message is only what has happened: `formatFault` adds the ways out and the runbook.
 */
export class Fault extends Error {
  override readonly name: FaultName;
  readonly facts: FaultFacts & { readonly code: Code };

  constructor(name: FaultName, wording: Wording, options: ErrorOptions & FaultFacts = {}) {
    const finding = toFinding(wording);
    super(finding.text, options);
    const { code = faults[name].code, member = finding.member } = options;
    const ways = [...(finding.ways ?? []), ...(options.ways ?? [])];
    this.name = name;
    this.facts = { code, ...(member && { member }), ...(ways.length > 0 && { ways }) };
  }
}

export const getWays = (error: unknown): readonly WayOut[] => (error instanceof Fault && error.facts.ways) || [];

/** Returns the sentence for the console. One without a code is from 2.0, and is complete already. */
export function formatFault({ text, code, ways }: FaultFacts & { readonly text: string }): string {
  const runbook = code === undefined ? '' : ` (runbook: docs/runbook.md#${getHeading(code)})`;
  return `${formatFinding({ text, ways })}${runbook}`;
}

/** Errors of AWS that a task reports by their own names, and not as `AwsUnavailable`. Every state retries them. */
export const throttlingNames: readonly string[] = [
  'ProvisionedThroughputExceededException',
  'ThrottlingException',
  'Throttling',
  'RequestLimitExceeded',
];

/** Returns whether a string is the name of a fault. */
export function isFaultName(name: string): name is FaultName {
  return Object.hasOwn(table, name);
}
