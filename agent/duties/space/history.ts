/**
 * Compacts the history before it fills the quota, and reports data that will fill it. Runs in the leader's agent, also
 * under the lock: a halted operation can hold that for days.
 */
import { isDeepStrictEqual } from 'node:util';
import { betweenSizesMs, listGrowthProblems, withSize } from '#model/data/growth.ts';
import { getUsedBytes } from '#model/data/oversize.ts';
import {
  addRevisionMark,
  chooseEarlyCompaction,
  findRevisionAt,
  getMarkIntervalMs,
  needsCompaction,
  type RevisionsRecord,
  type Usage,
} from '#model/data/revisions.ts';
import { compactsHistory } from '#model/process/tuning.ts';
import { type ClusterSettings, resolveLaterSettings } from '#model/record/clusterSettings.ts';
import { createEtcdClient } from '../../clients/etcd/etcdClient.ts';
import { etcdKeyspace } from '../../clients/etcd/etcdMetrics.ts';
import { describeError } from '../../host/errors.ts';
import type { AgentContext } from '../ground/context.ts';
import type { Observation } from '../ground/view/observe.ts';
import { createSizeComparison } from './compareSizes.ts';

export interface HistoryWatch {
  lead(own: Observation): Promise<void>;
  follow(own: Observation): void;
}

/** The cluster, as this member sees it. */
interface Store {
  readonly clusterId: string;
  /** X.Y.Z */
  readonly version: string;
  readonly settings: ClusterSettings;
}

const callTimeoutMs = 5_000;
/** Returns once this member has freed the history. etcd completes longer compactions itself. */
const compactTimeoutMs = 60_000;

const getKeptMs = (settings: ClusterSettings) => resolveLaterSettings(settings).minimumHistoryMinutes * 60_000;

async function readMarks(
  { record }: AgentContext,
  clusterId: string,
): Promise<Pick<RevisionsRecord, 'marks' | 'sizes'>> {
  const known = await record.readRevisions();
  return known?.clusterId === clusterId ? known : { marks: [] };
}

/** Returns the newest revision that is older than `minimumHistoryMinutes`; null if none is known. */
export async function readFloor(context: AgentContext, { clusterId, settings }: Store): Promise<number | null> {
  return findRevisionAt((await readMarks(context, clusterId)).marks, context.clock.awsMs() - getKeptMs(settings));
}

/** Compacts to this revision, and audits that. Also a failure is audited: etcd may still have ended older watches. */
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
    await audit(`compaction to revision ${revision} requested, but not confirmed: ${describeError(error)}`);
    throw error;
  }
  await audit(`history compacted to revision ${revision}`);
}

export function createHistoryWatch(context: AgentContext): HistoryWatch {
  const { identity, record, tuning, reports, clock } = context;
  const { address } = identity;
  const compareSize = createSizeComparison(context);
  let notedAtMs = Number.NEGATIVE_INFINITY;
  /** The least bytes in use since the last early compaction, and since the last recorded size. */
  let sinceCompaction: number | null = null;
  let sinceSize = Number.POSITIVE_INFINITY;

  const readRevision = async ({ version }: Store) =>
    (await createEtcdClient({ address, version, timeoutMs: callTimeoutMs }).revision()) ?? 0;

  async function compact(store: Store, usage: Usage): Promise<void> {
    const { compacted: oldest } = await etcdKeyspace(address, callTimeoutMs);
    const history = { oldest, floor: await readFloor(context, store), newest: await readRevision(store) };
    const revision = chooseEarlyCompaction(usage, history);
    if (revision === null) return;
    const why = `the database uses ${Math.floor((100 * usage.usedBytes) / usage.quotaBytes)} % of its quota`;
    await compactEarly(context, store.version, revision, why);
    sinceCompaction = usage.usedBytes;
  }

  async function recordMarks(store: Store, usage: Usage): Promise<void> {
    const { clusterId, settings } = store;
    const { marks, sizes = [] } = await readMarks(context, clusterId);
    const mark = { revision: await readRevision(store), atMs: clock.awsMs() };
    const compacts = compactsHistory(settings);
    const isSizeDue = mark.atMs - (sizes.at(-1)?.atMs ?? Number.NEGATIVE_INFINITY) >= betweenSizesMs;
    const size = isSizeDue && { ...mark, bytes: sinceSize, ...(await etcdKeyspace(address, callTimeoutMs)) };
    const next = {
      marks: compacts ? addRevisionMark(marks, mark, getKeptMs(settings)) : [],
      sizes: size ? withSize(sizes, size) : sizes,
    };
    if (!isDeepStrictEqual(next, { marks, sizes })) await record.writeRevisions({ clusterId, ...next });
    if (size) sinceSize = Number.POSITIVE_INFINITY;
    reports.set('growth', listGrowthProblems({ ...usage, sizes: next.sizes, compacts, nowMs: mark.atMs }));
    notedAtMs = clock.monotonicMs();
  }

  return {
    async lead({ member, database, status: { serverVersion: version, alarms } }) {
      const settings = tuning.settings();
      if (settings === null || member?.clusterId == null || database === null || version === null) return;
      const store = { clusterId: member.clusterId, version, settings };
      // No compaction frees the pages that a snapshot keeps on this member.
      const usedBytes = (await compareSize(database))?.dataBytes ?? getUsedBytes(database);
      sinceCompaction &&= Math.min(sinceCompaction, usedBytes);
      sinceSize = Math.min(sinceSize, usedBytes);
      const usage = { usedBytes, quotaBytes: database.quotaBytes, leastBytes: sinceCompaction };
      try {
        if (clock.monotonicMs() - notedAtMs >= getMarkIntervalMs(getKeptMs(settings))) await recordMarks(store, usage);
      } finally {
        // databaseSpace.ts handles alarms.
        if (alarms.length === 0 && compactsHistory(settings) && needsCompaction(usage)) await compact(store, usage);
      }
    },
    follow({ member }) {
      // A leader that has not answered once may still lead.
      if (member === null) return;
      notedAtMs = Number.NEGATIVE_INFINITY;
      sinceCompaction = null;
      sinceSize = Number.POSITIVE_INFINITY;
      reports.set('growth', []);
    },
  };
}
