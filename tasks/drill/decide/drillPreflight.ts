/** Checks whether a cluster can afford a failure now, and finds all reasons against it. Pure. */

import type { BackupRecord } from '#model/data/backups.ts';
import type { RaftTiming } from '#model/process/timing.ts';
import type { Wording } from '#model/reports/findings.ts';
import { toStart } from '#model/reports/wayOut.ts';
import { type Failure, leastDrillMembers } from '#model/rules/drill.ts';
import type { GroupState } from '../../aws/group.ts';
import { type ClusterFacts, toReports } from '../../cluster/decide/clusterFacts.ts';
import { linkProblems, operationProblems, type Problems } from '../../cluster/decide/clusterProblems.ts';
import { findLeader, type MemberReport } from '../../cluster/decide/memberReports.ts';

export interface DrillFacts extends ClusterFacts {
  readonly backup: BackupRecord | null;
  /** null: etcd's defaults. */
  readonly timing: RaftTiming | null;
  /** One for each group. */
  readonly launches: readonly LaunchFacts[];
  /** Epoch milliseconds. */
  readonly nowMs: number;
}

export interface LaunchFacts {
  readonly region: string;
  /** Id of the launch template's image if EC2 no longer has it; otherwise null. */
  readonly missingImage: string | null;
  /** Why the last activity of the group has failed; null if it has not. */
  readonly lastFailure: string | null;
}

/** A backup is made every day, and may have to wait for an operation. */
const oldestBackupHours = 36;
/** The guarantee for an archive whose leader has just changed. */
const archiveBehindMs = 20_000;
/** Auto Scaling replaces a lost instance with these (its guide: Suspend and resume processes). */
const replacingProcesses = ['HealthCheck', 'ReplaceUnhealthy', 'Terminate', 'Launch'];

export function drillProblems(facts: DrillFacts, failure: Failure): Problems {
  const members = facts.groups.reduce((sum, { desiredCapacity }) => sum + desiredCapacity, 0);
  if (members < leastDrillMembers) {
    const tooFew = `it needs at least ${leastDrillMembers} members, and the cluster has ${members}: it would lose its quorum`;
    return { lasting: [tooFew], passing: [] };
  }
  const reports = toReports(facts.surveys);
  const { lasting, passing } = operationProblems(facts, 'drilled');
  return {
    lasting: [
      ...lasting,
      ...facts.groups.flatMap(suspendedProblems),
      ...facts.launches.flatMap((launch) => launchProblems(launch, failure)),
    ],
    passing: [
      ...passing,
      ...linkProblems(facts.surveys),
      ...backupProblems(facts),
      ...(passing.length === 0 ? leaderProblems(reports) : []),
    ],
  };
}

function suspendedProblems({ name, region, suspendedProcesses }: GroupState): readonly string[] {
  const suspended = replacingProcesses.filter((one) => suspendedProcesses.includes(one));
  if (suspended.length === 0) return [];
  return [
    `the Auto Scaling group ${name} in ${region} could not replace an instance: resume its processes ${suspended.join(', ')}`,
  ];
}

/** A failed launch can be weeks old, so it only prevents the failure that needs a new instance. */
function launchProblems({ region, missingImage, lastFailure }: LaunchFacts, failure: Failure): readonly Wording[] {
  if (missingImage !== null)
    return [
      `the Auto Scaling group in ${region} cannot launch an instance, because its image ${missingImage} is gone: deploy again`,
    ];
  if (lastFailure === null || failure !== 'terminate') return [];
  const ways = [toStart('prove that it can launch instances', 'RotateInstances', { reason: 'test of a launch' })];
  return [{ text: `the last activity of the Auto Scaling group in ${region} has failed (${lastFailure})`, ways }];
}

function backupProblems({ backup, nowMs }: DrillFacts): readonly Wording[] {
  const ways = [toStart('make a backup', 'TestRestore', { backup: true })];
  if (backup?.last === undefined) return [{ text: 'the cluster has no backup', ways }];
  const isRecent = nowMs - Date.parse(backup.last.at) <= oldestBackupHours * 3_600_000;
  return isRecent
    ? []
    : [{ text: `the last backup, of ${backup.last.at}, is older than ${oldestBackupHours} hours`, ways }];
}

/** The archive and the names must work before the failure. */
function leaderProblems(reports: readonly MemberReport[]): readonly string[] {
  const leader = findLeader(reports);
  const description = reports.find(({ instanceId }) => instanceId === leader)?.description;
  if (!description) return ['the cluster has no leader'];
  const { archiveBehindMs: behindMs, dns } = description;
  return [
    ...(behindMs !== null && behindMs <= archiveBehindMs
      ? []
      : ['the archive lacks recent writes (docs/runbook.md#archive-late)']),
    ...(dns?.verdict === 'inSync' || dns?.verdict === 'changed'
      ? []
      : [`the DNS records do not follow the members (docs/runbook.md#dns-unknown): ${dns?.reason ?? 'not read yet'}`]),
  ];
}
