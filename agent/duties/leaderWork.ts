/** What the leader's agent does with each view of the cluster: membership, DNS, and the space of the databases. */
import { isMixed } from '#model/record/adoption.ts';
import { listForeignAndOddMembers } from '#model/rules/memberViews.ts';
import { describeError } from '../host/errors.ts';
import type { Description, HousekeepingRound } from '../protocol.ts';
import { reconcileDns } from './dns/clusterDns.ts';
import { type Draining, drainMember } from './dns/drain.ts';
import { createAdoptionWatch } from './membership/adoption.ts';
import { createHousekeeping, type HousekeepingOutcome } from './membership/housekeeping.ts';
import { resumeLeftovers } from './membership/rotationLeftovers.ts';
import type { AgentContext } from './runtime/context.ts';
import type { ClusterState } from './runtime/view/clusterView.ts';
import type { Observation } from './runtime/view/observe.ts';
import { readPauseReason } from './runtime/view/operationLock.ts';
import { createDatabaseSpace } from './space/databaseSpace.ts';

/** The results of the last round. They are null or empty if this member does not lead. */
export interface LeaderResults {
  round: HousekeepingRound | null;
  known: ClusterState | null;
  dns: Description['dns'];
  /** Members that this cluster did not start. */
  foreignMembers: Description['foreignMembers'];
}

export interface LeaderWork {
  readonly results: Readonly<LeaderResults>;
  lead(own: Observation): Promise<void>;
  /** Updates DNS while this leader waits to leave, so that clients find new members. The next leader does the rest. */
  leadWhileLeaving(): Promise<void>;
  follow(): void;
  /** During an adoption, acts for a leader that has no agent. */
  actForOldLeader(): Promise<void>;
  /** Takes this member away from its clients for good. */
  readonly drain: Draining['drain'];
}

export function createLeaderWork(context: AgentContext): LeaderWork {
  const { identity, record, dns, reports, log } = context;
  const housekeeping = createHousekeeping(context);
  const space = createDatabaseSpace(context);
  const watchAdoption = createAdoptionWatch(context);
  const results: LeaderResults = { round: null, known: null, dns: null, foreignMembers: [] };
  let stateForOldLeader: ClusterState | null = null;
  let drained = false;

  const dnsPauses = async () => (await readPauseReason('dns', record)) !== null;

  async function updateDns({ state, locked }: Omit<HousekeepingOutcome, 'round'>): Promise<void> {
    const exceptions = drained ? { leaving: identity.instanceId } : {};
    if (state !== null) {
      const done = await reconcileDns(dns, state, exceptions);
      results.dns = done && { verdict: done.verdict, reason: done.reason, targets: done.targets };
    } else if (locked) await reconcileDns(dns, locked, { ...exceptions, paused: true });
  }

  /** Reports foreign members and contradicting ones. Without a state it clears the report: another agent leads. */
  function reportMembers(state: ClusterState | null): void {
    results.foreignMembers = (state?.members ?? [])
      .filter(({ foreign }) => foreign)
      .map(({ id, name, healthy }) => ({ id, name, healthy }));
    reports.set(
      'members',
      state === null ? [] : listForeignAndOddMembers(state.members, state.odd, isMixed(state.adoption)),
    );
  }

  return {
    results,
    async lead(own) {
      if (results.known?.regions.every(({ group }) => group?.suspendedProcesses.length === 0) !== true)
        await resumeLeftovers(context).catch((error: Error) =>
          log('interrupted rotation not checked', { error: describeError(error) }, 'warn'),
        );
      const outcome = await housekeeping.round();
      const { round, state, locked } = outcome;
      results.round = round;
      // The leadership also moves under the lock.
      results.known = state ?? locked ?? null;
      if (state !== null) reportMembers(state);
      await updateDns(outcome);
      // A defragmentation takes minutes: DNS and membership do not wait for it.
      void space.round({ state, alarmed: own.status.alarms.length > 0 });
    },
    async leadWhileLeaving() {
      results.round = null;
      // If all members leave, no other agent removes a dead one, and without that the quorum to leave may be missing.
      const outcome = await housekeeping.round();
      await updateDns(outcome.state !== null && (await dnsPauses()) ? { state: null, locked: outcome.state } : outcome);
    },
    follow() {
      Object.assign(results, { round: null, known: null, dns: null });
      reportMembers(stateForOldLeader);
      space.clearReports();
    },
    async actForOldLeader() {
      stateForOldLeader = await watchAdoption();
    },
    drain(state, limits) {
      drained = true;
      const without = async () => ({ leaving: identity.instanceId, paused: await dnsPauses() });
      return drainMember(context, state, without, limits);
    },
  };
}
