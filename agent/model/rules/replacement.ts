/** Decides whether the data of a member whose etcd fails at each start may be replaced by that of the other members. */
import type { ExitCause } from '../process/exits.ts';
import { isNewMember, type KnownMember, nameMember, settleMs } from './knownMembers.ts';
import { whyChangeIsUnsafe } from './memberSafety.ts';

export interface FailingMember {
  /** null: unknown. */
  readonly ownId: string | null;
  /** Cause of the exit from etcd's log. */
  readonly cause: ExitCause;
  /** How often in a row etcd ended with an error. */
  readonly failures: number;
  /** Free bytes of this member's data volume; null: unknown. */
  readonly freeBytes: number | null;
  /** Why no etcd can run on this instance; null: its ports are free, and its data volume can be written. */
  readonly hostProblem: string | null;
  /** The last replacement of this instance's data because etcd failed. */
  readonly replaced: { readonly memberId: string; readonly sinceMs: number } | null;
  /** Whether this member has been a voter since it joined. */
  readonly wasVoter: boolean;
}

export interface ClusterAround {
  readonly members: readonly KnownMember[];
  readonly sinceChangeMs: number;
}

/**
 * Failures in a row that are sufficient without a known message about damaged data. If etcd fails at once, they take
 * about 20 s with the back-off.
 */
export const failuresThatProve = 8;
const dayMs = 86_400_000;
/** A learner that never starts prevents all other instances from joining. */
const damagedLearnerAgainMs = 600_000;
/** etcd creates two log files of 64 MB first (wal: SegmentSizeBytes), and then fetches the database. */
const neededBytes = 192 * 1024 * 1024;

/** Returns what prevents the replacement on this instance; null: nothing. */
export function whyInstanceKeepsData(failing: FailingMember): string | null {
  const { cause, failures, freeBytes, hostProblem, replaced, ownId, wasVoter } = failing;
  if (cause === 'diskFull' || (freeBytes !== null && freeBytes < neededBytes))
    return 'the data volume has no room: free some space, or enlarge the volume';
  if (cause === 'memory') return 'etcd runs out of memory, which is no damage of its data';
  if (cause === 'flag') return 'etcd refuses one of its flags';
  // The data of the other members may be the wrong one.
  if (cause === 'inconsistent')
    return 'etcd found that its data differs from that of a peer: compare all members first';
  if (hostProblem !== null) return hostProblem;
  if (cause !== 'corrupt' && failures < failuresThatProve) return 'etcd has not failed often enough yet';
  // The replacement of the same member was interrupted before its data was set aside.
  if (replaced === null || replaced.memberId === ownId) return null;
  // After the clock was set back, the last replacement can be in the future.
  if (replaced.sinceMs >= dayMs) return null;
  if (cause === 'corrupt')
    return wasVoter || replaced.sinceMs >= damagedLearnerAgainMs
      ? null
      : 'it was replaced less than 10 minutes ago: if this repeats, replace the instance, its disk may be failing';
  return wasVoter
    ? 'it was replaced less than a day ago: replace the instance, its disk may be failing'
    : 'it was replaced less than a day ago, and etcd fails with the new data too: check the flags, the certificates and the release of etcd';
}

/** Returns what prevents the replacement in the cluster; null: nothing. */
export function whyClusterKeepsData(ownId: string, { members, sinceChangeMs }: ClusterAround): string | null {
  const unsafe = whyChangeIsUnsafe(members, { kind: 'remove', id: ownId });
  if (unsafe !== null) return `without this member, the healthy members are not a quorum (${unsafe})`;
  const newMember = members.find((member) => member.id !== ownId && isNewMember(member));
  if (newMember !== undefined) return `${nameMember(newMember)} is joining, and one member is replaced at a time`;
  // In this time, a member whose data was set aside removes its old registration.
  return sinceChangeMs < 2 * settleMs ? 'the last membership change was only seconds ago' : null;
}
