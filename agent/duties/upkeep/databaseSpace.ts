/**
 * Keeps free space in the databases: defragments them, and frees space after a NOSPACE alarm. Runs in the leader's
 * agent.
 */

import {
  noSpaceProblem,
  type RaisedAlarm,
  type SpaceFacts,
  type SpaceStep,
  spaceStep,
} from '#etcd/data/databaseSpace.ts';
import { type DefragmentationPolicy, defragmentationDecision } from '#etcd/data/fragmentation.ts';
import { betweenMarksMs, marked, revisionAnHourAgo } from '#etcd/data/revisions.ts';
import { mebibyte } from '#etcd/data/volumeSpace.ts';
import { compactsHistory } from '#etcd/process/tuning.ts';
import { createEtcdClient, type EtcdClient } from '../../clients/etcd/etcdClient.ts';
import type { AgentContext } from '../context.ts';
import type { ClusterState } from '../view/clusterView.ts';
import { readPauseReason } from '../view/operationLock.ts';
import { createDefragmentation } from './defragment.ts';

export interface DatabaseSpaceRound {
  /** The state that housekeeping has read; null if it paused. This duty then reads it if necessary. */
  readonly seen: ClusterState | null;
  /** Why housekeeping paused. */
  readonly paused: string | null;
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
/** Returns once this member has freed the history. etcd completes longer compactions itself. */
const compactTimeoutMs = 60_000;

export function createDatabaseSpace(context: AgentContext): DatabaseSpace {
  const { identity, record, readClusterView, log, reports, clock } = context;
  const defragmentation = createDefragmentation(context);
  let busy = false;
  let notedAtMs = Number.NEGATIVE_INFINITY;
  let compacted: { readonly revision: number; readonly atMs: number } | null = null;
  let disarmedAtMs = Number.NEGATIVE_INFINITY;
  let silentSinceMs: number | null = null;

  function own({ peers }: ClusterState, timeoutMs: number): EtcdClient {
    const peer = peers.find(({ address }) => address === identity.address);
    if (peer === undefined) throw new Error('etcd on this instance does not answer');
    return createEtcdClient({ ...peer, timeoutMs });
  }

  async function marksOf({ clusterId }: ClusterState) {
    const known = await record.readRevisions();
    return known?.clusterId === clusterId ? known.marks : [];
  }

  const isMarkDue = () => clock.monotonicMs() - notedAtMs >= betweenMarksMs;

  async function noteRevision(seen: ClusterState): Promise<void> {
    if (!isMarkDue()) return;
    const compacts = compactsHistory(seen.settings);
    const revision = compacts ? await own(seen, callTimeoutMs).revision() : null;
    const marks = revision === null ? null : marked(await marksOf(seen), { atMs: clock.awsMs(), revision });
    if (marks !== null) await record.writeRevisions({ clusterId: seen.clusterId, marks });
    notedAtMs = clock.monotonicMs();
  }

  async function relieve(seen: ClusterState): Promise<void> {
    const client = own(seen, callTimeoutMs);
    const alarms = await client.alarms();
    const { members } = await client.members();
    const stored = await defragmentation.stored(seen, true);
    const isSilent = stored.some(({ healthy, database }) => !healthy || database === null);
    silentSinceMs = isSilent ? (silentSinceMs ?? clock.monotonicMs()) : null;
    const facts: SpaceFacts = {
      alarms,
      listed: members.map(({ id }) => id),
      members: stored,
      silentForMs: silentSinceMs === null ? 0 : clock.monotonicMs() - silentSinceMs,
      compacts: compactsHistory(seen.settings),
      hourAgo: revisionAnHourAgo(await marksOf(seen), clock.awsMs()),
      compacted: compacted && { revision: compacted.revision, sinceMs: clock.monotonicMs() - compacted.atMs },
      sinceDisarmedMs: clock.monotonicMs() - disarmedAtMs,
      paused: await readPauseReason('freeSpace', record, clock.awsMs()),
    };
    const step = spaceStep(facts);
    reports.set('space', step === null ? [] : [noSpaceProblem(facts, step)]);
    if (step !== null) await take(step, facts, seen);
  }

  async function take(step: SpaceStep, { members }: SpaceFacts, seen: ClusterState): Promise<void> {
    if (step.action === 'disarm') return disarm(step.alarms, step.says, seen);
    if (step.action === 'compact') {
      log('compaction at the quota', { revision: step.revision });
      await record.audit({ what: `history compacted to revision ${step.revision}`, why: 'etcd has the alarm NOSPACE' });
      await own(seen, compactTimeoutMs).compact(step.revision);
      compacted = { revision: step.revision, atMs: clock.monotonicMs() };
    }
    const member = members.find(({ memberId }) => step.action === 'defragment' && memberId === step.memberId);
    if (member !== undefined) await defragmentation.run(member, 'etcd has the alarm NOSPACE');
  }

  async function disarm(alarms: readonly RaisedAlarm[], why: string, seen: ClusterState): Promise<void> {
    for (const alarm of alarms) await own(seen, callTimeoutMs).disarm(alarm);
    if (alarms.some(({ memberId }) => seen.members.some(({ id }) => id === memberId)))
      disarmedAtMs = clock.monotonicMs();
    log('alarms disarmed', { alarms, why });
    await record.audit({ what: 'alarms of etcd disarmed', why, before: alarms });
    reports.set('space', []);
  }

  async function defragmentFragmented(seen: ClusterState): Promise<void> {
    const members = await defragmentation.stored(seen, false);
    const decision = defragmentationDecision(members, policyOf(seen.settings));
    const member = members.find(({ memberId }) => memberId === decision?.memberId);
    if (decision !== null && member !== undefined) await defragmentation.run(member, decision.reason);
  }

  return {
    clearReports: () => reports.set('space', []),
    async round({ seen, paused, alarmed }) {
      if (busy) return;
      busy = true;
      const failed = (error: Error) => log('database space not checked', { error: error.message }, 'warn');
      try {
        // An operation that was halted can hold the lock for days, and the history of that time is needed afterwards.
        const view = seen ?? (alarmed || isMarkDue() ? (await readClusterView()).seen : null);
        if (view === null) return;
        await noteRevision(view).catch(failed);
        if (alarmed) return await relieve(view);
        reports.set('space', []);
        [compacted, silentSinceMs] = [null, null];
        if (paused === null) await defragmentFragmented(view);
      } catch (error) {
        failed(error as Error);
      } finally {
        busy = false;
      }
    },
  };
}

function policyOf(settings: ClusterState['settings']): DefragmentationPolicy {
  return {
    abovePercent: settings.defragmentAbovePercent,
    fromBytes: settings.defragmentFromMiB * mebibyte,
    quotaBytes: settings.quotaMiB * mebibyte,
  };
}
