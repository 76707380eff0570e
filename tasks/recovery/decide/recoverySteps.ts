/** Describes what a recovery does, and what it restores. Pure. */

import { joinFindings } from '#model/reports/findings.ts';
import { ownProgram, toRun, type WayOut } from '#model/reports/wayOut.ts';
import { getLastArchivedIndex } from './archivedState.ts';
import { describeLoss, describeUnconfirmedLoss, describeUnknownTime, isUnconfirmed } from './loss.ts';
import { describeRestorePoint, listObstacles, listOldMembers, type RecoveryFacts } from './recoveryPlan.ts';
import { describeMayServe } from './serving.ts';
import { findSnapshotUrl } from './snapshotRules.ts';
import { ofKind, type Step } from './steps.ts';
import { rpoSeconds } from './unrecordedQuorum.ts';

/** Returns the steps of the plan, one sentence for each. */
export function describeRecoverySteps(facts: RecoveryFacts): readonly Step[] {
  const { archived, isChosen, loss, laterWrites, newestAt } = facts;
  const capacitySteps = facts.isUnwanted ? ['Wait until you restore the capacity of the Auto Scaling group.'] : [];
  if (isChosen)
    return [
      ...describeGivingUp(facts),
      ...capacitySteps,
      'Wait for the new cluster, whose data an earlier execution has chosen.',
    ];
  const oldMembers = listOldMembers(facts);
  const hasMembers = oldMembers.length > 0;
  const members = oldMembers.join(', ');
  const stateAt = archived && new Date(archived.atMs).toISOString();
  const period = facts.from === null && stateAt !== null ? ` from ${stateAt} to ${newestAt}` : '';
  const stopSteps = [
    `Stop etcd on ${members} and store its data in the bucket.`,
    ...(laterWrites === null
      ? []
      : ofKind(
          'repeated',
          `Leave out about ${laterWrites.toLocaleString('en')} newer writes${period}. They stay in the bucket.`,
        )),
    `Terminate ${members}.${facts.isUnwanted ? '' : ' The Auto Scaling group launches new instances.'}`,
  ];
  const confirmStep = `Not possible yet: writes ${loss?.isKnown ? 'would' : 'may'} be lost, which needs your confirmation`;
  const warnings = [
    ...listObstacles(facts).map(({ text }) => `Not possible yet: ${text}`),
    ...(isUnconfirmed(loss, facts) ? [confirmStep] : []),
    ...(facts.serving.verdict === 'unknown' ? [`${describeMayServe(facts.serving)}.`] : []),
  ];
  const { differing } = facts;
  const differingStep = `The data of ${differing.join(', ')} differs from that of the other members, and is only used if there is no other.`;
  return [
    ...ofKind('warning', ...warnings),
    ...describeGivingUp(facts),
    ...(hasMembers ? stopSteps : []),
    ...capacitySteps,
    `Start a new cluster with the data of ${describeSource(facts)}. The other instances join it.`,
    ...(hasMembers && differing.length > 0 ? [differingStep] : []),
    ...(loss === null ? [] : ofKind('repeated', `Loss: ${describeLoss(loss, 'would be')}.`)),
    ...ofKind('loss', ...describeLastWrites(facts, stateAt)),
  ];
}

/** Returns the ways out of the steps that are not possible yet, and of a region that is given up. */
export function listStepWays(facts: RecoveryFacts): readonly WayOut[] {
  const { loss, isChosen, request } = facts;
  const unconfirmed = loss && isUnconfirmed(loss, facts) ? [describeUnconfirmedLoss(loss, facts)] : [];
  const { ways = [] } = joinFindings(isChosen ? [] : [...listObstacles(facts), ...unconfirmed]);
  if (request.giveUpRegion === undefined) return ways;
  return [...ways, toRun(`see how to replace the members of ${request.giveUpRegion} afterwards`, ownProgram, 'status')];
}

function describeGivingUp({ request: { giveUpRegion } }: RecoveryFacts): readonly string[] {
  if (giveUpRegion === undefined) return [];
  return [
    `Give up ${giveUpRegion}, which an undo does not reverse. Its members are not a quorum, but they may hold acknowledged writes that the new cluster will lack, and can answer stale reads.`,
  ];
}

/** Describes the writes that no source of the newest state can have. */
function describeLastWrites(facts: RecoveryFacts, stateAt: string | null): readonly string[] {
  const { request, from, copies, loss, newestAt, unknownSince, writesPerSecond } = facts;
  if (request.to !== null || from !== null) return [];
  const hasMembers = listOldMembers(facts).length > 0;
  const isArchiveOnlySource = !hasMembers && copies.length === 0 && stateAt !== null;
  const writes =
    writesPerSecond === null
      ? ''
      : `, about ${Math.round(writesPerSecond * rpoSeconds.usual)} at the recent rate of writes`;
  const amount = loss !== null ? '' : `: usually those of less than ${rpoSeconds.usual} seconds${writes}`;
  return [
    ...(isArchiveOnlySource ? [`Writes after ${stateAt} are lost${amount}.`] : []),
    ...(hasMembers && newestAt !== null
      ? [`Writes after ${newestAt} are missing if only the lost members had them${amount}.`]
      : []),
    ...(unknownSince === undefined ? [] : [describeUnknownTime(unknownSince)]),
  ];
}

/** Describes the source, and how far each one reaches if that is known. */
function describeSource(facts: RecoveryFacts): string {
  const { request, archived, from, logEnds } = facts;
  const file = findSnapshotUrl(from);
  if (file !== null) return `${file}, which replaces all keys and users`;
  if (from !== null) return `${from.map(({ member }) => member).join(' or ')}, whose WAL reaches furthest`;
  const { to } = request;
  if (to !== null && typeof to === 'object') return `the archive until ${describeRestorePoint(to)}`;
  const archive =
    archived &&
    `the archive until ${new Date(archived.atMs).toISOString()} (entry ${getLastArchivedIndex(archived)} of the WAL)`;
  const members = listOldMembers(facts);
  if (archive !== null && (members.length === 0 || to !== null)) return archive;
  const ends = members.flatMap((member) =>
    logEnds.has(member) ? `${member} to entry ${logEnds.get(member)?.lastIndex}` : [],
  );
  const knownEnds = ends.length === 0 ? '' : ` (${ends.join(', ')})`;
  return `the member whose WAL reaches furthest${knownEnds}${archive === null ? '' : `, or ${archive}, if that reaches further`}`;
}
