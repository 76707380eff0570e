/** The checks of the old members. Each returns a text for each problem. Pure. */

import { hasSpace } from '#model/data/fragmentation.ts';
import { mebibyte } from '#model/data/volumeSpace.ts';
import { areSecure, stripPort } from '#model/dns/addresses.ts';
import type { Wording } from '#model/reports/findings.ts';
import { toAmend } from '#model/reports/wayOut.ts';
import { knowsUsersByCertificate } from '#model/rules/lockedOut.ts';
import { getMinorFacts } from '#model/versions/minors.ts';
import { compareVersions, parseMinor } from '#model/versions/versions.ts';
import type { OldClusterSurvey, SurveyedMember } from '../../../agent/protocol.ts';
import type { GroupState } from '../../aws/group.ts';

type Members = readonly SurveyedMember[];

export interface OldGroup extends GroupState {
  /** Private IPv4 addresses by instance id. */
  readonly addresses: ReadonlyMap<string, string>;
}

/** Earlier releases accept additions that stop the cluster for good: they have no `--strict-reconfig-check`. */
const oldest = '2.3.0';
/** The leader's clock decides when keys of the v2 API expire. */
const clockToleranceMs = 3_000;
/** The STUPS appliance keeps its data on a tmpfs of this size. */
const tmpfsMiB = 1_024;
/** etcd keeps five log files of 64 MB, and allocates the next one (`--max-wals`). */
const logMiB = 384;

export function nameOldMember({ name, id, address }: SurveyedMember): string {
  return `${name || id} (${address})`;
}

/** Returns the releases of the members that answer, the lowest first. */
export function listVersions(members: Members): readonly string[] {
  return [...new Set(members.flatMap(({ state }) => state?.version ?? []))].sort(compareVersions);
}

export function findInstanceId({ ipv4 }: SurveyedMember, { addresses }: OldGroup): string | undefined {
  return [...addresses].find(([, address]) => address === ipv4)?.[0];
}

/** These can pass by themselves. */
export function healthProblems(members: Members): readonly string[] {
  const listed = members.map(({ id }) => id).sort();
  const problems = members.flatMap((member) => {
    const { state, name, isLearner } = member;
    const who = `the old member ${nameOldMember(member)}`;
    if (name === '' || isLearner) return `${who} has not finished joining: wait for it, or remove it`;
    if (state === null) return [];
    const offSeconds = Math.round(Math.abs(state.clockAheadMs) / 1_000);
    return [
      state.readProblem !== '' && `${who} is not healthy: ${state.readProblem}`,
      state.listed.join() !== listed.join() && `${who} lists other members than the first endpoint`,
      ...state.alarms.map((alarm) => `the old cluster has the alarm ${alarm}: fix its cause, and disarm it`),
      Math.abs(state.clockAheadMs) > clockToleranceMs && `the clock of ${who} is ${offSeconds} s off: synchronize it`,
    ].filter((problem) => typeof problem === 'string');
  });
  return [...new Set(problems)];
}

/** @param isSecure whether the endpoints use TLS */
export function layoutProblems(members: Members, isSecure: boolean): readonly string[] {
  const hosts = Map.groupBy(members, ({ address }) => stripPort(address));
  const [version] = listVersions(members);
  const isAlone = members.length === 1 && version !== undefined && !getMinorFacts(version).learners;
  return [
    ...members
      .filter(({ peerUrls }) => areSecure(peerUrls) !== isSecure)
      .map(
        (one) =>
          `${nameOldMember(one)} has the peer URL ${one.peerUrls}: clients and peers must both use TLS, or neither`,
      ),
    ...[...hosts].flatMap(([host, { length }]) =>
      length === 1 ? [] : `${length} old members share the host ${host}: each needs an address of its own`,
    ),
    ...(isAlone
      ? [
          `the old cluster has one member, and etcd ${version} would stop until a second one runs: upgrade it to 3.4 first`,
        ]
      : []),
  ];
}

export function versionProblems(members: Members): readonly string[] {
  const versions = listVersions(members);
  const [lowest] = versions;
  if (lowest === undefined) return [];
  if (compareVersions(lowest, oldest) < 0) return [`the old cluster runs etcd ${lowest}: upgrade it to 2.3 first`];
  const minors = new Set([...versions, ...members.flatMap(({ state }) => state?.clusterVersion ?? [])].map(parseMinor));
  if (minors.size === 1) return [];
  return [`the old cluster is being upgraded, and has the versions ${[...minors].join(' and ')}: complete that first`];
}

export function userProblems({ users, members }: OldClusterSurvey, isSecure: boolean): readonly string[] {
  const canHaveUser = users !== 'v2' && listVersions(members).every(knowsUsersByCertificate);
  if (users === 'none' || (canHaveUser && isSecure)) return [];
  return [
    'the old cluster has auth on, but the agents only authenticate with a certificate, to the v3 API of etcd 3.2 and later: disable auth for the adoption (etcdctl auth disable)',
  ];
}

/** No API returns the size of a data directory. The database and the v2 store are in the memory of the process, too. */
export function memoryProblems(members: Members, ignore: readonly string[] = []): readonly Wording[] {
  const ways = [toAmend('continue if the old members have enough space', { ignore: [...ignore, 'memory'] })];
  return members.flatMap((member) => {
    const dataMiB = Math.round(Math.max(member.state?.databaseBytes ?? 0, member.state?.residentBytes ?? 0) / mebibyte);
    if (logMiB + dataMiB <= tmpfsMiB) return [];
    const text = `${nameOldMember(member)} holds up to ${dataMiB} MiB, and its WAL needs up to ${logMiB} MiB, which may fill a tmpfs of ${tmpfsMiB} MiB: compact and defragment it`;
    return { text, ways };
  });
}

/** A single member whose database reaches its quota stops all writes. */
export function quotaProblems(members: Members, quotaMiB: number): readonly string[] {
  const bytes = Math.max(0, ...members.map(({ state }) => state?.databaseBytes ?? 0));
  if (hasSpace({ bytes, quotaBytes: quotaMiB * mebibyte })) return [];
  return [
    `the old database has ${Math.round(bytes / mebibyte)} MiB, and quotaMiB is ${quotaMiB}: raise that and deploy, or compact and defragment the old members`,
  ];
}

export function groupProblems(members: Members, group: OldGroup): readonly string[] {
  const instances = members.map((member) => findInstanceId(member, group));
  return [
    ...members
      .filter((_, index) => instances[index] === undefined)
      .map((one) => `the old member ${nameOldMember(one)} has no instance in ${group.name}`),
    ...[...group.addresses.keys()]
      .filter((instanceId) => !instances.includes(instanceId))
      .map((instanceId) => `the instance ${instanceId} of ${group.name} is not a member: wait until it has joined`),
  ];
}
