import { isDeepStrictEqual } from 'node:util';
import type { ArchiveRecord } from '#etcd/archive.ts';
import { isDormant } from '#etcd/dormant.ts';
import { Fault } from '#etcd/faults.ts';
import { hasChosen, recoveryUnderLock } from '#etcd/recovery.ts';
import type { LogEndRecord, RecoveringRecord, RestorePoint, StoredMemberData } from '#etcd/recoveryRecord.ts';
import { raisingRelease } from '../../agent/host/raiseRevisions.ts';
import type { Handler } from '../operations.ts';
import { environment } from '../shared/aws/environment.ts';
import {
  readAdoption,
  readArchive,
  readData,
  readDormant,
  readLock,
  readLogEnd,
  readRecovering,
} from '../shared/aws/record.ts';
import { lockProblems } from '../shared/decide/lock.ts';
import { endedHolder } from '../shared/lockHolder.ts';
import { handler as storeRelease } from '../shared/storeRelease.ts';
import { readBase, releaseOf } from './archive.ts';
import { copiesOf, leftCopies } from './copies.ts';
import { type ArchivedState, lastEntry } from './decide/archivedState.ts';
import {
  adoptionObstacles,
  differingIn,
  hasResumed,
  holdsData,
  isOlder,
  oldMembers,
  type RecoveryFacts,
  recoveryRefusals,
} from './decide/recoveryPlan.ts';
import { recoverySteps } from './decide/recoverySteps.ts';
import { findInstances, foreignMembers } from './findInstances.ts';
import { earlierState, laterWrites, newestUntilMs, writesPerSecond } from './leftOut.ts';
import { withRestored } from './restored.ts';
import { entryOfRevision, findState, intactState, lastEntryAt } from './restorePoints.ts';

/**
 * Returns what would be recovered. Without another time in the request, it continues a halted recovery.
 * @throws Fault `PreflightFailed` with all reasons against it
 */
export const handler: Handler<'planRecovery'> = async ({ execution, request: asked }) => {
  const cluster = environment('CLUSTER');
  const { instances, reports, isUnwanted } = await findInstances(execution).catch((error: Error) => {
    const cause = `the instances cannot be listed, so members may still run. Repair that, then start the recovery again: ${error.message}`;
    throw new Fault('PreflightFailed', cause);
  });
  requireArchived(asked.to, reports);
  const [recovering, dormant, lock, known] = await Promise.all([
    readRecovering(),
    readDormant(),
    readLock(),
    readArchive(),
  ]);
  const halted = recoveryUnderLock(recovering, lock);
  const serves = reports.some(({ description }) => description?.answersReads === true);
  // Its cluster has started, and was lost again.
  const isOver = halted !== null && (halted.endedAt !== undefined || hasResumed(halted, dormant));
  const isSame =
    asked.action === 'undo' ? halted?.from !== null : asked.to === null || isDeepStrictEqual(asked.to, halted?.to);
  const continued = isSame && (serves || !isOver) ? halted : null;
  const isChosen = continued !== null && hasChosen(continued, dormant);
  // The members can have continued after the recovery had halted. Their new writes need another confirmation.
  const runs = reports.some(({ description }) => description !== null && description.etcd.pid !== null);
  const hasServedSince =
    !isChosen && (runs || Date.parse(known?.at ?? '') > Date.parse(lock?.takenAt ?? '') + stopsWithinMs);
  const confirm = hasServedSince ? asked.confirm : cluster;
  const request = continued === null ? asked : { ...asked, to: continued.to, confirm };
  // A recovery that halted early has replaced nothing.
  const hasReplaced = recovering !== null && (hasChosen(recovering, dormant) || !serves);
  const from = continued?.from ?? (asked.action === 'undo' ? (hasReplaced ? await soundOf(recovering) : []) : null);
  const copies = await leftCopies(recovering, dormant);
  const hasMemberData = from !== null || copies.length > 0 || reports.some(holdsData);
  const newest = await findState(request.to, request.to === null && hasMemberData);
  const isLast = request.to === null && !hasMemberData && !isChosen && !isDormant(dormant);
  // Without its damaged objects, an archive that is the only source ends earlier.
  const isOnlySource = isLast && !isOlder(newest, { resumedAt: dormant?.resumedAt });
  const { state: archived, damagedObject = null } = isOnlySource ? await intactState(newest) : { state: newest };
  const logEnds = await Promise.all(reports.map(async ({ instanceId }) => currentLogEnd(instanceId)));
  const isComplete =
    damagedObject === null &&
    (request.to !== null || archived === null || known === null || (await reaches(archived, known)));
  const later =
    known && (await laterWrites(known.writes, earlierState(from, archived, recovering, request.to), request.to));
  const facts = {
    cluster,
    request,
    held: [
      ...lockProblems({ lock, holderEnded: await endedHolder(lock, execution) }),
      ...adoptionObstacles(await readAdoption()),
    ],
    instances,
    archived,
    from,
    reports,
    copies,
    isContinued: continued !== null,
    isChosen,
    dormant: isDormant(dormant) ? dormant : null,
    hasStart: dormant !== null,
    logEnds: new Map(logEnds.flatMap((end, index) => (end ? [[reports[index]?.instanceId ?? '', end.lastIndex]] : []))),
    isUnwanted,
    incompleteUntil: isComplete ? null : (known?.at ?? new Date().toISOString()),
    damagedObject,
    newestAt: known?.at ?? null,
    laterWrites: later,
    differing: differingIn(await readData()),
    writesPerSecond: await writesPerSecond(archived),
    foreign: await foreignMembers(
      [
        ...reports.flatMap(({ description }) => description?.member?.members.map(({ name }) => name) ?? []),
        ...logEnds.flatMap((end) => end?.voters ?? []),
      ],
      known?.clusterId,
    ),
  };
  const refusals = recoveryRefusals(facts);
  if (refusals.length > 0)
    throw new Fault('PreflightFailed', `cluster ${cluster} was not changed: ${refusals.join('; ')}`);
  // The old members are terminated before a new one needs it.
  if (!facts.isChosen && !request.dryRun)
    for (const version of await releasesOf(facts)) await storeRelease({ version });
  const { to } = request;
  return {
    cluster,
    to,
    // A recovery that is continued has tested it before it stopped the members.
    until:
      continued !== null
        ? continued.until
        : to !== null && archived !== null
          ? await testRestorePoint(archived, to)
          : null,
    members: oldMembers(facts),
    archived: archived && { at: new Date(archived.atMs).toISOString(), base: archived.base.key },
    from,
    number: continued?.number ?? (recovering?.number ?? 0) + 1,
    writes: continued?.writes ?? known?.writes ?? 0,
    laterWrites: (isChosen ? continued?.laterWrites : later) ?? 0,
    newestUntil: continued?.newestUntil ?? new Date(newestUntilMs(request, archived, from && recovering)).toISOString(),
    folder: continued?.folder ?? null,
    steps: recoverySteps(facts),
  };
};

