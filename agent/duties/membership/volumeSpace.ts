/** Keeps enough free space on the data volume for a recovery of the member, and reports if there is none. */

import { whyNoSpaceToDefragment } from '#model/data/fragmentation.ts';
import { formatMebibytes, spaceToRun } from '#model/data/volumeSpace.ts';
import { type Copies, createCopies } from '../../host/copies.ts';
import { freeBytes, isFree, measureFolder } from '../../host/files.ts';
import type { Layout } from '../../host/layout.ts';
import type { AgentContext } from '../runtime/context.ts';
import { isLearnerData } from '../runtime/disk.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';
import { createConfirmations } from '../runtime/view/confirmations.ts';
import type { EtcdAccess } from '../runtime/view/etcdAccess.ts';
import { judge } from '../runtime/view/observe.ts';
import { choosePeerForChanges } from '../runtime/view/peers.ts';
import { removeMember } from './removeMember.ts';

/** Returns one round. */
export function createVolumeSpace(
  context: AgentContext,
  copies: Copies = createCopies(context.layout),
): () => Promise<void> {
  const { identity, layout, disk, readClusterView, observe, reports, log, etcd, clock } = context;
  const confirmations = createConfirmations(clock.monotonicMs);

  function freeSpace(bytes: number): void {
    const deleted = copies.freeSpace(bytes);
    if (deleted.length > 0) log('copies deleted for room', { deleted, bytes }, 'warn');
  }

  function report(needed: number | null, blocksDefragmentation = false): void {
    if (needed === null) {
      reports.set('room', []);
      return;
    }
    const blocked = blocksDefragmentation ? ', and cannot be defragmented' : '';
    const text = `the data volume of ${identity.instanceId} is nearly full: etcd needs ${formatMebibytes(needed)} free there${blocked}; enlarge the volume and its file system, and raise dataVolumeGiB for new instances${describeKeptCopy(copies)}`;
    reports.set('room', [{ text, heading: 'data-volume-full', member: identity.instanceId }]);
  }

  async function checkVoter(): Promise<void> {
    const observation = await observe();
    const { database } = observation;
    if (database === null) return;
    if (judge(observation).verdict === 'healthy') copies.release();
    const needed = spaceToRun(database.bytes);
    freeSpace(needed);
    const lack = whyNoSpaceToDefragment(identity.instanceId, database, freeBytes(layout.dataVolume));
    report(isFree(layout.dataVolume, needed) ? null : needed, lack !== null);
  }

  /**
   * A learner needs the rest of the leader's snapshot, which replaces everything in its snapshot folder, and the space
   * without which it is not promoted.
   */
  async function checkLearner(memberId: string): Promise<void> {
    const { state } = await readClusterView('members');
    if (state === null) return;
    const database = await readLargestDatabaseBytes(state, etcd);
    const needed = spaceToRun(Math.max(0, database - measureFolder(`${layout.dataDir}/member/snap`)));
    freeSpace(needed);
    const lacks = !isFree(layout.dataVolume, needed);
    report(lacks ? spaceToRun(database) : null);
    if (confirmations.confirmed(memberId, lacks)) await withdraw(memberId, context);
  }

  return async () => {
    if (freeBytes(layout.dataVolume) === null) return;
    const registration = disk.registration();
    const joins = registration?.started === true && isLearnerData(registration, disk.member());
    await (joins ? checkLearner(registration.memberId) : checkVoter());
  };
}

/** Returns whether etcd can write its next log file. */
export function hasSpaceToRun(layout: Pick<Layout, 'dataVolume'>): boolean {
  return isFree(layout.dataVolume, spaceToRun(0));
}

/** Describes the copy that must stay. */
export function describeKeptCopy(copies: Copies): string {
  const kept = copies.kept();
  if (kept === null) return '';
  return `, or move ${kept.path} (${formatMebibytes(kept.bytes)}) to another volume: the agent keeps it until this member is a healthy voter again`;
}

/** Returns the largest database size that a healthy member reports; 0 before etcd 3.0. */
export async function readLargestDatabaseBytes(
  { peers }: Pick<ClusterState, 'peers'>,
  etcd: EtcdAccess,
): Promise<number> {
  const sizes = await Promise.all(peers.filter(({ healthy }) => healthy).map((peer) => etcd.databaseBytes(peer)));
  return Math.max(0, ...sizes);
}

/**
 * Removes a learner without space: it would never become a voter, and would block other joins. Its etcd then exits, and
 * the instance joins again once there is enough space.
 */
async function withdraw(memberId: string, context: AgentContext): Promise<void> {
  const { turns, readClusterView, identity } = context;
  await turns.take('withdraw', async (turn) => {
    const { state } = await readClusterView('fresh');
    const members = state?.members ?? [];
    const own = members.find(({ id }) => id === memberId);
    const through = state === null ? undefined : choosePeerForChanges(state);
    if (own === undefined || !own.isLearner || through === undefined) return { changed: false, result: null };
    const why = `the data volume of ${identity.instanceId} has no room for the database`;
    await removeMember(context, turn, {
      memberId,
      members,
      through,
      what: `learner ${memberId} removed`,
      why,
      details: { memberId },
      warning: 'learner withdrawn',
    });
    return { changed: true, result: null };
  });
}
