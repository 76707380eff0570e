/**
 * Decides how the leader's agent handles etcd's alarms, one step at a time. NOSPACE stops the writes of the whole
 * cluster until it is disarmed, also after its cause is gone (etcd documentation: Maintenance, "Space quota"). Pure.
 */

import type { DatabaseSize } from '../reports/metrics.ts';
import type { Problem } from '../reports/problems.ts';
import { assessMembers, canPause, type ViewedMember } from '../rules/memberSafety.ts';
import { hasSpace, type MemberDatabase, whyNoSpaceToDefragment, wouldHaveSpace } from './fragmentation.ts';
import { describeOversize, isFilledByData, judgeOversize, type Oversize, withoutHeldPages } from './oversize.ts';

export interface RaisedAlarm {
  /** `0`: no particular member, for example CORRUPT if etcd cannot tell whose data is wrong. */
  readonly memberId: string;
  /** `NOSPACE` or `CORRUPT` */
  readonly alarm: string;
}

export interface SpaceFacts {
  readonly alarms: readonly RaisedAlarm[];
  /** Ids of all members, read after the alarms, so that a new member does not look like a removed one. */
  readonly listed: readonly string[];
  /** All members. */
  readonly members: readonly MemberDatabase[];
  /** Milliseconds for which a member has not returned the size of its database; 0: all return it. */
  readonly silentForMs: number;
  /** Whether etcd compacts its history by itself. */
  readonly compacts: boolean;
  /** The newest revision that is older than `minimumHistoryMinutes`; null: unknown. */
  readonly floor: number | null;
  /** The last compaction by this agent. */
  readonly compacted: { readonly revision: number; readonly sinceMs: number } | null;
  /** Milliseconds since this agent disarmed NOSPACE; infinite: never. */
  readonly sinceDisarmedMs: number;
  /** Why no member may be interrupted now; null: one may be. */
  readonly paused: string | null;
}

/** `says` is the message for the operator: what is being done, or what to do next. */
export type SpaceStep = { readonly says: string } & (
  | { readonly action: 'wait' }
  | { readonly action: 'disarm'; readonly alarms: readonly RaisedAlarm[] }
  | { readonly action: 'compact'; readonly revision: number }
  | { readonly action: 'defragment'; readonly memberId: string; readonly dataBytes: number | null }
);

/** Prevents a cluster that fills up again at once from alternating between both states. */
const betweenDisarmsMs = 300_000;
/** A busy member may have the full database. A member that is down must not block the writes for longer. */
const silentAllowedMs = 60_000;
/** The same data would give the same file. */
const retryDefragmentationMs = 300_000;
/** Share of the quota by which the data must shrink to be worth a defragmentation before that time. */
const shrunkBy = 0.02;
/** Assumption for releases before 3.4, which do not report what a defragmentation would free. */
const defragmentBlindlyAgainMs = 3_600_000;
/** Each member frees compacted history in batches. */
const freeingMs = 30_000;

/**
 * @returns null if no alarm must be handled. CORRUPT is never disarmed, and then no other alarm is either. Its
 * member may be gone, but restored data and successors can have the same keys.
 */