/** Returns whether an archived state has all entries that the cluster has archived. */
async function reaches({ base, parts }: ArchivedState, known: ArchiveRecord): Promise<boolean> {
  if (known.id === base.archive) return lastEntry({ base, parts }) >= known.last.index;
  // After a gap, the archive of the same cluster has begun again, and has no backup yet.
  return (await readBase(base.key)).clusterId !== known.clusterId;
}

/** Time in which a recovery that has the lock stops the members. */
const stopsWithinMs = 300_000;

/** @throws Fault `PreflightFailed` if the archive may lack writes from before this time */
function requireArchived(to: RestorePoint | null, reports: RecoveryFacts['reports']): void {
  const behindMs = Math.max(0, ...reports.map(({ description }) => description?.archiveBehindMs ?? 0));
  if (typeof to !== 'string' || behindMs === 0) return;
  // A time in the future is refused for that reason.
  if (Date.parse(to) < Date.now() - behindMs || Date.parse(to) > Date.now()) return;
  const since = new Date(Date.now() - behindMs).toISOString();
  throw new Fault('PreflightFailed', `the archive lacks the writes since ${since}: choose an earlier time, or wait`);
}

/**
 * Returns the data that a recovery has replaced. Data that differed from the majority's, or that etcd could not load,
 * only if there is no other.
 */
async function soundOf(recovering: RecoveringRecord): Promise<readonly StoredMemberData[]> {
  const copies = await copiesOf(recovering);
  const { differing, notLoaded = [] } = recovering;
  const sound = copies.filter(({ member }) => ![...differing, ...notLoaded].includes(member));
  return sound.length > 0 ? sound : copies;
}

/** Returns the etcd releases that can have written the chosen data, and those that raise its revisions. */
async function releasesOf({
  request,
  from,
  copies,
  reports,
  archived,
}: Pick<RecoveryFacts, 'request' | 'from' | 'copies' | 'reports' | 'archived'>): Promise<ReadonlySet<string>> {
  const running = from === null ? reports.map(({ description }) => description?.etcd.version) : [];
  const versions = [
    ...(from ?? copies).map(({ etcdVersion }) => etcdVersion),
    ...running,
    from === null && archived !== null ? await releaseOf(archived).catch(() => releaseOfBase(archived)) : null,
  ];
  const written = versions.filter((version) => version != null);
  // A cluster that is down also recovers without them.
  const raising = request.to === null && from === null ? [] : written.map(raisingRelease);
  return new Set([...written, ...raising.filter((version) => version !== null)]);
}

/** If the end of the log is damaged, an earlier state is restored. */
const releaseOfBase = ({ base }: ArchivedState) => releaseOf({ base, parts: [] });

/** Agents renew their notes while they have no quorum. Older ones belong to an earlier loss. */
const noteMs = 60_000;

async function currentLogEnd(member: string): Promise<LogEndRecord | null> {
  const end = await readLogEnd(member);
  return end !== null && Date.now() - Date.parse(end.readAt) < noteMs ? end : null;
}

/**
 * Restores the state of a time or a revision in this function: the members that still serve are stopped only if that
 * succeeds.
 * @returns raft index of the last entry to restore; null: all entries
 * @throws Fault `PreflightFailed`
 */
async function testRestorePoint(state: ArchivedState, to: RestorePoint): Promise<number | null> {
  if (typeof to !== 'string') return entryOfRevision(state, to.revision);
  const until = await lastEntryAt(state, to);
  await withRestored(state, until, async () => {}).catch((error: Error) => {
    throw new Fault(
      'PreflightFailed',
      `the archived state of ${to} cannot be restored from the backup ${state.base.key}: ${error.message}`,
    );
  });
  return until;
}
