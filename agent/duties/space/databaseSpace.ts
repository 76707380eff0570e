/** Frees space after etcd has raised the alarm NOSPACE, and disarms alarms. Runs in the leader's agent. */

import {
  decideSpaceStep,
  describeNoSpace,
  type RaisedAlarm,
  type SpaceFacts,
  type SpaceStep,
} from '#model/data/databaseSpace.ts';
import { compactsHistory } from '#model/process/tuning.ts';
import { createEtcdClient } from '../../clients/etcd/etcdClient.ts';
import { describeError } from '../../host/errors.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';
import { readPauseReason } from '../runtime/view/operationLock.ts';
import type { Peer } from '../runtime/view/peers.ts';
import { createDefragmentation } from './defragment.ts';
import { compactEarly, readFloor } from './history.ts';

export interface DatabaseSpaceRound {
  /** The state that housekeeping has read; null if it paused. This duty then reads it if necessary. */
  readonly state: ClusterState | null;
  /** Whether etcd has an alarm. */
  readonly alarmed: boolean;
}

export interface DatabaseSpace {
  /** Takes at most one step, and none while an earlier one runs. Never throws. */
  round(round: DatabaseSpaceRound): Promise<void>;
  /** Clears the reports when this member no longer leads. */
  clearReports(): void;
}

const callTimeoutMs = 1_500;

export function createDatabaseSpace(context: AgentContext): DatabaseSpace {
  const { identity, record, readClusterView, log, reports, clock } = context;
  const defragmentation = createDefragmentation(context);
  let busy = false;
  let compacted: { readonly revision: number; readonly atMs: number } | null = null;
  let disarmedAtMs = Number.NEGATIVE_INFINITY;
  let silentSinceMs: number | null = null;

  function requireOwnPeer({ peers }: ClusterState): Peer {
    const peer = peers.find(({ address }) => address === identity.address);
    if (peer === undefined) throw new Error('etcd on this instance does not answer');
    return peer;
  }

  const createOwnClient = (state: ClusterState) =>
    createEtcdClient({ ...requireOwnPeer(state), timeoutMs: callTimeoutMs });

  async function relieve(state: ClusterState): Promise<void> {
    const client = createOwnClient(state);
    const alarms = await client.alarms();
    const { members } = await client.members();
    const stored = await defragmentation.stored(state);
    const isSilent = stored.some(({ healthy, database }) => !healthy || database === null);
    silentSinceMs = isSilent ? (silentSinceMs ?? clock.monotonicMs()) : null;
    const facts: SpaceFacts = {
      alarms,
      listed: members.map(({ id }) => id),
      members: stored,
      silentForMs: silentSinceMs === null ? 0 : clock.monotonicMs() - silentSinceMs,
      compacts: compactsHistory(state.settings),
      floor: await readFloor(context, state),
      compacted: compacted && { revision: compacted.revision, sinceMs: clock.monotonicMs() - compacted.atMs },
      sinceDisarmedMs: clock.monotonicMs() - disarmedAtMs,
      paused: await readPauseReason('freeSpace', record, clock.awsMs()),
    };
    const step = decideSpaceStep(facts);
    reports.set('space', step === null ? [] : [describeNoSpace(facts, step)]);
    if (step !== null) await take(step, facts, state);
  }

  async function take(step: SpaceStep, { members }: SpaceFacts, state: ClusterState): Promise<void> {
    if (step.action === 'disarm') return disarm(step.alarms, step.says, state);
    if (step.action === 'compact') {
      await compactEarly(context, requireOwnPeer(state).version, step.revision, 'etcd has the alarm NOSPACE');
      compacted = { revision: step.revision, atMs: clock.monotonicMs() };
    }
    if (step.action !== 'defragment') return;
    const member = members.find(({ memberId }) => memberId === step.memberId);
    if (member !== undefined) await defragmentation.run(member, step.dataBytes);
  }

  async function disarm(alarms: readonly RaisedAlarm[], why: string, state: ClusterState): Promise<void> {
    for (const alarm of alarms) await createOwnClient(state).disarm(alarm);
    if (alarms.some(({ memberId }) => state.members.some(({ id }) => id === memberId)))
      disarmedAtMs = clock.monotonicMs();
    log('alarms disarmed', { alarms, why });
    await record.audit({ what: 'alarms of etcd disarmed', why, before: alarms });
    reports.set('space', []);
  }

  return {
    clearReports: () => reports.set('space', []),
    async round({ state, alarmed }) {
      if (busy) return;
      if (!alarmed) {
        compacted = null;
        silentSinceMs = null;
        return reports.set('space', []);
      }
      busy = true;
      try {
        const current = state ?? (await readClusterView()).state;
        if (current !== null) await relieve(current);
      } catch (error) {
        log('database space not checked', { error: describeError(error) }, 'warn');
      } finally {
        busy = false;
      }
    },
  };
}
