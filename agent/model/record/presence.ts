/** The note by which an agent shows the others that it runs, and which services it reaches. Pure. */
import type { SharedLoad } from '../process/logLoad.ts';
import type { Diagnosis } from '../rules/diagnosis.ts';
import type { PeerReport } from '../rules/peerLinks.ts';

/** The services that the leader's duties need besides DynamoDB, without which an agent writes no note at all. */
export const dutyServices = ['s3', 'route53'] as const;
export type DutyService = (typeof dutyServices)[number];

export const serviceTitles: Readonly<Record<DutyService, string>> = { s3: 'S3', route53: 'Route 53' };

/** How far the newest restorable state reaches. data/coverage.ts has its rules. */
export interface Coverage {
  /** etcd's id, lower-case hex. */
  readonly clusterId: string;
  /** All writes of clients up to this raft index can be restored. */
  readonly index: number;
  /** So can all that were acknowledged before this time: epoch milliseconds. */
  readonly untilMs: number;
  /** What follows the index: a write that cannot be restored, entries that can be such writes, or nothing until then. */
  readonly next: 'write' | 'unread' | 'nothing';
}

/** A client's write that has waited for the archive longer than its guarantee. */
export interface OverdueWrite {
  /** etcd's id, lower-case hex. */
  readonly clusterId: string;
  /** Its entry has at least this term and this raft index. */
  readonly term: number;
  readonly index: number;
  /** When it was found overdue: epoch milliseconds. */
  readonly atMs: number;
}

/** Item `presence#INSTANCE`. */
export interface PresenceRecord extends SharedLoad {
  readonly cluster: string;
  readonly item: `presence#${string}`;
  /** ISO 8601, by AWS's clock. It differs in each note. */
  readonly at: string;
  /** What the agent's own etcd has reported within the last seconds. Absent if it does not answer. */
  readonly progress?: {
    /** Lower-case hex. */
    readonly clusterId: string;
    readonly term: number;
    readonly commit: number;
    readonly leads: boolean;
  };
  /** The services that have failed for this agent, and have not answered it since. S3 also for an unstored part. */
  readonly unreachable: readonly DutyService[];
  /** Whether a part of the log that this agent uploads hangs or is rejected. */
  readonly hasUnstoredPart?: boolean;
  /** How far the archive reaches. Only in the note of the leader's agent, and only if it knows. */
  readonly coverage?: Coverage;
  /**
   * The newest one that the agent has found as the leader's. It stays until the archive has it, because a cluster
   * usually loses its leader before its last member.
   */
  readonly overdueWrite?: OverdueWrite;
  /** Of its member. Absent while that serves. */
  readonly diagnosis?: Diagnosis;
  /** To the nearest voter of its region. Measured only while its member's requests are slow. */
  readonly roundTripMs?: number;
  /** Ids of the voters with which its etcd has no connection. Absent: none, or unknown. */
  readonly unconnectedPeers?: readonly string[];
  readonly peerPorts?: PeerReport['peerPorts'];
  /** The DNS names in the certificate that its member presents. Absent: plain HTTP, or unknown. */
  readonly certifiedNames?: readonly string[];
  /** Of its data volume. Absent if that has a fault. */
  readonly freeBytes?: number;
  /** `none`: the instance has no data. `servedAlone`: its data is held, and has formed a cluster of its own before. */
  readonly data?: 'none' | 'servedAlone' | undefined;
}

/**
 * Milliseconds between two notes. The leader's pace decides how soon its duties move. The only member has no reader but
 * a successor that joins, and each note is a paid write.
 */
export const presenceEveryMs = { leader: 2_000, follower: 5_000, onlyMember: 30_000 } as const;

/** By this much, the agents' idea of AWS's clock can differ. */
export const clockErrorMs = 2_000;
/** Two missed notes of a follower. */
const silentAfterMs = 2 * presenceEveryMs.follower + clockErrorMs;

/** `silent`: the agent hangs, has ended, or does not reach DynamoDB. `limited`: it lacks another service. */
export type AgentFault = 'silent' | 'limited';

/**
 * Returns why a member's agent could not run the leader's duties; null if no reason is known.
 * @param nowMs epoch milliseconds by AWS's clock
 */
export function findAgentFault(presence: PresenceRecord | null, nowMs: number): AgentFault | null {
  if (presence === null) return null;
  if (nowMs - Date.parse(presence.at) > silentAfterMs) return 'silent';
  return presence.unreachable.length > 0 ? 'limited' : null;
}

/** Returns whether a member serves, by a current note of its own agent; null if that agent is not sure. */
export function judgeOwnReport({ progress, diagnosis }: PresenceRecord): boolean | null {
  const { condition = 'serving' } = diagnosis ?? {};
  if (progress === undefined || ['hung', 'cutOff', 'catchingUp'].includes(condition)) return false;
  return condition === 'serving' ? true : null;
}

/**
 * Returns the free space of a member's data volume, and the longest time since it was measured; null: unknown.
 * @param nowMs epoch milliseconds by AWS's clock
 */
export function getNotedFreeBytes(
  presence: PresenceRecord | null,
  nowMs: number,
): { bytes: number; ageMs: number } | null {
  if (presence?.freeBytes === undefined || findAgentFault(presence, nowMs) === 'silent') return null;
  return { bytes: presence.freeBytes, ageMs: nowMs - Date.parse(presence.at) + clockErrorMs };
}
