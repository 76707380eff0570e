/**
 * Replaces this instance's member if its data differs from the majority. Uploads the data and removes the member once
 * it no longer leads (leadership.ts). etcd then exits, and the agent sets the data aside and joins again. Each step is
 * idempotent.
 */

import { confirmations, type DataFinding, decideReplacement } from '#model/data/memberData.ts';
import type { Need } from '#model/rules/regionReads.ts';
import { describeError } from '../../host/errors.ts';
import { logChanges } from '../../host/log.ts';
import { noteComparison } from '../archive/doubts.ts';
import { type CompareData, compareData } from '../comparison/compareData.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { TurnInHand } from '../runtime/membershipTurns.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';
import { readInterventionPauseReason } from '../runtime/view/operationLock.ts';
import { choosePeerForChanges, findPeer } from '../runtime/view/peers.ts';
import { removeMember } from './removeMember.ts';

/**
 * The pause after a comparison that has not led to the replacement, in intervals of `compareDataSeconds`. Each one reads
 * all data, and keeps the leader's agent from its own, which can end the finding.
 */
const pauseIntervals = 10;

/** Returns one round, to be called every few seconds with the id of this member. */
export function createReplacement(
  context: AgentContext,
  compare: CompareData = compareData,
): (memberId: string | null) => Promise<void> {
  const { identity, record, reports, log, clock } = context;
  const { instanceId } = identity;
  /** Member id whose data is in the bucket. */
  let uploaded: string | null = null;
  let refusal: { readonly reason: string; readonly untilMs: number } | null = null;
  const logChange = logChanges(log);

  async function takeStep(finding: DataFinding): Promise<string> {
    const { memberId } = finding;
    const state = await readStateIfRemovable(context, finding);
    if (typeof state === 'string') return state;
    if (refusal !== null && clock.monotonicMs() < refusal.untilMs) return refusal.reason;
    const { result } = await noteComparison(context, state.members, () => compare(state, context));
    const untilMs = clock.monotonicMs() + pauseIntervals * state.settings.compareDataSeconds * 1_000;
    if (result.verdict !== 'majority' || !result.odd.includes(memberId)) {
      const reason = 'another comparison before the replacement did not confirm it';
      if (result.verdict !== 'unknown') refusal = { reason, untilMs };
      return reason;
    }
    if (!(await record.claimDataReplacement(memberId))) {
      refusal = { reason: describeOtherReplacement(await record.read('data-replacement'), instanceId), untilMs };
      return refusal.reason;
    }
    if (uploaded !== memberId) await context.uploadReplaced();
    uploaded = memberId;
    const taken = await context.turns.take(`replace ${memberId}`, (turn) => removeInTurn(context, finding, turn));
    return taken.busy ?? taken.result;
  }

  return async (memberId) => {
    const finding = (await record.read('data'))?.findings.find((one) => one.memberId === memberId);
    if (finding === undefined) return reports.set('replacement', []);
    const reason = await takeStep(finding).catch(describeError);
    logChange(reason, 'replacement of this member', { memberId, reason }, 'warn');
    // Until then the difference is only observed, which the leader's agent reports.
    if (finding.times < confirmations) return;
    const text = `the data of ${instanceId} differs from that of the majority, and this member is not replaced yet: ${reason}`;
    reports.set('replacement', [{ text, heading: 'members-hold-different-data' }]);
  };
}

function describeOtherReplacement(
  other: { readonly name: string; readonly at: string } | null,
  instanceId: string,
): string {
  const which = other === null ? 'another member was replaced' : `${other.name} was replaced at ${other.at}`;
  return `one member a day is replaced automatically, and ${which}. Look for a common cause, such as disk errors, and then terminate ${instanceId} to replace it now`;
}

/** @returns why the member cannot be removed now, or the state of the cluster */
async function readStateIfRemovable(
  context: AgentContext,
  finding: DataFinding,
  need?: Need,
): Promise<ClusterState | string> {
  const pausedBy = await readInterventionPauseReason('replaceDifferingData', context);
  if (pausedBy !== null) return pausedBy;
  const view = await context.readClusterView(need);
  if (view.state === null) return view.reason;
  const decision = decideReplacement({ ...view.state, finding });
  return decision.action === 'wait' ? decision.reason : view.state;
}

/** Checks the cluster again in the turn, then removes the member. */
async function removeInTurn(
  context: AgentContext,
  finding: DataFinding,
  turn: TurnInHand,
): Promise<{ changed: boolean; result: string }> {
  const { identity } = context;
  const state = await readStateIfRemovable(context, finding, 'fresh');
  if (typeof state === 'string') return { changed: false, result: state };
  const sound = state.members.filter(({ differs }) => !differs);
  const others = state.peers.filter(({ address }) => address !== identity.address);
  const through = choosePeerForChanges({
    ...state,
    peers: sound.flatMap((member) => findPeer(others, member) ?? []),
  });
  if (through === undefined) return { changed: false, result: 'no other member answers a linearizable read' };
  const why = `the data of ${finding.name} has differed from that of the majority since revision ${finding.revision} or earlier`;
  await removeMember(context, turn, {
    memberId: finding.memberId,
    members: state.members,
    through,
    what: `member ${finding.memberId} removed, to join again`,
    why,
    details: { replaced: finding },
    warning: 'membership changed',
  });
  return { changed: true, result: 'it was removed and joins again' };
}
