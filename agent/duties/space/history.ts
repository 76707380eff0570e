/**
 * Compacts the history before it fills the quota. Only the leader's agent does it, also under the lock: a halted
 * operation can hold that for days. A compaction waits only for etcd, so that writes continue through an outage of AWS.
 * Any member can become the leader then, so every agent keeps the marks and the settings on its disk.
 */
import { getUsedBytes } from '#model/data/oversize.ts';
import {
  chooseEarlyCompaction,
  findRevisionAt,
  getMarkIntervalMs,
  type HistorySettings,
  needsCompaction,
  pickHistorySettings,
  type Usage,
} from '#model/data/revisions.ts';
import { createEtcdClient } from '../../clients/etcd/etcdClient.ts';
import { etcdKeyspace } from '../../clients/etcd/etcdMetrics.ts';
import { describeError } from '../../host/errors.ts';
import { keptNote } from '../../host/keptNote.ts';
import { markersOnRoot } from '../../host/markers.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { ClusterState } from '../runtime/view/clusterView.ts';
import type { Observation } from '../runtime/view/observe.ts';
import { createSizeComparison, findVotersOfLeader } from './compareSizes.ts';
import { createOwnMarks } from './ownMarks.ts';
import { createRevisionSharing, readRecordedRevisions } from './shareRevisions.ts';

export interface HistoryWatch {
  lead(own: Observation): Promise<void>;
  follow(own: Observation): Promise<void>;
}

/** The cluster, as this member sees it. */
interface Store extends HistorySettings {
  readonly clusterId: string;
  /** X.Y.Z */
  readonly version: string;
}

const callTimeoutMs = 5_000;
/** Returns once this member has freed the history. etcd completes longer compactions itself. */
const compactTimeoutMs = 60_000;

/** Returns the newest revision in the record that is older than `minimumHistoryMinutes`; null if none is known. */
export async function readFloor(context: AgentContext, { clusterId, settings }: ClusterState): Promise<number | null> {
  const { marks } = await readRecordedRevisions(context, clusterId);
  return findRevisionAt(marks, context.clock.awsMs() - pickHistorySettings(settings).keptMs);
}

/**
 * Compacts to this revision, and audits that in the background. Also a failure is audited: etcd may still have ended
 * older watches.
 */
export async function compactEarly(
  context: AgentContext,
  version: string,
  revision: number,
  why: string,
): Promise<void> {
  const { identity, record, log } = context;
  log('compaction at the quota', { revision, why });
  async function audit(what: string): Promise<void> {
    try {
      await record.audit({ what, why });
    } catch (error) {
      log('compaction not in the audit trail', { error: describeError(error) }, 'error');
    }
  }
  try {
    await createEtcdClient({ address: identity.address, version, timeoutMs: compactTimeoutMs }).compact(revision);
  } catch (error) {
    void audit(`compaction to revision ${revision} requested, but not confirmed: ${describeError(error)}`);
    throw error;
  }
  void audit(`history compacted to revision ${revision}`);
}

/** @param listDiffering returns the names of the members that are known to hold different data */
export function createHistoryWatch(context: AgentContext, listDiffering: () => readonly string[]): HistoryWatch {
  const { identity, layout, tuning, clock, log } = context;
  const { address } = identity;
  const knownSettings = keptNote(markersOnRoot(layout.state).historySettings, null, log);
  const marks = createOwnMarks(context);
  const sharing = createRevisionSharing(context, marks);
  const compareSize = createSizeComparison(context, () => findVotersOfLeader(context, listDiffering()));
  /** `source` identifies the cluster, the process of etcd and its role. */
  let lastMark = { source: '', atMs: 0 };
  /** The least bytes in use since the last early compaction. */
  let sinceCompaction: number | null = null;

  const readRevision = async ({ version }: Store) =>
    (await createEtcdClient({ address, version, timeoutMs: callTimeoutMs }).revision()) ?? 0;

  async function compact(store: Store, usage: Usage): Promise<void> {
    const { compacted: oldest } = await etcdKeyspace(address, callTimeoutMs);
    const history = { oldest, floor: marks.findFloor(store), newest: await readRevision(store) };
    const revision = chooseEarlyCompaction(usage, history);
    if (revision === null) return;
    const why = `the database uses ${Math.floor((100 * usage.usedBytes) / usage.quotaBytes)} % of its quota`;
    await compactEarly(context, store.version, revision, why);
    sinceCompaction = usage.usedBytes;
  }

  /** Returns null if etcd does not answer, or no agent on this instance has read the settings. */
  function describeStore({ member, status: { serverVersion: version } }: Observation): Store | null {
    const settings = tuning.settings();
    if (settings !== null) knownSettings.set(pickHistorySettings(settings));
    if (knownSettings.value === null || member?.clusterId == null || version === null) return null;
    return { ...knownSettings.value, clusterId: member.clusterId, version };
  }

  async function markIfDue(store: Store, { pid, member }: Observation): Promise<void> {
    // A new process can have older data, and a new leader can have lagged.
    const source = `${store.clusterId} ${pid} ${member?.isLeader}`;
    const isNewSource = source !== lastMark.source;
    if (!isNewSource && clock.monotonicMs() - lastMark.atMs < getMarkIntervalMs(store.keptMs)) return;
    const revision = await readRevision(store);
    marks.add(store, revision);
    sharing.noteRevision(revision, isNewSource);
    lastMark = { source, atMs: clock.monotonicMs() };
  }

  return {
    async lead(own) {
      const { database, status } = own;
      const store = describeStore(own);
      if (store === null || database === null) return;
      await markIfDue(store, own);
      // No compaction frees the pages that a snapshot keeps on this member.
      const usedBytes = (await compareSize(database))?.dataBytes ?? getUsedBytes(database);
      sinceCompaction &&= Math.min(sinceCompaction, usedBytes);
      const usage = { usedBytes, quotaBytes: database.quotaBytes, leastBytes: sinceCompaction };
      void sharing.round(store, usage);
      // databaseSpace.ts handles alarms.
      if (status.alarms.length === 0 && store.compacts && needsCompaction(usage)) await compact(store, usage);
    },
    async follow(own) {
      const store = describeStore(own);
      // A leader that has not answered once may still lead.
      if (store === null || own.database === null) return;
      sinceCompaction = null;
      await markIfDue(store, own);
      void sharing.round(store, null);
    },
  };
}
