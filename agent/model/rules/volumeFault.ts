/**
 * Decides whether an instance whose data volume has a fault is replaced. When EBS fails in a whole region, every member
 * has that fault, and their volumes may be the only copies. Pure.
 */
import type { KnownMember } from './knownMembers.ts';
import { canPause, distrustDifferingData } from './memberSafety.ts';
import { type ClusterAround, whyClusterKeepsData } from './replacement.ts';

export const volumeFaultHeading = 'data-volume-failed';

/** How long a fault must last. A volume that is attached late, or again, spares the cluster a new member. */
export const volumeWaitSeconds = 300;

export interface VolumeFaultFacts extends ClusterAround {
  /** Absent: this instance is not a member. */
  readonly own: KnownMember | undefined;
  /** Ids of the other instances that are being terminated, or have requested it. */
  readonly leaving: readonly string[];
  /** Suspended processes of this instance's group. */
  readonly suspended: readonly string[];
}

/** Returns what prevents the replacement of this instance; null: nothing. */
export function whyReplacementMustWait(facts: VolumeFaultFacts): string | null {
  const { own, members, leaving, suspended } = facts;
  if (own?.healthy) return 'its etcd still serves';
  const sound = distrustDifferingData(members);
  if (!canPause(own?.id ?? null, sound)) return 'the other members are not a healthy quorum without it';
  // A healthy member that leaves may be waiting for this one to go. The successor of another member is not awaited:
  // etcd adds no member while a voter is down (etcdserver: mayAddMember).
  const first = leaving.find((id) => !members.some(({ name, healthy }) => name === id && healthy));
  if (first !== undefined) return `${first} is being replaced, and one instance is replaced at a time`;
  // The group would replace the instance whenever the process is resumed, in any state of the cluster.
  const paused = suspended.find((name) => ['Launch', 'ReplaceUnhealthy', 'Terminate'].includes(name));
  if (paused !== undefined) return `the process ${paused} of its Auto Scaling group is suspended`;
  return own === undefined ? null : whyClusterKeepsData(own.id, facts);
}
