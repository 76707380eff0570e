/** Decides whether a clean-up may terminate an instance. Auto Scaling cannot take a termination back. Pure. */

import { assess } from '#model/rules/assessment.ts';
import { drawPicture, toSeenCluster } from './clusterPicture.ts';
import type { MemberReport } from './memberReports.ts';

/**
 * Returns false only if the instance is known to have no vote, or the other voters serve and are a quorum after its removal.
 * @param reports one for each instance that is not terminating
 */
export function mayQuorumNeed(instanceId: string, reports: readonly MemberReport[]): boolean {
  const listed = reports.flatMap(({ description }) => description?.member?.members ?? []);
  if (listed.length === 0) return true;
  const voters = new Set(listed.filter(({ isLearner }) => !isLearner).map(({ name }) => name));
  const picture = drawPicture(toSeenCluster(reports));
  // Before etcd 3.4, a new member counts as a voter from its addition, but has no name until it starts.
  if (!voters.has(instanceId))
    return voters.has('') && picture.members.every(({ id, state }) => id === instanceId || state !== 'serving');
  const lists = picture.lists.map((list) => list.filter(({ id }) => id !== instanceId));
  return assess({ ...picture, lists }).findObstacle(() => false) !== null;
}
