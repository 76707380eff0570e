/**
 * Puts an agent's own view before the assessment (assessment.ts): whether a member may pause, and whether a change of
 * the membership is safe. Like the Cluster API control plane, a change needs quorate voters afterwards, with a new
 * member counted as down (cluster-api, controlplane/kubeadm: targetEtcdClusterHealthy). Pure.
 */
import { type Assessment, assess, type Obstacle } from './assessment.ts';
import { type KnownMember, nameMember } from './knownMembers.ts';
import { listLinks, type PeerReport } from './peerLinks.ts';

export type ViewedMember = Pick<KnownMember, 'id' | 'isLearner' | 'healthy' | 'reportsServing'> &
  Partial<Pick<KnownMember, 'name' | 'peerUrls'>> &
  PeerReport;

export function assessMembers(members: readonly ViewedMember[], leaderId: string | null = null): Assessment {
  return assess({
    // If its own agent contradicts the failed read, the observer may be the sick one.
    members: members.map(({ id, healthy, reportsServing }) => ({
      id,
      state: healthy ? 'serving' : reportsServing ? 'unknown' : 'down',
    })),
    lists: [members],
    links: listLinks(members),
    leaderId,
  });
}

/** Returns why the other voters are not quorate without this member; null if they are. */
export function whyNotPause(id: string | null, members: readonly ViewedMember[]): string | null {
  const obstacle = assessMembers(members).findObstacle((one) => one.id === id);
  if (obstacle === null) return null;
  if (obstacle.kind === 'links') return `the quorum needs it, because ${describeLinks(obstacle, members)}`;
  return `${obstacle.serving} of ${obstacle.voters} voters are healthy without it, and ${obstacle.needed} are needed`;
}

export const canPause = (id: string | null, members: readonly ViewedMember[]): boolean =>
  whyNotPause(id, members) === null;

/** Returns the members with those as down whose data differs: the cluster must not depend on them. */
export function distrustDifferingData(members: readonly KnownMember[]): readonly KnownMember[] {
  return members.map((member) => (member.differs ? { ...member, healthy: false } : member));
}

export type MembershipChange =
  /** A voter before etcd 3.4, a learner from then on. It has no id in etcd yet, so any other key will do. */
  | { readonly kind: 'add'; readonly id: string; readonly isLearner: boolean }
  | { readonly kind: 'promote' | 'remove'; readonly id: string };

/** Returns null if the change is possible, and the voters are quorate afterwards. */
export function whyChangeIsUnsafe(members: readonly ViewedMember[], change: MembershipChange): string | null {
  const reasons = [...listInvalidReasons(members, change), ...listQuorumReasons(applyChange(members, change))];
  return reasons.length === 0 ? null : reasons.join('; ');
}

/** Returns the members after the change. A new member counts as down. */
export function applyChange(members: readonly ViewedMember[], change: MembershipChange): readonly ViewedMember[] {
  switch (change.kind) {
    case 'add':
      return [...members, { id: change.id, healthy: false, isLearner: change.isLearner }];
    case 'promote':
      return members.map((member) => (member.id === change.id ? { ...member, isLearner: false } : member));
    case 'remove':
      return members.filter(({ id }) => id !== change.id);
  }
}

function listInvalidReasons(members: readonly ViewedMember[], { kind, id }: MembershipChange): string[] {
  const member = members.find((one) => one.id === id);
  const name = nameById(id, members);
  const learner = members.find((one) => one.isLearner && one.id !== id);
  const reasons: string[] = [];
  if (kind === 'add' && member !== undefined) reasons.push(`${name} is a member already`);
  if (kind !== 'add' && member === undefined) reasons.push(`${name} is not a member`);
  if (kind === 'promote' && member?.isLearner === false) reasons.push(`${name} is a voter already`);
  if (kind === 'promote' && member?.healthy === false) reasons.push(`${name} is not healthy`);
  if (kind === 'add' && learner !== undefined)
    reasons.push(`${nameById(learner.id, members)} is still a learner, and etcd accepts one at a time`);
  return reasons;
}

function listQuorumReasons(members: readonly ViewedMember[]): string[] {
  const obstacle = assessMembers(members).findObstacle(() => false);
  if (obstacle === null) return [];
  if (obstacle.kind === 'links') return [describeLinks(obstacle, members)];
  const { serving, voters, needed } = obstacle;
  if (voters === 0) return ['no voter would be left'];
  const down = members.filter(({ healthy, isLearner }) => !healthy && !isLearner);
  const names = down.map(({ id }) => nameById(id, members)).join(', ');
  return [`${needed} of ${voters} voters are needed and ${serving} would be healthy; not healthy: ${names}`];
}

function describeLinks({ pairs }: Extract<Obstacle, { kind: 'links' }>, members: readonly ViewedMember[]): string {
  const named = pairs.map((ends) => ends.map((id) => nameById(id, members)).join(' and '));
  return `there is no connection between ${named.join(', or between ')}`;
}

function nameById(id: string, members: readonly ViewedMember[]): string {
  const { name = id, peerUrls = [] } = members.find((one) => one.id === id) ?? {};
  return nameMember({ id, name, peerUrls });
}
