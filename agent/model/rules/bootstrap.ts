/** Decides what an agent does after a boot: start its member, set data aside, form the new cluster, join, or wait. */
import type { MemberSpec } from '../process/arguments.ts';
import { type DormantRecord, isDormant } from '../record/dormant.ts';
import type { BootstrapRecord } from '../record/record.ts';
import type { AgentPhase } from '../reports/phase.ts';

/** What the markers on both volumes say (host/markers.ts). */
export interface DiskState {
  /** Whether the data was uploaded as that of the last member. */
  readonly isStored: boolean;
  /** Why etcd must not start while RecoverCluster replaces this member; null: it may. */
  readonly stoppedByRecovery: string | null;
  /** `fault` says what is wrong with the data volume. Nothing is known about the data then. */
  readonly data: DataOnDisk | { readonly fault: string };
}

export interface DataOnDisk {
  /** Whether etcd's data directory contains a write-ahead log. */
  readonly hasMember: boolean;
  /** Whether etcd has ever written to this disk. */
  readonly hasRun: boolean;
  /** Instance id that the data belongs to; null: unknown. */
  readonly owner: string | null;
  readonly claim: string | null;
  /** How the member was last started; null: unknown. */
  readonly spec: MemberSpec | null;
}

export interface BootFacts {
  readonly instanceId: string;
  readonly disk: DiskState;
  /** Absent: not read yet. An existing member starts without the record, which may be unreachable. */
  readonly record?: RecordFacts;
}

export interface RecordFacts {
  readonly bootstrap: Pick<BootstrapRecord, 'members' | 'createdAt' | 'isUnfinished'> | null;
  /** Why an adoption does not let instances join; null: it does, or there is none. */
  readonly adoption: string | null;
  /** Whether the cluster has stored data, or has had any. Its first members then never form a new one. Absent: no. */
  readonly hasDormantItem?: boolean;
  /** The claim in this member's `started#` item; null if there is none. */
  readonly claim: string | null;
}

/** `reason` is one sentence for the operator. */
export type BootDecision = { readonly reason: string } & (
  | { readonly action: 'wait'; readonly phase: AgentPhase }
  | { readonly action: 'setAside'; readonly why: 'copied' | 'wiped' }
  | { readonly action: 'start'; readonly spec: MemberSpec }
  /** `startExisting`: with the settings of the bootstrap, since the member's own are unknown. */
  | { readonly action: 'readRecord' | 'startExisting' | 'formNew' | 'join' }
);

export function decideBoot({ instanceId, disk, record }: BootFacts): BootDecision {
  const { isStored, stoppedByRecovery, data } = disk;
  // The cluster may already run from the stored data. A second member with this identity would serve a diverged
  // history.
  if (isStored)
    return wait('leaving', 'the data of this member is the final backup, for the next start of the cluster');
  if (stoppedByRecovery !== null) return wait('leaving', stoppedByRecovery);
  if ('fault' in data) return wait('starting', data.fault);
  // Such as a copied volume. Two members with one identity would violate raft's guarantees.
  if (data.hasMember && data.owner !== null && data.owner !== instanceId)
    return { action: 'setAside', why: 'copied', reason: 'data of another instance set aside' };
  if (isWiped(data)) return { action: 'setAside', why: 'wiped', reason: 'the data of this member is missing' };
  if (data.hasMember && data.spec !== null)
    return { action: 'start', spec: data.spec, reason: 'the disk holds a member' };
  if (record === undefined) return { action: 'readRecord', reason: 'the DynamoDB table is needed' };
  return decideWithRecord(instanceId, data, record);
}

/** Returns whether etcd has written a log that is gone. Under its old id, the member would have forgotten its votes. */
export function isWiped({ hasRun, hasMember }: Pick<DataOnDisk, 'hasRun' | 'hasMember'>): boolean {
  return hasRun && !hasMember;
}

/**
 * Allows an empty disk to form a new cluster only if the record names this instance, the bootstrap has not finished, and
 * this member was never started. Otherwise a member whose disk was wiped after it voted could return under the same id
 * without its entries, and acknowledged writes could be lost.
 */
function decideWithRecord(
  instanceId: string,
  data: DataOnDisk,
  { bootstrap, adoption, claim, hasDormantItem }: RecordFacts,
): BootDecision {
  if (adoption !== null) return wait('awaitingAdoption', adoption);
  if (bootstrap === null) return wait('awaitingBootstrap', 'there is no bootstrap record yet');
  if (data.hasMember) return { action: 'startExisting', reason: 'the disk holds a member: etcd continues with it' };
  const { createdAt, members } = bootstrap;
  const isNamed = members.some((member) => member.instanceId === instanceId);
  const hasLostDisk = claim !== null && claim !== data.claim;
  // A client can write to the first quorum while the other first members still install etcd.
  const isForming = createdAt === undefined || (bootstrap.isUnfinished === true && !hasDormantItem);
  if (isNamed && !hasLostDisk && isForming)
    return { action: 'formNew', reason: `the bootstrap record names ${instanceId}` };
  if (createdAt !== undefined)
    return { action: 'join', reason: `the cluster was created at ${createdAt} and this disk is empty: it has to join` };
  return wait(
    'awaitingJoin',
    isNamed ? describeLostDisk(instanceId) : `the bootstrap record does not name ${instanceId}`,
  );
}

/** Returns whether ClusterBootstrap has nothing left to do. A cluster with a client's write is created before that. */
export function isBootstrapFinished(bootstrap: Pick<BootstrapRecord, 'createdAt' | 'isUnfinished'> | null): boolean {
  return bootstrap?.createdAt !== undefined && bootstrap.isUnfinished !== true;
}

/** Returns whether one of the first members has stored its data. Agents of 2.0 did so without setting `createdAt`. */
export function hasStoredData({ members }: Pick<BootstrapRecord, 'members'>, dormant: DormantRecord | null): boolean {
  return isDormant(dormant) && members.some(({ instanceId }) => instanceId === dormant.data.member);
}

export function describeLostDisk(instanceId: string): string {
  return `the member ${instanceId} was started before, on a disk that no longer exists`;
}

function wait(phase: AgentPhase, reason: string): BootDecision {
  return { action: 'wait', phase, reason };
}
