/**
 * The whole procedure of an instance that is being terminated, with or without a quorum: back up, drain, stop, remove,
 * or store the data. `mayLeave.ts` decides whether the membership allows the removal. Pure.
 */
import { type DormantRecord, isCovered, isDormant, isUnchecked, type StoredData } from '../record/dormant.ts';
import type { LogEnd } from '../record/logEnd.ts';
import { nameMember, selectOwnMembers, settleMs } from './knownMembers.ts';
import { decideLeave, type LeaveFacts } from './mayLeave.ts';
import { distrustDifferingData, whyChangeIsUnsafe } from './memberSafety.ts';
import { quorum } from './membership.ts';
import { type OtherMember, reachesFurther } from './recovery.ts';
import { whyClientsNeedIt, whyNotStop } from './stopping.ts';

export interface LeavingInstance {
  readonly instanceId: string;
  /** Whether the agent has uploaded the data as that of the last member. */
  readonly isStored: boolean;
  /** Why etcd must not start while RecoverCluster replaces this member; null: it may. */
  readonly stoppedByRecovery: string | null;
  /** Set if its region was given up, and its etcd has stopped. The leader's agent removes its member. */
  readonly givenUp?: string | null;
  /** `member`: data or a registration. `claim`: the instance may have been added to the cluster. */
  readonly disk: 'member' | 'claim' | 'empty';
  readonly dormant: DormantRecord | null;
  readonly done: LeaveProgress;
  /** Absent: not read yet. The read compares the members' data, so it is made only if the decision needs it. */
  readonly cluster?: Deletion & (WithQuorum | WithoutQuorum);
}

export interface Deletion {
  readonly isDeleted: boolean;
  /** The stack is being deleted, and no client has known its cluster. Absent: false. */
  readonly isNeverCreated?: boolean;
}

export interface LeaveProgress {
  readonly backedUp: boolean;
  readonly drained: boolean;
  /** Whether the leadership was handed over, or could not be. */
  readonly handedOver: boolean;
  /** Whether this agent, or an earlier one, has stopped etcd for the removal. */
  readonly stopped: boolean;
}

export interface WithQuorum extends Omit<LeaveFacts, 'handedOver'> {
  readonly hasQuorum: true;
  /** Names of the members whose agents have noted that they leave too. Only read if no member is wanted. */
  readonly leavers: readonly string[];
  /** Name of the member that is drained for a restart. */
  readonly restarting: string | null;
  /** Ids of the instances that their groups terminate. */
  readonly terminating: readonly string[];
}

export interface WithoutQuorum {
  readonly hasQuorum: false;
  readonly reason: string;
  /** No region wants an instance. Absent: one does, or that is unknown. */
  readonly isUnwanted?: boolean;
  /** No region wants an instance, and all others are terminated. */
  readonly isLastUnwanted: boolean;
  /** Whether this member answers a linearizable read. */
  readonly answersReads: boolean;
  /** Whether its etcd exits repeatedly, or may not start. */
  readonly fails: boolean;
  /** Names of the members that it lists, or has listed when it was last healthy; null: unknown. */
  readonly listed: readonly string[] | null;
  /** Names of the voters that it lists now. */
  readonly voters: readonly string[];
  readonly rest: OtherInstances | { readonly unknown: string };
}

export interface OtherInstances {
  readonly others: readonly (OtherMember & { readonly isLeaving: boolean })[];
  readonly silentRegions: readonly string[];
  /** End of this member's log. It is recorded only without a quorum, and outdated a minute later. */
  readonly ownLog: LogEnd | null;
}

export type StoreNotes = Pick<StoredData, 'unchecked' | 'followsLastBackup'>;

export type LeaveStep = { readonly reason: string } & (
  | { readonly action: 'wait' | 'readCluster' | 'backUp' | 'drain' | 'go' }
  /**
   * Uploads the data for the next start of the cluster. `survivor`: members are wanted, but all others are lost. `kept`:
   * its log is compared with those of the other members, and the one that reaches furthest stays.
   */
  | ({ readonly action: 'store'; readonly as: 'unwanted' | 'survivor' | 'kept' } & StoreNotes)
  | { readonly action: 'handOver'; readonly to: string }
  | { readonly action: 'remove'; readonly memberId: string; readonly stopsFirst: boolean }
  | { readonly action: 'removeOther'; readonly memberId: string }
);