export function decideSpaceStep(facts: SpaceFacts): SpaceStep | null {
  const { alarms, listed, members, silentForMs, sinceDisarmedMs } = facts;
  const isStanding = ({ memberId }: RaisedAlarm) => memberId === '0' || listed.includes(memberId);
  const standing = alarms.filter(isStanding);
  // In 3.5, disarming the last alarm of one kind also lifts the restrictions of the other kind (etcdserver:
  // applierV3backend.Alarm).
  if (alarms.some(({ alarm }) => alarm === 'CORRUPT')) return null;
  const orphaned = alarms.filter((alarm) => !isStanding(alarm));
  if (orphaned.length > 0)
    return { action: 'disarm', alarms: orphaned, says: 'disarming the alarm of a member that was removed' };
  if (standing.length === 0) return null;
  const known = members.flatMap(({ memberId, healthy, database }) =>
    healthy && database ? { memberId, database } : [],
  );
  const strangers = members.filter(
    ({ foreign, memberId }) => foreign && standing.some((alarm) => alarm.memberId === memberId),
  );
  const isKnown = known.length === members.length || silentForMs >= silentAllowedMs;
  const isQuorum = assessMembers(view(members)).couldBeQuorum(({ id }) => known.some((one) => one.memberId === id));
  if (!isKnown || !isQuorum || !known.every(({ database }) => hasSpace(database))) return decideHowToFreeSpace(facts);
  if (sinceDisarmedMs >= betweenDisarmsMs)
    return { action: 'disarm', alarms: standing, says: 'every database has room again: disarming the alarm' };
  if (strangers.length > 0) return waitForForeignMembers(strangers);
  return wait(
    `the database filled up again within ${betweenDisarmsMs / 60_000} minutes: find the client that fills it`,
  );
}

const view = (members: readonly MemberDatabase[]): readonly ViewedMember[] =>
  members.map((member) => ({ isLearner: false, ...member, id: member.memberId }));

/** A foreign member can have a lower quota than this cluster. It raises the alarm again after each disarming. */
function waitForForeignMembers(members: readonly MemberDatabase[]): SpaceStep {
  const names = members.map(({ name, memberId }) => name || memberId).join(', ');
  return wait(
    `the alarm is from ${names}, which this cluster did not start: raise its --quota-backend-bytes, defragment it, or remove it`,
  );
}

/** A member whose database has no space. Its `inUseBytes` are those of the data, if other members contradict them. */
interface FullMember extends MemberDatabase {
  readonly database: DatabaseSize;
  readonly oversize: Oversize | null;
  /** Whether another member has reported its size. */
  readonly isCompared: boolean;
}

function listFullMembers(members: readonly MemberDatabase[]): readonly FullMember[] {
  return members.flatMap(({ database, ...member }) => {
    if (database === null || hasSpace(database)) return [];
    const others = members.flatMap((one) => (one.healthy && one.memberId !== member.memberId && one.database) || []);
    const oversize = judgeOversize(database, others);
    return { ...member, database: withoutHeldPages(database, oversize), oversize, isCompared: others.length > 0 };
  });
}

const waitForSizes = wait('waiting for the members to report the size of their databases');

/** Before 3.4, only the files of the others show that. */
const wouldShrink = ({ database, oversize }: FullMember): boolean =>
  database.inUseBytes === null ? oversize !== null : wouldHaveSpace(database);

/** Whether keys or history were removed since the member's last defragmentation. */
function hasDataShrunk({ database, defragmentedDataBytes }: FullMember): boolean {
  if (database.inUseBytes === null || defragmentedDataBytes === undefined) return false;
  return defragmentedDataBytes - database.inUseBytes >= shrunkBy * database.quotaBytes;
}

/** Defragments free space before it compacts any history, and compacts only if the data is the cause. */
function decideHowToFreeSpace(facts: SpaceFacts): SpaceStep {
  const { members, compacts, floor, compacted } = facts;
  const allFull = listFullMembers(members);
  const full = allFull.filter(({ foreign }) => !foreign);
  if (full.length === 0 && allFull.length > 0) return waitForForeignMembers(allFull);
  const [first] = full;
  if (first === undefined) return waitForSizes;
  const findMemberToDefragment = (againMs: number, suits: (member: FullMember) => boolean) =>
    full
      .filter((member) => member.healthy && !member.sendsSnapshot)
      .filter((member) => suits(member) && (member.sinceDefragmentedMs >= againMs || hasDataShrunk(member)))
      .sort((a, b) => Number(a.isLeader) - Number(b.isLeader))
      .sort((a, b) => Number(whyNoSpaceForCopy(a) !== null) - Number(whyNoSpaceForCopy(b) !== null))[0];
  const done = compacted === null ? '' : `compacted to revision ${compacted.revision}, `;
  const fragmented = findMemberToDefragment(retryDefragmentationMs, wouldShrink);
  if (fragmented !== undefined) return planDefragmentation(fragmented, facts, done);
  const waitForFirst = wait(`${done}${describeCause(first)}defragmentation waits: ${whyNotDefragmented(first)}`);
  if (full.every(wouldShrink)) return waitForFirst;
  if (members.length > 1 && !full.some(({ isCompared }) => isCompared)) return waitForSizes;
  if (compacts && floor !== null && floor > (compacted?.revision ?? 0))
    return { action: 'compact', revision: floor, says: `compacting to revision ${floor}` };
  // Without writes, etcd still counts the pages of a snapshot that has ended, and only another member would show that.
  const isInDoubt = ({ database, isCompared }: FullMember) => database.inUseBytes === null || !isCompared;
  const doubtful = findMemberToDefragment(defragmentBlindlyAgainMs, isInDoubt);
  if (doubtful !== undefined) return planDefragmentation(doubtful, facts, done);
  if (compacted !== null && compacted.sinceMs < freeingMs) return wait(`${done}waiting for the members to free it`);
  return isDataTheCause(full, members) ? wait(`${done}${adviseOperator(compacts)}`) : waitForFirst;
}

