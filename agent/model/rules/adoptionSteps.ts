/** Decides the steps of the agents while a cluster has old and new members. Pure. */

import { compareVersions } from '../versions/versions.ts';
import { isNewMember, type KnownMember, nameMember, settleMs } from './knownMembers.ts';
import { whyChangeIsUnsafe } from './memberSafety.ts';
import { moveLeaderFrom } from './successors.ts';

/** `old`: the members that this cluster did not start. */
export type Side = 'old' | 'new';

export interface MixedFacts {
  readonly members: readonly KnownMember[];
  readonly leaderId: string | null;
  /** X.Y.Z that the cluster runs. */
  readonly version: string;
  readonly sinceChangeMs: number;
}

export type RemovalDecision =
  | { readonly action: 'done' }
  | { readonly action: 'wait'; readonly reason: string }
  | { readonly action: 'handOver'; readonly to: readonly KnownMember[] }
  | { readonly action: 'remove'; readonly member: KnownMember };

export function selectSide(side: Side, members: readonly KnownMember[]): readonly KnownMember[] {
  return members.filter(({ foreign = false }) => foreign === (side === 'old'));
}

export function selectHealthyVoters(members: readonly KnownMember[]): readonly KnownMember[] {
  return members.filter((member) => member.healthy && !isNewMember(member));
}

/**
 * Decides the next step to remove the members of one side. Members that are down go first: from 3.1 on, etcd adds no
 * member while a voter is down. The leadership moves to the other side before that. If the release cannot move it, the
 * leader goes last, which costs a single election.
 * @param needed number of healthy voters on the other side, without which no healthy member is removed
 */
export function decideRemoval(facts: MixedFacts, side: Side, needed: number): RemovalDecision {
  const { members, leaderId, version } = facts;
  const leaving = selectSide(side, members);
  const rank = ({ id, healthy }: KnownMember) => (id === leaderId ? 2 : Number(healthy));
  const [member] = leaving.toSorted((a, b) => rank(a) - rank(b));
  if (member === undefined) return { action: 'done' };
  const staying = selectHealthyVoters(members.filter((one) => !leaving.includes(one)));
  if (rank(member) > 0 && staying.length < needed)
    return wait(`${staying.length} of ${needed} ${side === 'old' ? 'new' : 'old'} members are healthy voters`);
  const leads = leaving.some(({ id }) => id === leaderId);
  if (leads && staying.length > 0 && compareVersions(version, moveLeaderFrom) >= 0)
    return { action: 'handOver', to: staying };
  const unsafe = whyRemovalIsUnsafe(facts, member);
  return unsafe === null ? { action: 'remove', member } : wait(unsafe);
}

/** Returns why the member cannot be removed now; null if it can. */
export function whyRemovalIsUnsafe({ members, sinceChangeMs }: MixedFacts, member: KnownMember): string | null {
  const unsafe = whyChangeIsUnsafe(members, { kind: 'remove', id: member.id });
  if (unsafe !== null) return `without ${nameMember(member)}, the quorum would be lost: ${unsafe}`;
  return sinceChangeMs < settleMs ? 'the last membership change was only seconds ago' : null;
}

function wait(reason: string): RemovalDecision {
  return { action: 'wait', reason };
}

/**
 * The leader of the STUPS appliance removes all members of other stacks, unless the first of these v2 keys exists. It
 * treats a failed read of that key as "no key". It also has to create the second key, which fails if that one exists
 * (zalando-stups/stups-etcd-cluster, etcd.py: HouseKeeper.run).
 */
export const oldLockKeys = ['/_upgrade_lock', '/_self_maintenance_lock'] as const;

/** The old leader reads the key every 30 s, and then acts on what it has read. */
export const oldRoundMs = 35_000;

/** Returns the value of the lock keys, which tells other agents how long they have existed. */
export function formatLockValue(cluster: string, nowMs: number): string {
  return `etcd-appliance ${cluster} ${new Date(nowMs).toISOString()}`;
}

/** Returns when this cluster wrote the value, in epoch milliseconds; null if it did not write it. */
export function parseLockedAtMs(value: string | null, cluster: string): number | null {
  const [product, owner, at = ''] = value?.split(' ') ?? [];
  return product === 'etcd-appliance' && owner === cluster ? Date.parse(at) : null;
}

/** Returns why the old leader may still remove a new member; null if it cannot. */
export function whyLockKeyDoesNotProtect(value: string | null, cluster: string, nowMs: number): string | null {
  const [key] = oldLockKeys;
  const atMs = parseLockedAtMs(value, cluster);
  if (value === null) return `the key ${key} does not exist, so the old leader would remove a new member`;
  if (atMs === null) return `${value} holds the key ${key}: an upgrade of the old cluster is under way`;
  return nowMs - atMs < oldRoundMs ? `the old leader may not have read the key ${key} yet` : null;
}