export function decideLeaveStep({
  instanceId,
  isStored,
  stoppedByRecovery,
  givenUp,
  disk,
  dormant,
  done,
  cluster,
}: LeavingInstance): LeaveStep {
  if (isStored) return { action: 'store', as: 'unwanted', reason: 'the data is uploaded already' };
  if (stoppedByRecovery !== null) return { action: 'go', reason: stoppedByRecovery };
  if (givenUp) return { action: 'go', reason: givenUp };
  if (disk === 'empty') return { action: 'go', reason: 'this instance was never a member' };
  if (disk === 'member' && isUnchecked(dormant, instanceId))
    return { action: 'store', as: 'kept', reason: 'this instance may have later writes than the final backup' };
  if (isCovered(dormant, instanceId) || (isDormant(dormant) && disk === 'claim'))
    return { action: 'go', reason: 'the cluster has no members, and its final backup is uploaded' };
  if (cluster === undefined) return { action: 'readCluster', reason: 'the state of the cluster is needed' };
  if (cluster.isNeverCreated)
    return { action: 'go', reason: 'the stack is deleted, and the cluster was never created' };
  if (!cluster.hasQuorum) return decideWithoutQuorum(cluster, instanceId);
  if (!cluster.isDeleted || continuesElsewhere(cluster)) return decideWithQuorum(cluster, done);
  if (!done.backedUp) return { action: 'backUp', reason: 'the stack of the cluster is being deleted' };
  // Clients can write after the backup, so the members leave as at capacity 0. No member remains to take their clients.
  const step = decideWithQuorum(cluster, { ...done, drained: true });
  return step.action === 'store' ? { ...step, followsLastBackup: true } : step;
}

/** Returns whether only voters that this cluster did not start will be left. The bucket then gets a last backup. */
function continuesElsewhere({ wanted, members }: WithQuorum): boolean {
  return wanted === 0 && members.some(({ foreign, isLearner }) => foreign && !isLearner);
}

function decideWithQuorum(cluster: WithQuorum, done: LeaveProgress): LeaveStep {
  const decision = decideLeave({ ...cluster, handedOver: done.handedOver });
  const { action, reason } = decision;
  if (action === 'store') return { action, as: 'unwanted', reason };
  if (!done.backedUp && continuesElsewhere(cluster))
    return { action: 'backUp', reason: 'only members that this cluster did not start will be left' };
  const own = cluster.members.find(({ id }) => id === cluster.memberId);
  if (action === 'wait') return { action, reason };
  if (action === 'go' || own === undefined) return { action: 'go', reason };
  const staying = whyStay(cluster);
  if (staying !== null) return findAbandonedRemoval(cluster) ?? { action: 'wait', reason: staying };
  const needed = whyNoMemberTakesClients(cluster);
  if (needed !== null) return { action: 'wait', reason: needed };
  // Clients that still use this address would get connection errors.
  if (!done.drained) return { action: 'drain', reason: 'draining: clients use the other members' };
  if (decision.action === 'handOver') return decision;
  // etcd completes the requests in flight only if it stops before its removal. But a leader that stops causes an election.
  const mayStop = whyNotStop('removal', { ownId: own.id, members: cluster.members }) === null;
  const serves = own.healthy && !own.isLearner;
  const stopsFirst = serves && !done.stopped && cluster.leaderId !== own.id && mayStop;
  return { action: 'remove', memberId: own.id, stopsFirst, reason };
}

/**
 * Returns why this member must stay although no region wants members; null if it need not. It stays if no other agent
 * has noted that it leaves too. Those agents hang or do not reach AWS, and would not store the data. Once their
 * lifecycle hooks have expired, this agent removes their members, and its own is then the last one.
 */
function whyStay({ members, memberId, wanted, leavers }: WithQuorum): string | null {
  const left = selectOwnMembers(members).filter(({ id, isLearner }) => !isLearner && id !== memberId);
  if (left.length === 0 || wanted > 0 || left.some(({ name }) => leavers.includes(name))) return null;
  return `the agents of ${left.map(nameMember).join(', ')} have not confirmed that they leave: this member waits until their lifecycle hooks expire, and then uploads the final backup`;
}

