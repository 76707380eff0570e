/** Reads what the table knows about the members that AWS and the agents do not show. */

import type { LogEndRecord } from '#model/record/recoveryRecord.ts';
import { quorum } from '#model/rules/membership.ts';
import { regionOfZone } from '#model/rules/regions.ts';
import { readGivenUpRegions, readItem } from '../aws/record.ts';
import { listCurrentMembers, type RecordedMembers, type SeenInstance } from './decide/clusterPicture.ts';
import type { MemberReport } from './decide/memberReports.ts';
import { type MemberList, maySilentBeQuorum } from './decide/silentVoters.ts';

/** Each agent records its zone before its member is listed. */
async function readZones(names: readonly string[]): Promise<Readonly<Record<string, string>>> {
  const claims = await Promise.all(names.map((name) => readItem(`started#${name}`)));
  return Object.fromEntries(names.flatMap((name, at) => (claims[at]?.zone ? [[name, claims[at].zone]] : [])));
}

/** Returns those of the members that are in these regions. */
export async function selectMembersIn(
  regions: readonly string[],
  names: readonly string[],
): Promise<readonly string[]> {
  if (regions.length === 0) return [];
  const zones = await readZones(names);
  return names.filter((name) => regions.includes(regionOfZone(zones[name] ?? '') ?? ''));
}

/** An agent records the end of its log repeatedly while it has no quorum. An older record belongs to an earlier loss. */
const logEndValidMs = 60_000;

export async function readRecentLogEnd(instanceId: string): Promise<LogEndRecord | null> {
  const end = await readItem(`log#${instanceId}`);
  return end !== null && Date.now() - Date.parse(end.readAt) < logEndValidMs ? end : null;
}

/** Returns undefined if the instances show all members, so that a healthy cluster costs no request. */
export async function readRecordedMembers(instances: readonly SeenInstance[]): Promise<RecordedMembers | undefined> {
  const noting = listCurrentMembers(instances) ? [] : instances.filter(({ agent }) => !agent?.member?.members.length);
  const lists = await Promise.all(
    noting.map(async ({ instanceId }) => (await readRecentLogEnd(instanceId))?.voters ?? []),
  );
  const listed = instances.flatMap(({ agent }) => agent?.member?.members.map(({ name }) => name) ?? []);
  const unplaced = [...new Set([...listed, ...lists.flat()])].filter(
    (name) => name !== '' && !instances.some(({ instanceId, zone }) => instanceId === name && zone !== ''),
  );
  if (noting.length === 0 && unplaced.length === 0) return undefined;
  const [zones, givenUpRegions] = await Promise.all([readZones(unplaced), readGivenUpRegions()]);
  return { lists: lists.filter(({ length }) => length > 0), zones, givenUpRegions };
}

/**
 * Returns whether the voters in these regions could be a quorum, by any member list that may be current. Without any
 * list, the settings decide.
 * @param reports of the instances in the other regions
 * @param recorded the lists of the audit trail, which only a recovery may read. A survivor can have missed the last change
 */
export async function mayRegionsBeQuorum(
  regions: readonly string[],
  reports: readonly MemberReport[],
  recorded: readonly (readonly string[])[] = [],
): Promise<boolean> {
  const lists = await readMemberLists(reports, recorded);
  const names = [...new Set(lists.flat().map(({ name }) => name))];
  if (lists.length > 0) return maySilentBeQuorum(lists, await selectMembersIn(regions, names));
  const settings = await readItem('settings');
  if (settings === null) return true;
  const silent = settings.regions.filter(({ region }) => regions.includes(region));
  return silent.reduce((sum, { members }) => sum + members, 0) >= quorum(settings.members);
}

const toMemberList = (names: readonly string[] = []): MemberList => names.map((name) => ({ name }));

/** Returns the recorded lists, and those that the instances know. None is empty. */
export async function readMemberLists(
  reports: readonly MemberReport[],
  recorded: readonly (readonly string[])[] = [],
): Promise<readonly MemberList[]> {
  const lists = [...recorded.map((names) => toMemberList(names)), ...(await Promise.all(reports.map(readMemberList)))];
  return lists.filter(({ length }) => length > 0);
}

/** An etcd that has restarted without a quorum answers nothing, but its agent remembers the voters. */
async function readMemberList({ instanceId, description }: MemberReport): Promise<MemberList> {
  const listed = description?.member?.members ?? [];
  return listed.length > 0 ? listed : toMemberList((await readItem(`log#${instanceId}`))?.voters);
}
