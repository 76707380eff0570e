/** Finds everything that prevents an adoption. Pure. */

import { areSecure, clientPort, peerPort } from '#model/dns/addresses.ts';
import type { Flags } from '#model/process/flags.ts';
import { type AdoptSetting, isInstanceId, type LegacyNames } from '#model/record/adoption.ts';
import type { Wording } from '#model/reports/findings.ts';
import { oldLockKeys, parseLockedAtMs } from '#model/rules/adoptionSteps.ts';
import type { MeasuredValues, OldClusterSurvey } from '../../../agent/protocol.ts';
import type { MemberSecurityGroups } from '../../aws/securityGroups.ts';
import type { Problems } from '../../cluster/decide/clusterProblems.ts';
import { admits } from '../../regions/decide/securityRules.ts';
import type { AdoptionRequest } from '../tasks.ts';
import { describeFailedConnections } from './connections.ts';
import * as old from './oldMembers.ts';

export interface OldValues extends Omit<MeasuredValues, 'next'> {
  /** Why not all keys were read; empty if they were. */
  readonly problem: string;
}

export interface AdoptionFacts extends Pick<AdoptionRequest, 'ignore'> {
  readonly cluster: string;
  readonly region: string;
  /** Desired number of new members. */
  readonly members: number;
  readonly quotaMiB: number;
  readonly compactionHours: number;
  readonly flags: Flags;
  readonly adopt: AdoptSetting;
  readonly legacyNames: LegacyNames | undefined;
  readonly admitsClients: boolean;
  /** One for each new instance. `problem`: why its agent did not answer. */
  readonly surveys: readonly {
    readonly instanceId: string;
    readonly result: OldClusterSurvey | null;
    readonly problem: string;
  }[];
  /** Security groups of the new instances. */
  readonly security: readonly MemberSecurityGroups[];
  /** Groups that match the setting. */
  readonly oldGroups: readonly old.OldGroup[];
  /** Absent until the other checks have passed, and for a release without the v3 API. */
  readonly values?: OldValues;
}

/** Returns the survey of an instance that has reached the old cluster. */
export function findFirstSurvey({ surveys }: AdoptionFacts): OldClusterSurvey | undefined {
  return surveys.flatMap(({ result }) => result ?? []).find(({ members }) => members.length > 0);
}

/** The STUPS appliance cannot be ruled out for sure, but it always serves the v2 API without TLS. */
export function mayBeOfAppliance({ adopt }: AdoptionFacts, { servesV2 }: OldClusterSurvey): boolean {
  return servesV2 && !areSecure(adopt.endpoints);
}

/** The STUPS appliance also names each member after its instance. Only it has the names of `legacyNames`. */
export function isOfAppliance(facts: AdoptionFacts, survey: OldClusterSurvey): boolean {
  const hasItsNames = facts.legacyNames !== undefined || survey.members.some(({ name }) => isInstanceId(name));
  return hasItsNames && mayBeOfAppliance(facts, survey);
}

export function adoptionProblems(facts: AdoptionFacts): Problems {
  const survey = findFirstSurvey(facts);
  const lasting = [...settingProblems(facts), ...(survey === undefined ? [] : clusterProblems(facts, survey))];
  return { lasting, passing: [...instanceProblems(facts), ...old.healthProblems(survey?.members ?? [])] };
}

function settingProblems({ adopt, oldGroups, region, admitsClients, surveys }: AdoptionFacts): readonly string[] {
  const { stack, group } = adopt;
  const answers = surveys.flatMap(({ result }) => result ?? []);
  const endpoints = answers.flatMap((one) => one.endpoints).filter(({ clusterId }) => clusterId !== '');
  const clusters = [...new Map(endpoints.map(({ clusterId, url }) => [clusterId, `${url} to ${clusterId}`])).values()];
  const own = adopt.endpoints.filter((url) => answers.some(({ address }) => new URL(url).hostname === address));
  const names = oldGroups.map(({ name }) => name).join(', ');
  return [
    own.length > 0 &&
      `adopt.endpoints has ${own.join(', ')} of this stack's own instances; allowed: members of the old cluster`,
    clusters.length > 1 && `adopt.endpoints belong to different clusters: ${clusters.join(', ')}`,
    stack &&
      oldGroups.length === 0 &&
      `adopt.stack is ${stack}, but ${region} has no stack of that name with an Auto Scaling group`,
    group && oldGroups.length === 0 && `adopt.group is ${group}, but ${region} has no such Auto Scaling group`,
    oldGroups.length > 1 &&
      `the stack ${stack} has several Auto Scaling groups (${names}): name one in adopt.group instead`,
    !admitsClients && 'no client may connect to the new members: set clientCidrs or clientSecurityGroups',
  ].filter((problem) => typeof problem === 'string');
}

