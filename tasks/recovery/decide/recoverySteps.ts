/** Describes what a recovery does, and what it restores. Pure. */
import { getLastArchivedIndex } from './archivedState.ts';
import { describeRestorePoint, listObstacles, listOldMembers, type RecoveryFacts } from './recoveryPlan.ts';
import { describeMayServe } from './serving.ts';
import { findSnapshotUrl } from './snapshotRules.ts';

/** agent/duties/archive/archiver.ts archives each write in this time. */
const archivedWithinSeconds = 5;

/** One sentence for each step. */
export function describeRecoverySteps(facts: RecoveryFacts): readonly string[] {
  const { archived, copies, isChosen, flaw, laterWrites, newestAt, request, writesPerSecond } = facts;
  const capacity = facts.isUnwanted ? ['Wait until you restore the capacity of the Auto Scaling group.'] : [];
  if (isChosen) return [...capacity, 'Wait for the new cluster, whose data an earlier execution has chosen.'];
  const old = listOldMembers(facts);
  const [hasMembers, members] = [old.length > 0, old.join(', ')];
  const from = archived && new Date(archived.atMs).toISOString();
  const period = facts.from === null && from !== null ? ` from ${from} to ${newestAt}` : '';
  const stop = [
    `Stop etcd on ${members} and store its data in the bucket.`,
    ...(laterWrites === null
      ? []
      : [`Leave out about ${laterWrites.toLocaleString('en')} newer writes${period}. They stay in the bucket.`]),
    `Terminate ${members}.${facts.isUnwanted ? '' : ' The Auto Scaling group launches new instances.'}`,
  ];
  const isNewest = request.to === null && facts.from === null;
  const isArchived = isNewest && !hasMembers && copies.length === 0 && from !== null;
  const lost = `A part of the archive is missing or damaged: the writes from ${from} to ${flaw?.until} cannot be restored.`;
  const writes = writesPerSecond === null ? '' : `, about ${Math.round(writesPerSecond * archivedWithinSeconds)}`;
  const amount = `usually those of less than ${archivedWithinSeconds} seconds${writes}`;
  const { differing } = facts;
  const worse = `The data of ${differing.join(', ')} differs from that of the other members, and is only used if there is no other.`;
  return [
    ...listObstacles(facts).map((text) => `Not possible yet: ${text}`),
    ...(facts.serving.verdict === 'unknown' ? [`Warning: ${describeMayServe(facts.serving)}.`] : []),
    ...(hasMembers ? stop : []),
    ...capacity,
    `Start a new cluster with the data of ${describeSource(facts)}. The other instances join it.`,
    ...(hasMembers && differing.length > 0 ? [worse] : []),
    ...(flaw === null ? [] : [lost]),
    ...(isArchived ? [`Writes after ${from} are lost: ${amount}.`] : []),
    ...(isNewest && hasMembers && newestAt !== null
      ? [`Writes after ${newestAt} are missing if only the lost members had them: ${amount}.`]
      : []),
  ];
}

/** Describes the source, and how far each one reaches if that is known. */
function describeSource(facts: RecoveryFacts): string {
  const { request, archived, from, logEnds } = facts;
  const file = findSnapshotUrl(from);
  if (file !== null) return `${file}, which replaces all keys and users`;
  if (from !== null) return `${from.map(({ member }) => member).join(' or ')}, whose log reaches furthest`;
  const { to } = request;
  if (to !== null && typeof to === 'object') return `the archive until ${describeRestorePoint(to)}`;
  const archive =
    archived &&
    `the archive until ${new Date(archived.atMs).toISOString()} (entry ${getLastArchivedIndex(archived)} of the log)`;
  const members = listOldMembers(facts);
  if (archive !== null && (members.length === 0 || to !== null)) return archive;
  const ends = members.flatMap((member) => (logEnds.has(member) ? `${member} to entry ${logEnds.get(member)}` : []));
  const known = ends.length === 0 ? '' : ` (${ends.join(', ')})`;
  return `the member whose log reaches furthest${known}${archive === null ? '' : `, or ${archive}, if that reaches further`}`;
}
