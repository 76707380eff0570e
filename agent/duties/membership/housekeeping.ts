/** Removes members whose instance is gone, and reports findings. Runs every few seconds in the leader's agent. */

import type { LockRecord } from '#model/record/record.ts';
import { getReasonCode, type ReasonCode } from '#model/reports/reasons.ts';
import { decideHousekeeping, type Finding } from '#model/rules/housekeeping.ts';
import { getPauseReason, isLapsedDrill } from '#model/rules/lockRules.ts';
import { sumWanted } from '#model/rules/regions.ts';
import { mayBeDowngrading } from '#model/versions/hops.ts';
import { describeError } from '../../host/errors.ts';
import { logChanges } from '../../host/log.ts';
import type { HousekeepingRound as Round } from '../../protocol.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { TurnInHand } from '../runtime/membershipTurns.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';
import { readPauseReason } from '../runtime/view/operationLock.ts';
import { choosePeerForChanges } from '../runtime/view/peers.ts';
import { endDowngrade } from './endDowngrade.ts';
import { createReleasing } from './endedInstances.ts';
import { noteForeignVoters } from './foreignVoters.ts';
import { removeMember } from './removeMember.ts';

export interface Housekeeping {
  /** Runs one round. Unknown facts change nothing. */
  round(): Promise<HousekeepingOutcome>;
}

export interface HousekeepingOutcome {
  readonly round: Round;
  /** The state of the cluster for the duties that follow; null if they have to pause too. */
  readonly state: ClusterState | null;
  /** The state of the cluster if only the lock pauses them. */
  readonly locked?: ClusterState | null;
}

/** A drill whose tasks are being retried renews its lease late. */
const drillRetriesForMs = 600_000;
/** Without this note, another member takes over the leadership (leadership/idleLeader.ts). */
const noteEveryMs = 60_000;

export function createHousekeeping(context: AgentContext): Housekeeping {
  const { record, turns, readClusterView, log, clock } = context;
  const firstListedAtMs = new Map<string, number>();
  const releaseInstances = createReleasing(context);
  const logChange = logChanges(log);
  let notedAtMs = Number.NEGATIVE_INFINITY;

  /** Does the work that changes no membership. */
  async function workAlsoUnderLock(state: ClusterState): Promise<void> {
    if (clock.monotonicMs() - notedAtMs >= noteEveryMs) {
      await record.noteDuties();
      notedAtMs = clock.monotonicMs();
    }
    await releaseInstances(state);
    await noteForeignVoters(state, context);
  }

  /** Such a lock pauses no duty, but would stay in the table until the next operation. */
  async function freeLockOfStoppedDrill(lock: LockRecord): Promise<void> {
    if (isLapsedDrill(lock, clock.awsMs() - drillRetriesForMs) && (await record.freeLock(lock)))
      await record.audit({ what: `lock of ${lock.holder} freed`, why: 'the drill no longer renews its lease' });
  }

  const timestamp = () => new Date(clock.epochMs()).toISOString();

  function paused(reason: string, code: ReasonCode = 'other'): HousekeepingOutcome {
    return { round: { at: timestamp(), paused: reason, code, findings: [] }, state: null };
  }

  async function round(): Promise<HousekeepingOutcome> {
    const lock = await record.read('lock');
    if (lock?.isDrill) await freeLockOfStoppedDrill(lock);
    const view = await readClusterView();
    if (view.state !== null) await workAlsoUnderLock(view.state);
    const pausedBy = getPauseReason('changeMembers', lock);
    if (pausedBy !== null) {
      if (view.state !== null && getPauseReason('removeDead', lock) === null) await removeDeadMember(view.state);
      return {
        ...paused(pausedBy, 'lockHeld'),
        ...(getPauseReason('dns', lock) === null ? { state: view.state } : { locked: view.state }),
      };
    }
    if (view.state === null) return paused(view.reason, view.code);
    const aheadOfCluster = view.state.peers.find(
      (peer) => peer.healthy && mayBeDowngrading(peer.version, peer.clusterVersion),
    );
    if (aheadOfCluster !== undefined)
      await endDowngrade(aheadOfCluster, context).catch((error: Error) =>
        log('downgrade not checked', { error: describeError(error) }, 'warn'),
      );
    const findings = await removeDeadMember(view.state);
    return { round: { at: timestamp(), paused: null, findings }, state: view.state };
  }

  async function removeDeadMember(state: ClusterState): Promise<readonly Finding[]> {
    const { remove, findings } = decide(state);
    if (remove !== null) {
      const taken = await turns.take(`remove ${remove.memberId}`, (turn) => removeInTurn(remove.memberId, turn));
      if (taken.busy !== null) log('removal postponed', { reason: taken.busy });
    }
    return findings;
  }

  function decide(state: ClusterState) {
    const nowMs = clock.monotonicMs();
    for (const { id } of state.members) if (!firstListedAtMs.has(id)) firstListedAtMs.set(id, nowMs);
    for (const id of firstListedAtMs.keys())
      if (!state.members.some((member) => member.id === id)) firstListedAtMs.delete(id);
    const seenForMs = new Map([...firstListedAtMs].map(([id, at]) => [id, nowMs - at]));
    const { members, regions, sinceChangeMs } = state;
    return decideHousekeeping({ members, wanted: sumWanted(regions), sinceChangeMs, seenForMs });
  }

  /** Checks the cluster and the lock again in the turn before it removes the member. */
  async function removeInTurn(memberId: string, turn: TurnInHand): Promise<{ changed: boolean; result: null }> {
    const view = await readClusterView('fresh');
    const pausedBy = await readPauseReason('removeDead', record);
    if (view.state === null || pausedBy !== null) return { changed: false, result: null };
    const { state } = view;
    const { remove } = decide(state);
    const through = choosePeerForChanges(state);
    if (remove?.memberId !== memberId || through === undefined) return { changed: false, result: null };
    const removal = { memberId, members: state.members, through, what: `member ${memberId} removed` };
    await removeMember(context, turn, { ...removal, why: remove.reason, details: { remove } });
    return { changed: true, result: null };
  }

  return {
    async round() {
      const result = await round().catch((error: Error) => paused(describeError(error), getReasonCode(error)));
      const { paused: why, findings } = result.round;
      const fields = { paused: why, findings: findings.map((one) => one.text) };
      const level = why === null && findings.length === 0 ? 'info' : 'warn';
      logChange(JSON.stringify([why, findings]), 'housekeeping', fields, level);
      return result;
    },
  };
}
