/**
 * All faults of the appliance in one table, which the code that throws them and the state machines that catch them
 * share. A fault's name is the error name in the Step Functions console.
 */
import type { Heading } from './headings.ts';

/** An internal machine ends its cause with this and the ARN of its parent. The parent leaves both out. */
export const parentAdvice = '. A redrive of this step changes nothing: continue with ';

/** The cause of a halt begins with a summary. This follows it, and then the whole text. */
export const detailsMark = ' Details: ';

/** How a state machine handles a fault: retry, or stop and report. */
export type Disposition = 'retry' | 'halt';

export interface FaultEntry {
  /** Explanation for the operator, one sentence. */
  readonly meaning: string;
  readonly disposition: Disposition;
  /** Heading in docs/runbook.md with the next steps. */
  readonly runbook: Heading;
}

const table = {
  InvalidInput: {
    meaning: 'A request has a field that is missing, unknown or malformed. Nothing was changed.',
    disposition: 'halt',
    runbook: 'invalid-input',
  },
  InstancesNotInService: {
    meaning: 'The Auto Scaling group did not bring enough instances into service in time.',
    disposition: 'halt',
    runbook: 'instances-not-in-service',
  },
  InstanceNotReachable: {
    meaning: 'Systems Manager cannot reach the agent of an instance (yet).',
    disposition: 'retry',
    runbook: 'instance-not-reachable',
  },
  AwsUnavailable: {
    meaning: 'A service of AWS failed, throttled a call, or was busy with an earlier change.',
    disposition: 'retry',
    runbook: 'unexpected-errors',
  },
  CommandFailed: {
    meaning: 'The agent did not receive the command, or failed while it ran it.',
    disposition: 'halt',
    runbook: 'command-failed',
  },
  MemberNotHealthy: {
    meaning: 'A member did not become healthy before its deadline.',
    disposition: 'halt',
    runbook: 'member-not-healthy',
  },
  TimeIsUp: {
    meaning: 'The time in the input `until` passed before all members were upgraded.',
    disposition: 'halt',
    runbook: 'upgrade-halted',
  },
  ApplicationAlarm: {
    meaning: 'An alarm in the setting `upgradeAlarms` fired during an upgrade.',
    disposition: 'halt',
    runbook: 'application-alarm',
  },
  AlarmNotReadable: {
    meaning: 'An alarm of the application is missing or could not be read.',
    disposition: 'halt',
    runbook: 'application-alarm',
  },
  MaintenanceStopped: {
    meaning: 'An operator or an alarm stopped a step of Maintenance. No window repeats it.',
    disposition: 'halt',
    runbook: 'maintenance-pending',
  },
  PreflightFailed: {
    meaning: 'The cluster or its group is not in the state that the operation needs. Nothing was changed.',
    disposition: 'halt',
    runbook: 'preflight-failed',
  },
  RegionsTooFar: {
    meaning: 'Two regions do not reach each other, or a round trip between them takes too long. No member was moved.',
    disposition: 'halt',
    runbook: 'regions-too-far',
  },
  InstanceLost: {
    meaning: 'An instance was lost or replaced during the operation.',
    disposition: 'halt',
    runbook: 'instance-lost',
  },
  ClusterSwitchedOff: {
    meaning: 'The cluster was switched off during the operation.',
    disposition: 'halt',
    runbook: 'cluster-dormant',
  },
  NoNewMember: {
    meaning: 'No new member joined the cluster before the deadline.',
    disposition: 'halt',
    runbook: 'no-new-member',
  },
  MemberNotGone: {
    meaning: 'A member whose instance is being terminated did not leave the cluster before the deadline.',
    disposition: 'halt',
    runbook: 'member-not-gone',
  },
  AdoptionStalled: {
    meaning: 'A step of AdoptCluster did not succeed before its deadline.',
    disposition: 'halt',
    runbook: 'adoption-halted',
  },
  UpgradeNotPossible: {
    meaning: 'etcd does not allow this upgrade, or not from the state that the cluster is in. Nothing was changed.',
    disposition: 'halt',
    runbook: 'upgrade-not-possible',
  },
  UnsafeToStop: {
    meaning: 'A member was not stopped, as the others would have had no quorum or were not all healthy.',
    disposition: 'halt',
    runbook: 'unsafe-to-stop',
  },
  CertificatesNotIssued: {
    meaning: 'The certificate signer returned no matching certificates. The member was not changed.',
    disposition: 'halt',
    runbook: 'certificates-not-issued',
  },
  MemberNotUpgraded: {
    meaning: 'A member did not become healthy with its new release. No other member was touched after it.',
    disposition: 'halt',
    runbook: 'member-not-upgraded',
  },
  ClusterVersionNotReached: {
    meaning: 'The members do not report the cluster version or the storage version of the hop.',
    disposition: 'halt',
    runbook: 'cluster-version-not-reached',
  },
  RaftSnapshotNotTaken: {
    meaning:
      'A member did not take a raft snapshot. Without one, the next minor would replay entries of an older minor.',
    disposition: 'halt',
    runbook: 'raft-snapshot-not-taken',
  },
  BackupFailed: {
    meaning: 'A backup could not be made, so nothing irreversible was changed.',
    disposition: 'halt',
    runbook: 'backup-failed',
  },
  RestoreTestFailed: {
    meaning: 'The newest state in the archive could not be restored, or it differs from the data of the members.',
    disposition: 'halt',
    runbook: 'restore-test-failed',
  },
  CopyIncomplete: {
    meaning: 'The copy in another region lacks objects that the archive had an hour ago, or two clusters share it.',
    disposition: 'halt',
    runbook: 'copy-incomplete',
  },
  GuaranteeMissed: {
    meaning: 'The cluster did not repair the failure of a drill within the times of docs/guarantees.md.',
    disposition: 'halt',
    runbook: 'drill-failed',
  },
  DrillInterrupted: {
    meaning: 'A second member or an agent failed during a drill, which therefore proves nothing.',
    disposition: 'halt',
    runbook: 'drill-failed',
  },
  V2ApiInUse: {
    meaning: 'A client may still use the v2 API, which the upgrade would turn off.',
    disposition: 'halt',
    runbook: 'v2-api-in-use',
  },
  V2StoreNotEmpty: {
    meaning: 'etcd 3.6 does not start while keys of the v2 API exist. No member was changed for this hop.',
    disposition: 'halt',
    runbook: 'v2-store-not-empty',
  },
  MemberCrashLooping: {
    meaning: 'etcd on this member exits repeatedly soon after it was started.',
    disposition: 'halt',
    runbook: 'member-crash-looping',
  },
  MembersDisagree: {
    meaning: 'The members do not report one cluster with the same member list and version.',
    disposition: 'halt',
    runbook: 'members-disagree',
  },
  BootstrapMemberMissing: {
    meaning: 'So many of the first instances were lost that the others are no quorum.',
    disposition: 'halt',
    runbook: 'bootstrap-member-missing',
  },
  RecordConflict: {
    meaning: 'Another writer changed the cluster record, and its content differs.',
    disposition: 'halt',
    runbook: 'record-conflict',
  },
  Redriven: {
    meaning: 'A redriven execution cannot continue with its old plan. Nothing was changed.',
    disposition: 'halt',
    runbook: 'redrive-refused',
  },
  LockHeld: {
    meaning: 'Another operation holds the lock of this cluster.',
    disposition: 'halt',
    runbook: 'lock-held',
  },
  StaleToken: {
    meaning: 'A command carries a fencing token older than one this agent has already seen.',
    disposition: 'halt',
    runbook: 'stale-token',
  },
  ReleaseNotReachable: {
    meaning: 'The etcd project did not answer, or the download of a release stalled.',
    disposition: 'retry',
    runbook: 'release-unavailable',
  },
  ReleaseUnavailable: {
    meaning: 'An etcd release could not be fetched, or its SHA-256 is not the expected one.',
    disposition: 'halt',
    runbook: 'release-unavailable',
  },
} as const satisfies Record<string, FaultEntry>;

/** The name of a fault, as it appears in `ErrorEquals`, in an execution's `error` and in SendTaskFailure. */
export type FaultName = keyof typeof table;

/** All faults by name. */
export const faults: Readonly<Record<FaultName, FaultEntry>> = table;

/** Maximum length of a cause in SendTaskFailure, in characters (API_SendTaskFailure). */
export const maxCauseLength = 32_768;

/** Runbook references of quoted faults. `Fault` removes them and adds its own. */
const runbookNote = / \(runbook: docs\/runbook\.md#[a-z0-9-]+\)/g;

/**
 * An error whose `name` is a fault of the table. The name is a literal, so that it survives minification and matches
 * `ErrorEquals`.
 */
export class Fault extends Error {
  override readonly name: FaultName;

  constructor(name: FaultName, message: string, options?: ErrorOptions & { readonly heading?: Heading }) {
    const heading = options?.heading ?? faults[name].runbook;
    super(`${message.replaceAll(runbookNote, '')} (runbook: docs/runbook.md#${heading})`, options);
    this.name = name;
  }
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
