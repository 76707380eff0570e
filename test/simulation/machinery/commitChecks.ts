/** Rules for membership changes, checked when a change commits. */
import { quorum } from '#model/rules/membership.ts';
import { getMinorFacts } from '#model/versions/minors.ts';
import type { Change, ConfigMember } from '../etcd/etcdRules.ts';
import type { Proposer } from './life.ts';
import type { Watch } from './watch.ts';

export interface Commit {
  readonly watch: Watch;
  /** Whether the member is up, connected and in sync. */
  readonly isWell: (memberId: string) => boolean;
  /** When the member was last up, connected and in sync, by member id. */
  readonly lastWellMs: ReadonlyMap<string, number>;
  /** The instance that added its member, by member id. */
  readonly addedBy: ReadonlyMap<string, string>;
  readonly inGroup: (instanceId: string) => boolean;
  readonly version: string;
  readonly isRestored?: boolean;
  readonly change: Change;
  readonly by: Proposer;
  readonly memberId: string;
  readonly before: readonly ConfigMember[];
  readonly after: readonly ConfigMember[];
}

export function checkCommit(commit: Commit): void {
  if (!regrowsWithoutLearners(commit)) checkQuorum(commit);
  checkRemoval(commit);
  checkNewMembers(commit);
}

/** A restored cluster has no other way to its second member, and lacks a quorum until that runs. */
function regrowsWithoutLearners({ isRestored, version, change, before }: Commit): boolean {
  return isRestored === true && !getMinorFacts(version).learners && change.kind === 'add' && before.length === 1;
}

/** Reports a change that lost the quorum although no member failed since the agent's last view. */
function checkQuorum({ watch, isWell, lastWellMs, by, change, memberId, before, after }: Commit): void {
  const well = ({ id }: ConfigMember) => isWell(id);
  const wellWhenLookedAt = (member: ConfigMember) =>
    well(member) || (lastWellMs.get(member.id) ?? Number.NEGATIVE_INFINITY) >= by.lookBeganMs;
  const [had, has] = [voters(before), voters(after)];
  if (had.filter(well).length < quorum(had.length)) return;
  if (has.filter(well).length >= quorum(has.length)) return;
  if (has.filter(wellWhenLookedAt).length >= quorum(has.length)) {
    watch.count('quorum lost by a failure at the moment of a change');
    return;
  }
  watch.violated(
    `the quorum was lost by ${by.instanceId}: ${change.kind} of ${memberId}, ${has.filter(well).length} of ${has.length} voters are well`,
  );
}

function voters(members: readonly ConfigMember[]): readonly ConfigMember[] {
  return members.filter(({ learner }) => !learner);
}

/** Reports the removal of a member whose instance is alive and in the group, except by that instance itself. */
function checkRemoval({ watch, addedBy, by, change, memberId, before, inGroup }: Commit): void {
  if (change.kind !== 'remove') return;
  const removed = before.find(({ id }) => id === memberId);
  const instanceId = removed?.name || addedBy.get(memberId);
  if (instanceId === undefined || instanceId === by.instanceId || !inGroup(instanceId)) return;
  watch.violated(`${by.instanceId} removed ${memberId}, the member of ${instanceId}, which is alive and in the group`);
}

function checkNewMembers({ watch, by, change, after }: Commit): void {
  if (change.kind !== 'add') return;
  const newMembers = after.filter(({ name, learner }) => name === '' || learner);
  if (newMembers.length > 1)
    watch.violated(`${by.instanceId} registered a second new member: ${newMembers.map(({ id }) => id).join(', ')}`);
}
