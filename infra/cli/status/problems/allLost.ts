/** Recognizes a cluster that has lost all members. No agent reports that, since none of them is a member. Pure. */
import type { Problem } from '#model/reports/problems.ts';
import { waitsToJoin } from '../../../../tasks/cluster/decide/clusterPicture.ts';
import { isUnread, type StatusFacts } from '../facts.ts';

/** Returns no problem if any instance may still have a member: an agent or a region that does not answer proves nothing. */
export function ofAllLost(facts: StatusFacts): Problem[] {
  const { group, silent, lock } = facts;
  const isRecovering = lock?.holder !== undefined && lock.purpose === 'RecoverCluster';
  if (isRecovering || silent.length > 0 || isUnread(facts, 'DynamoDB')) return [];
  const remaining = group.instances.filter(({ isTerminated }) => !isTerminated);
  if (remaining.length === 0 || !remaining.every(({ agent }) => waitsToJoin(agent))) return [];
  const waiting = remaining.map(({ instanceId }) => instanceId).join(', ');
  const text = `all members are lost: the Auto Scaling group has only instances without data (${waiting}), and they wait for a recovery`;
  return [{ text, heading: 'all-members-lost' }];
}
