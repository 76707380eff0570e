/**
 * The only code that removes a member. Its callers decide in their turn whether the removal is safe.
 *
 * | caller | removes |
 * | --- | --- |
 * | removeOwn.ts | the agent's own member, when its instance is terminated |
 * | replaceOwn.ts | the agent's own member, when its data differs from that of the majority |
 * | membership/volumeSpace.ts | the agent's own learner, when its volume has no space for the database |
 * | housekeeping.ts | a member whose instance is gone, whose host is dead, or whose region was given up (model/rules/deadHosts.ts) |
 * | join.ts | the same, or this instance's member whose data is gone, before the instance joins |
 * | leave.ts | at capacity 0, a member whose instance is kept and whose agent is silent |
 * | adoption.ts | the old members of an adoption, or the new ones in a rollback |
 */
import { describeRemoval, type KnownMember } from '#model/rules/knownMembers.ts';
import type { ClusterRecord } from '../../clients/aws/record.ts';
import { changeTimeoutMs } from '../../clients/etcd/etcdMembership.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { TurnInHand } from '../runtime/membershipTurns.ts';
import type { Peer } from '../runtime/view/peers.ts';

type Parts = Pick<AgentBasics, 'log' | 'etcd'> & { readonly record: Pick<ClusterRecord, 'audit'> };

interface Removal {
  readonly memberId: string;
  /** The members before the removal. */
  readonly members: readonly KnownMember[];
  /** The member that takes the request. */
  readonly through: Peer;
  /** For the audit trail. */
  readonly what: string;
  readonly why: string;
  /** Fields of the line in the log. */
  readonly details: object;
  /** Message of that line if it is a warning. */
  readonly warning?: string;
}

/**
 * Checks the turn, removes the member, and records that.
 * @throws Error as `requestRemoval`, or of the record
 */
export async function removeMember(parts: Parts, turn: TurnInHand, removal: Removal): Promise<void> {
  await requestRemoval(parts, turn, removal);
  await recordRemoval(parts, removal);
}

/** @throws Error if the turn is over, and as EtcdMembership.remove */
export function requestRemoval(
  { etcd }: Parts,
  turn: TurnInHand,
  { memberId, through }: Pick<Removal, 'memberId' | 'through'>,
): Promise<void> {
  turn.check();
  return etcd.membership({ ...through, timeoutMs: changeTimeoutMs }).remove(memberId);
}

export function recordRemoval({ record, log }: Parts, removal: Removal): Promise<void> {
  const { memberId, members, through, what, why, details, warning } = removal;
  const fields = { ...details, through: through.address };
  if (warning === undefined) log('membership changed', fields);
  else log(warning, fields, 'warn');
  return record.audit({ event: 'membership', what, why, ...describeRemoval(memberId, members) });
}
