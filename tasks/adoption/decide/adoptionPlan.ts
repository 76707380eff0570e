/** Plans an adoption that has passed the preflight. Pure. */

import { mebibyte } from '#model/data/volumeSpace.ts';
import { areSecure } from '#model/dns/addresses.ts';
import type { OldCluster } from '#model/record/adoption.ts';
import { oldLockKeys, oldRoundMs } from '#model/rules/adoptionSteps.ts';
import { stepTimeoutMs } from '#model/rules/deadlines.ts';
import { moveLeaderFrom } from '#model/rules/successors.ts';
import { compareVersions } from '#model/versions/versions.ts';
import type { OldClusterSurvey } from '../../../agent/protocol.ts';
import type { AdoptionPlan, AdoptionRequest } from '../tasks.ts';
import { type AdoptionFacts, findFirstSurvey, isOfAppliance, mayBeOfAppliance } from './adoptionPreflight.ts';
import { compareWithOldCluster } from './comparison.ts';
import { describeGroupSteps, emptiesGroup, offerToEmpty } from './oldGroup.ts';
import { findInstanceId, listVersions } from './oldMembers.ts';

/** Each of them can replace an old instance. An instance without data can form an empty cluster. */
const processesToSuspend = [
  'Launch',
  'AZRebalance',
  'ReplaceUnhealthy',
  'HealthCheck',
  'AlarmNotification',
  'ScheduledActions',
];

/** Returns the deadline of one step in an agent, which includes the transfer of a full database. */
export function adoptionTimeoutMs(memberHealthyMs: number, quotaMiB: number): number {
  return Math.ceil(stepTimeoutMs(memberHealthyMs + oldRoundMs, 2 * quotaMiB * mebibyte));
}

export function buildAdoptionPlan(
  facts: AdoptionFacts,
  request: Pick<AdoptionRequest, 'emptyGroup'> = {},
): AdoptionPlan {
  const survey = findFirstSurvey(facts);
  if (survey === undefined) throw new Error('no instance has reached the old cluster');
  const old = describeOldCluster(facts, survey);
  const empties = emptiesGroup({ old }, request, facts);
  const steps = [...describeSteps(facts, old), ...describeGroupSteps(old, empties)];
  const sizes = survey.members.map(({ state }) => state?.databaseBytes ?? 0);
  const space = { databaseBytes: Math.max(0, ...sizes), quotaBytes: facts.quotaMiB * mebibyte };
  const { comparison, warnings: losses, toCheck } = compareWithOldCluster(facts, survey.members);
  const warnings = [...losses, ...listWarnings(facts, old, isOfAppliance(facts, survey))];
  return { cluster: facts.cluster, steps, comparison, warnings, toCheck, old, space, ...offerToEmpty(old, empties) };
}

function describeOldCluster(facts: AdoptionFacts, survey: OldClusterSurvey): OldCluster {
  const [group] = facts.oldGroups;
  return {
    clusterId: survey.endpoints[0]?.clusterId ?? '',
    etcdVersion: listVersions(survey.members)[0] ?? '',
    transport: areSecure(facts.adopt.endpoints) ? 'tls' : 'plain',
    members: survey.members.map((member) => {
      const instanceId = group && findInstanceId(member, group);
      return { name: member.name, address: member.address, ...(instanceId && { instanceId }) };
    }),
    needsLockKey: mayBeOfAppliance(facts, survey),
    needsUser: survey.users === 'withoutAgent',
    ...(group && {
      group: {
        name: group.name,
        suspends: processesToSuspend.filter((one) => !group.suspendedProcesses.includes(one)),
      },
    }),
    records: survey.oldNames.records,
  };
}

function describeSteps({ members, legacyNames }: AdoptionFacts, old: OldCluster): readonly string[] {
  const { group, etcdVersion, needsUser, needsLockKey } = old;
  const movesLeader = compareVersions(etcdVersion, moveLeaderFrom) >= 0;
  return [
    group && `Suspend ${group.suspends.join(', ') || 'no further process'} of ${group.name}.`,
    needsUser && 'Create an etcd user for the agents.',
    needsLockKey && `Write ${oldLockKeys.join(' and ')}, so that an old leader removes no new member.`,
    `Add ${members} members with etcd ${etcdVersion}, one by one. All ${old.members.length} old members stay.`,
    'Back up a new member to the archive.',
    movesLeader && 'Transfer the leadership to a new member.',
    legacyNames && `Point the DNS records below ${legacyNames.domain} to the new members, and wait for their TTL.`,
    'Show the old members that still serve clients.',
    'Wait for the confirmation. From then on there is no way back.',
    `Remove the old members, one by one${movesLeader ? '' : ', the leader last'}.`,
    old.transport === 'tls' && 'Restart the new members, one by one, so that they accept only each other as peers.',
  ].filter((step) => typeof step === 'string');
}

function listWarnings({ legacyNames }: AdoptionFacts, { etcdVersion, group }: OldCluster, isStups: boolean): string[] {
  return [
    isStups &&
      'An old etcd that crashes during the adoption may stay down: the STUPS appliance waits as long as the cluster has members of another stack.',
    compareVersions(etcdVersion, moveLeaderFrom) < 0 &&
      `etcd ${etcdVersion} cannot transfer the leadership. The removal of the old leader causes an election, and writes fail for 1 to 3 s. Until then, the archive has only the backup.`,
    group === undefined && 'The setting adopt names no stack or group: make sure that nothing replaces old members.',
    isStups &&
      legacyNames === undefined &&
      'The setting legacyNames is missing: no DNS name of the old cluster will answer with the new members. It cannot be added during the adoption.',
  ].filter((warning) => typeof warning === 'string');
}
