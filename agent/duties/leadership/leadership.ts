/**
 * Moves the leadership to the preferred member. The leader's own agent decides, since only the leader can transfer it.
 */

import { isAt } from '#model/dns/addresses.ts';
import { describeSlowDisk } from '#model/reports/latency.ts';
import { getInterventionRule } from '#model/rules/interventions.ts';
import type { KnownMember } from '#model/rules/knownMembers.ts';
import {
  decideLeadership,
  hasBeenSlow,
  isUnfitToLead,
  type LeadershipDecision,
  type LeadershipFacts,
  slowAllowedMs,
} from '#model/rules/leadership.ts';
import { describeError, fallBackTo } from '../../host/errors.ts';
import { logChanges } from '../../host/log.ts';
import type { DiskRound } from '../health/diskWatch.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';
import type { Observation } from '../runtime/view/observe.ts';
import { handOver } from './handOver.ts';

export interface LeadershipRound extends Pick<LeadershipFacts, 'diagnosis' | 'networkSlowForMs'> {
  readonly observation: Observation;
  readonly disk: DiskRound;
  /** The state that another duty has just read; null: read it if necessary. */
  readonly known: ClusterState | null;
}

export interface Leadership {
  /** Runs in every agent, also while an operation holds the lock, since it changes no member. */
  round(round: LeadershipRound): Promise<void>;
}

/** Longer than the usual delay of a move, and than a second attempt. */
const waitReportedAfterMs = 120_000;

export function createLeadership(context: AgentContext): Leadership {
  const { identity, record, readClusterView, log, reports, interventions, etcd, clock } = context;
  let inRegions = 1;
  let awaySinceMs: number | null = null;
  let movedAtMs = Number.NEGATIVE_INFINITY;
  const logChange = logChanges(log);
  let refused = 0;
  /** Set while the disk is slow. It keeps the first values, so that the reported text does not change. */
  let slow: { readonly disk: DiskRound; movedTo: string | null } | null = null;

  function report({ disk, observation, diagnosis }: LeadershipRound): void {
    if (disk.slowForMs < slowAllowedMs || diagnosis?.cause === 'network') slow = null;
    else slow ??= { disk, movedTo: null };
    const leads = observation.member?.isLeader === true;
    const { instanceId: name } = identity;
    const problem = slow && describeSlowDisk({ name, ...pickLatencies(slow.disk), leads, movedTo: slow.movedTo });
    reports.set('slow disk', problem === null ? [] : [problem]);
  }

  /** @param reason null: no move is due */
  function reportWait(reason: string | null): void {
    const refusal = refused > 0 ? '; etcd has not completed the last leadership transfer' : '';
    reports.setWait('the leadership transfer', reason && reason + refusal, waitReportedAfterMs);
  }

  /**
   * Returns the members. Through a slow leader the others may seem not to answer; then the leader's own list is used.
   */
  async function readMembers({
    disk,
    known,
    observation,
    networkSlowForMs = 0,
  }: LeadershipRound): Promise<Members | null> {
    const mustKnow = hasBeenSlow({ slowForMs: disk.slowForMs, networkSlowForMs });
    const state = known ?? (mustKnow || inRegions > 1 ? (await readClusterView()).state : null);
    inRegions = state?.regions.length ?? inRegions;
    const version = observation.status.serverVersion;
    if (version === null) return null;
    if (state !== null) return { members: state.members, drained: state.drained ?? null, version };
    const ownId = observation.member?.id ?? null;
    if (!mustKnow || ownId === null) return null;
    const listed = listMembersWithFastDisks({ id: ownId, name: identity.instanceId }, disk);
    return { members: await Promise.all(listed.map(addAgentNote)), version };
  }

  /** The view is also missing if all members are sick. A record that does not answer must not keep a slow leader. */
  async function addAgentNote(member: KnownMember): Promise<KnownMember> {
    const presence = member.name === '' ? null : await record.readPresence(member.name).catch(fallBackTo(null));
    const { diagnosis, peerPorts } = presence ?? {};
    return { ...member, ...(diagnosis && { diagnosis }), ...(peerPorts && { peerPorts }) };
  }

  async function countUnconfirmed({ move, reason }: MoveDecision): Promise<void> {
    if (getInterventionRule(move).brake?.countsAttempts)
      await interventions.countMove(move, `etcd has not confirmed this transfer: ${reason}`);
  }

  async function moveAway(decision: MoveDecision, version: string): Promise<void> {
    const { to: successors, reason, relieve, move } = decision;
    // Tries another member each time, since etcd may not reach the first one.
    const successor = successors[refused % successors.length];
    if (successor === undefined || (await interventions.readObstacle(move)) !== null) return;
    movedAtMs = clock.monotonicMs();
    awaySinceMs = null;
    // Recorded before the move: if this agent exits in between, the next one completes it.
    if (relieve)
      await record
        .relieve(identity.instanceId)
        .catch((error: Error) => log('relieved member not recorded', { error: describeError(error) }, 'warn'));
    const leader = { address: identity.address, version };
    const access = { membership: etcd.membership, interventions, log };
    const moved = await handOver({ leader, to: successor.id, move, why: reason }, access);
    refused = moved ? 0 : refused + 1;
    if (!moved) return countUnconfirmed(decision);
    if (slow !== null) slow.movedTo = successor.name;
    await record.audit({ what: `leadership moved to ${successor.name}`, why: reason });
  }

  return {
    async round(round) {
      report(round);
      const { observation, disk, known: _, ...health } = round;
      const found = observation.member?.isLeader ? await readMembers(round) : null;
      const own = found?.members.find(
        ({ id, peerUrls }) => id === observation.member?.id || isAt(peerUrls, identity.address),
      );
      if (found === null || own === undefined) {
        awaySinceMs = null;
        reportWait(null);
        return;
      }
      const nowMs = clock.monotonicMs();
      const facts = {
        ...health,
        ownId: own.id,
        ...found,
        slowForMs: disk.slowForMs,
        fast: disk.fast.map(({ member }) => member.id),
        awayForMs: awaySinceMs === null ? 0 : nowMs - awaySinceMs,
        sinceMoveMs: nowMs - movedAtMs,
      };
      const decision = decideLeadership(facts);
      logChange(decision.reason, 'leadership', { action: decision.action, reason: decision.reason });
      reportWait(isUnfitToLead(facts, own) ? decision.reason : null);
      if (decision.action === 'stay') awaySinceMs = decision.away ? (awaySinceMs ?? nowMs) : null;
      else await moveAway(decision, found.version);
    },
  };
}

type MoveDecision = Extract<LeadershipDecision, { action: 'move' }>;
type Members = Pick<LeadershipFacts, 'members' | 'drained' | 'version'>;

function listMembersWithFastDisks(
  leader: Pick<KnownMember, 'id' | 'name'>,
  { fast }: DiskRound,
): readonly KnownMember[] {
  const place = { instance: 'unknown', zone: null, region: null } as const;
  const answering = fast.map(({ member: one }) => ({ ...one, ...place, healthy: true }));
  const own = { ...leader, peerUrls: [], isLearner: false, healthy: true };
  return [{ ...own, ...place }, ...answering];
}

function pickLatencies({ fsyncMs, fast }: DiskRound) {
  return { fsyncMs, othersMs: Math.max(...fast.map((one) => one.fsyncMs)) };
}
