/** The members of a running cluster: etcd's list, their health, and the state of their instances. */
import type { AgentFault } from '../record/presence.ts';
import type { Diagnosis } from './diagnosis.ts';
import type { PeerReport } from './peerLinks.ts';

/** Its report on its peers is from the current note of its agent, or from the reader's own probes. */
export interface KnownMember extends PeerReport {
  /** Lower-case hex. */
  readonly id: string;
  /** Instance id; empty if the member has not started. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
  /** Whether it has just answered a linearizable read. */
  readonly healthy: boolean;
  /**
   * `live`: EC2 or Auto Scaling knows the instance. `gone`: EC2 reports the id as terminated, or as not found while the
   * group does not contain it, confirmed seconds later. `unknown`: anything else, which alone justifies no removal.
   */
  readonly instance: 'live' | 'gone' | 'unknown';
  /** For `deadHostAfterMs`, it has not answered while its group or EC2 was terminating its instance. */
  readonly isSilentInTermination?: boolean;
  /** For `deadHostAfterMs`, its instance has been kept while its agent was silent, so it will not leave by itself. */
  readonly isAbandoned?: boolean;
  /** An operator has given up its region, so its removal needs no answer of EC2. */
  readonly isGivenUp?: boolean;
  /** Availability zone; null: unknown. */
  readonly zone: string | null;
  /** Region of its instance; null: unknown. */
  readonly region: string | null;
  /** Its region is the home of a cluster in several regions. */
  readonly isAtHome?: boolean;
  /**
   * This cluster did not start the member: the record has no claim of it. It is never removed, has no DNS records, and
   * does not count for the group's size. It votes, so it counts in every quorum calculation.
   */
  readonly foreign?: boolean;
  /** It lost the leadership within the last ten minutes: its disk was slow, or its agent did not run the duties. */
  readonly relieved?: boolean;
  /** Why its agent could not run the leader's duties. Absent: no reason is known. */
  readonly agentFault?: AgentFault;
  /** From the current note of its agent. Absent: it serves, there is no such note, or it is the reader's own member. */
  readonly diagnosis?: Diagnosis;
  /** From the same note. */
  readonly roundTripMs?: number;
  /** From the same note. */
  readonly certifiedNames?: readonly string[];
  /** From the same note: whether it passes its own health check. Absent: unknown. */
  readonly reportsServing?: boolean;
  /** Its data differs from that of the majority of the voters. */
  readonly differs?: boolean;
}

/**
 * etcd rejects another membership change until peers have been connected for this time (etcdserver: HealthInterval).
 */
export const settleMs = 5_000;

/** Returns whether a member was added and has not joined completely yet. */
export function isNewMember({ name, isLearner }: KnownMember): boolean {
  return name === '' || isLearner;
}

/** Returns a member's name for messages. */
export function nameMember({ id, name, peerUrls }: Pick<KnownMember, 'id' | 'name' | 'peerUrls'>): string {
  return name === '' ? `the member ${id} (${peerUrls.join(', ')}, not started yet)` : name;
}

/** Returns the members before and after the removal of one, for the audit trail. */
export function describeRemoval(memberId: string, members: readonly KnownMember[]) {
  const text = ({ id, name }: KnownMember) => `${id} ${name}`;
  return { before: members.map(text), after: members.filter(({ id }) => id !== memberId).map(text) };
}

/** Returns the members that this cluster started, which its groups account for. */
export function selectOwnMembers(members: readonly KnownMember[]): readonly KnownMember[] {
  return members.filter(({ foreign }) => !foreign);
}