/** Returns what the instances have measured. Instances with the same result share a sentence. */
function instanceProblems({ surveys, members }: AdoptionFacts): readonly string[] {
  const found = surveys.flatMap(({ instanceId, result, problem }) =>
    (result === null ? [`the agent cannot query the old cluster: ${problem}`] : listSurveyProblems(result)).map(
      (text) => ({
        instanceId,
        text,
      }),
    ),
  );
  const shared = [...Map.groupBy(found, ({ text }) => text)].map(
    ([text, all]) => `on ${all.map(({ instanceId }) => instanceId).join(', ')}, ${text}`,
  );
  return [...(surveys.length < members ? [`only ${surveys.length} of ${members} new instances exist`] : []), ...shared];
}

function listSurveyProblems(survey: OldClusterSurvey): readonly string[] {
  return [...describeFailedConnections(survey), ...(survey.releaseProblem === '' ? [] : [survey.releaseProblem])];
}

function clusterProblems(facts: AdoptionFacts, survey: OldClusterSurvey): readonly Wording[] {
  const { adopt, oldGroups, cluster, ignore } = facts;
  const { members, lockValue } = survey;
  const isUpgrading = lockValue !== null && parseLockedAtMs(lockValue, cluster) === null;
  return [
    ...old.layoutProblems(members, areSecure(adopt.endpoints)),
    ...old.versionProblems(members),
    ...(isUpgrading ? [`${lockValue} holds the key ${oldLockKeys[0]}: wait for the end of that upgrade`] : []),
    ...old.userProblems(survey, areSecure(adopt.endpoints)),
    ...(isOfAppliance(facts, survey) && !ignore.includes('memory') ? old.memoryProblems(members, ignore) : []),
    ...old.quotaProblems(members, facts.quotaMiB),
    ...(oldGroups.length === 1 ? oldGroups.flatMap((group) => old.groupProblems(members, group)) : []),
    ...inboundProblems(facts, survey),
    ...nameProblems(facts, survey),
  ];
}

/** Nothing can make an old member connect to a new instance before that is a member, so the rules are read. */
function inboundProblems({ security }: AdoptionFacts, { members }: OldClusterSurvey): readonly string[] {
  return security.flatMap(({ groups }) => {
    const rules = groups.flatMap(({ inbound }) => inbound);
    const isOpen = (address: string) => [clientPort, peerPort].every((port) => admits(rules, `${address}/32`, port));
    const shut = members.map(({ ipv4 }) => ipv4).filter((address) => address !== '' && !isOpen(address));
    if (shut.length === 0) return [];
    return `${groups.map(({ id }) => id).join(', ')} does not allow the old members at ${shut.join(', ')} on tcp ${clientPort} and ${peerPort}: add them to adopt.endpoints or adopt.cidrs, and deploy`;
  });
}

function nameProblems({ legacyNames }: AdoptionFacts, { oldNames: { records, problem } }: OldClusterSurvey): string[] {
  if (legacyNames === undefined) return [];
  const { domain, hostedZoneId } = legacyNames;
  if (problem !== '') return [`legacyNames.hostedZoneId is ${hostedZoneId}, which the agents cannot read: ${problem}`];
  if (records.length === 0)
    return [`legacyNames.domain is ${domain}, but ${hostedZoneId} has no record such as etcd-server.${domain}`];
  return records
    .filter(({ routing, ttlSeconds }) => routing !== 'simple' || ttlSeconds === null || ttlSeconds > longestTtlSeconds)
    .map(({ name }) => `${name} must be a simple record with a TTL of at most ${longestTtlSeconds} s`);
}

/** AdoptCluster waits for the TTL of the old names. */
export const longestTtlSeconds = 3_600;