/** A member that sends a snapshot is no evidence, and neither is one that another contradicts. */
function isDataTheCause(full: readonly FullMember[], members: readonly MemberDatabase[]): boolean {
  if (full.some((one) => !one.sendsSnapshot && one.oversize === null)) return true;
  return isFilledByData(members.flatMap((one) => (one.healthy && !one.sendsSnapshot && one.database) || []));
}

function planDefragmentation(next: FullMember, { members, paused }: SpaceFacts, done: string): SpaceStep {
  // A defragmentation blocks its member.
  const silent = canPause(next.memberId, view(members)) ? undefined : members.find(({ healthy }) => !healthy);
  const reason =
    paused ??
    whyNoSpaceForCopy(next) ??
    (silent === undefined ? null : `${silent.name || silent.memberId} does not answer`);
  if (reason !== null) return wait(`${done}${describeCause(next)}defragmentation waits: ${reason}`);
  return {
    action: 'defragment',
    memberId: next.memberId,
    dataBytes: next.database.inUseBytes,
    says: `${done}${describeCause(next)}defragmenting ${next.name}`,
  };
}

const describeCause = ({ name, oversize }: FullMember): string =>
  oversize?.isHeld ? `${describeOversize(name, oversize)}; ` : '';

function whyNotDefragmented(member: FullMember): string {
  if (!member.healthy) return `${member.name} is not healthy`;
  if (member.sendsSnapshot)
    return `${member.name} is sending a snapshot. End that client, or its agent restarts the member if the snapshot keeps it full`;
  return `${member.name} was defragmented a short time ago`;
}

const whyNoSpaceForCopy = ({ name, database, freeBytes }: MemberDatabase) =>
  whyNoSpaceToDefragment(name, database, freeBytes);

function adviseOperator(compacts: boolean): string {
  if (!compacts)
    return 'the agents compact no history, as compactionHours is 0: compact it yourself, delete keys, or raise quotaMiB';
  return 'there is no history older than minimumHistoryMinutes to free: delete keys and compact, or raise quotaMiB';
}

function wait(says: string): SpaceStep {
  return { action: 'wait', says };
}

/** Returns the problem of a cluster that rejects writes: the cause, the databases, and the next step. */
export function describeNoSpace({ alarms, members }: SpaceFacts, { says }: SpaceStep): Problem {
  const raised = new Set(alarms.map(({ memberId }) => memberId));
  const sizes = members.flatMap(({ memberId, name, database }) =>
    database !== null && (raised.has(memberId) || !hasSpace(database))
      ? [`${name} ${database.bytes} of ${database.quotaBytes}`]
      : [],
  );
  const databases = sizes.length === 0 ? '' : ` (bytes of the database and its quota: ${sizes.join(', ')})`;
  return { text: `writes are refused: NOSPACE${databases}; ${says}`, heading: 'no-space' };
}
