/** Promotes this member from learner to voter as soon as it has caught up with the leader, and its etcd runs well. */
import type { KnownMember } from '#model/rules/knownMembers.ts';
import { whyChangeIsUnsafe } from '#model/rules/memberSafety.ts';
import { changeTimeoutMs, EtcdRefusal } from '../../clients/etcd/etcdMembership.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { Done } from '../runtime/membershipTurns.ts';
import { choosePeerForChanges } from '../runtime/view/peers.ts';
import { hasSpaceToRun } from './volumeSpace.ts';

/** How long the etcd of a second voter must have followed the leader: from then on, both are needed for each write. */
const secondVoterMs = 15_000;

/** Returns one round, which promotes this member if it is a learner and returns why it did not; null otherwise. */
export function createPromotion(context: AgentContext): () => Promise<string | null> {
  const { disk, layout, observe, clock } = context;
  /** The process that followed the leader in the last round. */
  let following: { readonly pid: number; readonly sinceMs: number } | null = null;

  /** An etcd that exits soon after each start can answer for a moment. */
  async function whyNotFit(voters: number): Promise<string | null> {
    const { pid, status } = await observe();
    const before = following?.pid === pid ? following : null;
    following = pid === null || status.leaderId === null ? null : (before ?? { pid, sinceMs: clock.monotonicMs() });
    if (status.crashLooping) return 'its etcd exits repeatedly';
    const neededMs = voters === 1 ? secondVoterMs : 0;
    if (following === null || before === null || clock.monotonicMs() - before.sinceMs < neededMs)
      return 'its etcd has not followed the leader for long enough';
    return hasSpaceToRun(layout) ? null : 'its data volume is nearly full';
  }

  return async () => {
    const registration = disk.registration();
    if (registration === null || !registration.started || registration.voter) return null;
    const reason = await promote(registration.memberId, whyNotFit, context);
    if (reason === null) disk.register({ ...registration, voter: true });
    return reason;
  };
}

/**
 * Tries once. A learner that is fit counts as healthy: etcd refuses the promotion until it has nine tenths of the
 * leader's log (etcdserver: readyPercent).
 * @returns why it is not a voter yet; null if it is one
 */
async function promote(
  memberId: string,
  whyNotFit: (voters: number) => Promise<string | null>,
  context: AgentContext,
): Promise<string | null> {
  const { turns, record, readClusterView, log, etcd } = context;
  const first = await readClusterView('members');
  if (first.state === null) return first.reason;
  const listed = first.state.members.find(({ id }) => id === memberId);
  if (listed?.name && !listed.isLearner) return null;
  if (listed?.name === '') return 'it has not started yet';
  const voters = (members: readonly KnownMember[]) => members.filter(({ isLearner }) => !isLearner).length;
  const unfit = await whyNotFit(voters(first.state.members));
  if (unfit !== null) return unfit;
  const taken = await turns.take(`promote ${memberId}`, async (turn) => {
    const view = await readClusterView('members');
    if (view.state === null) return unchanged(view.reason);
    const { members } = view.state;
    const own = members.find(({ id }) => id === memberId);
    if (own === undefined) return unchanged(`the member ${memberId} is no longer listed`);
    if (!own.isLearner) return unchanged(null);
    const caughtUp = members.map((member) => (member.id === memberId ? { ...member, healthy: true } : member));
    const unsafe = whyChangeIsUnsafe(caughtUp, { kind: 'promote', id: memberId });
    if (unsafe !== null) return unchanged(unsafe);
    const through = choosePeerForChanges(view.state);
    if (through === undefined || view.state.leaderId === null) return unchanged('there is no leader');
    const unfitNow = await whyNotFit(voters(members));
    if (unfitNow !== null) return unchanged(unfitNow);
    turn.check();
    try {
      await etcd.membership({ ...through, timeoutMs: changeTimeoutMs }).promote(memberId);
    } catch (error) {
      if (error instanceof EtcdRefusal) return unchanged(error.message);
      throw error;
    }
    log('promoted', { memberId, through: through.address });
    await record.audit({
      event: 'membership',
      what: `${own.name} promoted to a voter`,
      why: 'it has caught up',
      after: { memberId },
    });
    return { changed: true, result: null };
  });
  return taken.busy ?? taken.result;
}

function unchanged(reason: string | null): Done<string | null> {
  return { changed: false, result: reason };
}