/** The leader's agent may be one of the silent ones, and its housekeeping does not remove the second of two voters. */
function findAbandonedRemoval({ members, sinceChangeMs }: WithQuorum): LeaveStep | null {
  const isSafe = (id: string) => whyChangeIsUnsafe(distrustDifferingData(members), { kind: 'remove', id }) === null;
  const member = members.find(({ id, isAbandoned }) => isAbandoned && isSafe(id));
  if (member === undefined || sinceChangeMs < settleMs) return null;
  const reason = `no members are wanted, and the agent of ${nameMember(member)} does not respond`;
  return { action: 'removeOther', memberId: member.id, reason };
}

/** While the only voter that stays is drained, those that leave would only pass the clients to each other. */
function whyNoMemberTakesClients({ members, memberId, restarting, terminating }: WithQuorum): string | null {
  const drained = members.find(({ id, name }) => name === restarting && id !== memberId);
  if (drained === undefined || whyClientsNeedIt({ ownId: drained.id, members, terminating }) === null) return null;
  return `only ${drained.name} can take the clients, and it restarts`;
}

function decideWithoutQuorum(cluster: WithoutQuorum, instanceId: string): LeaveStep {
  const { isUnwanted, isLastUnwanted, answersReads, fails, listed, voters, rest } = cluster;
  // Any other voter can have writes that this member lacks, also one that is terminated.
  const otherVoters = (voters.length > 0 ? voters : (listed ?? [])).filter((name) => ![instanceId, ''].includes(name));
  const store = (as: 'unwanted' | 'survivor' | 'kept', reason: string, silent: readonly string[] = []): LeaveStep => {
    const unchecked = answersReads ? [] : [...new Set([...otherVoters, ...silent])];
    return { action: 'store', as, reason, ...(unchecked.length > 0 && { unchecked }) };
  };
  const last = store('unwanted', 'this is the last instance');
  // Of fewer than three voters, the others have no quorum.
  if (isLastUnwanted && voters.length < 3) return last;
  if ('unknown' in rest) return { action: 'wait', reason: `${cluster.reason}; ${rest.unknown}` };
  if (isLastUnwanted && !othersContinue(voters, rest)) return last;
  const wait = { action: 'wait', reason: cluster.reason } as const;
  if (answersReads) return wait;
  // A member that is not listed has left, or is a learner: others have newer data. The etcd of an only member that
  // just restarts answers again, and its successor joins.
  const mayBeLast = listed?.includes(instanceId) === true && (listed.length > 1 || fails);
  if (mayBeLast && areAllOthersGone(rest)) return store('survivor', 'all other members are terminated');
  // Without members that are wanted, no quorum is worth waiting for. The disks of silent instances are compared later.
  const silent = isUnwanted
    ? rest.others.filter(({ gone, isStranded, isLeaving }) => !gone && isStranded && !isLeaving)
    : [];
  const awake = rest.others.filter((one) => !one.gone && !silent.includes(one));
  if (silent.length + awake.length === 0 || !(isUnwanted || mayBeLast)) return wait;
  if (!isBestLeaver({ ...rest, others: awake }, instanceId)) return wait;
  const reason = 'all other instances leave too or do not respond, and no known WAL reaches further';
  return store(
    isUnwanted ? 'unwanted' : 'kept',
    reason,
    silent.map(({ name }) => name),
  );
}

/** Returns whether EC2 reports all other members as terminated. */
export function areAllOthersGone(found: {
  readonly others: readonly OtherMember[];
  readonly silentRegions: readonly string[];
}) {
  return found.silentRegions.length === 0 && found.others.every(({ gone }) => gone);
}

/**
 * Returns whether members that this cluster did not start have a quorum without this one. They may take newer writes,
 * which a later start from this member's data would lose.
 */
function othersContinue(voters: readonly string[], { others }: OtherInstances): boolean {
  const foreign = others.filter(({ name, state, gone }) => voters.includes(name) && state === null && !gone);
  return foreign.length >= quorum(voters.length);
}

/**
 * Returns whether all others leave too, and this member's log reaches furthest. They would wait for each other for ever.
 * So this one stores its data first, and the others then compare theirs with it.
 */
function isBestLeaver({ others, silentRegions, ownLog }: OtherInstances, instanceId: string): boolean {
  if (ownLog === null || silentRegions.length > 0) return false;
  return others.every(
    ({ name, log, isLeaving }) =>
      isLeaving && log !== null && (reachesFurther(ownLog, log) || (!reachesFurther(log, ownLog) && instanceId < name)),
  );
}
