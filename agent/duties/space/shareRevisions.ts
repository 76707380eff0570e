/**
 * Reads and writes the item `revisions`. Each agent takes the marks that it has missed from there. The leader's agent
 * records its marks and the size of the data, and reports data that will fill the quota.
 */
import { isDeepStrictEqual } from 'node:util';
import { betweenSizesMs, listGrowthProblems, type SizeMark, withSize } from '#model/data/growth.ts';
import type { HistorySettings, RevisionMark, RevisionsRecord, Usage } from '#model/data/revisions.ts';
import { etcdKeyspace } from '../../clients/etcd/etcdMetrics.ts';
import { describeError } from '../../host/errors.ts';
import { logChanges } from '../../host/log.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { KeptHistory, OwnMarks } from './ownMarks.ts';

type Recorded = Required<Pick<RevisionsRecord, 'marks' | 'sizes'>>;
type SharedHistory = KeptHistory & HistorySettings;

export interface RevisionSharing {
  /** @param mayLackMarks whether the agent may have missed revisions before this one */
  noteRevision(revision: number, mayLackMarks: boolean): void;
  /**
   * Makes the calls that are due, unless earlier ones still run. The next round repeats failed ones. Never throws.
   * @param usage null: this member does not lead
   */
  round(history: SharedHistory, usage: Usage | null): Promise<void>;
}

const callTimeoutMs = 5_000;

export async function readRecordedRevisions({ record }: AgentContext, clusterId: string): Promise<Recorded> {
  const item = await record.read('revisions');
  return item?.clusterId === clusterId ? { marks: item.marks, sizes: item.sizes ?? [] } : { marks: [], sizes: [] };
}

const listRevisions = (marks: readonly RevisionMark[]): readonly number[] => marks.map(({ revision }) => revision);

export function createRevisionSharing(context: AgentContext, ownMarks: OwnMarks): RevisionSharing {
  const { identity, record, reports, clock, log } = context;
  const logChange = logChanges(log);
  let isBusy = false;
  let lacksMarks = false;
  let unrecordedRevision: number | null = null;
  /** The least bytes in use since the last recorded size. */
  let leastBytes = Number.POSITIVE_INFINITY;

  /** Returns null if no size is due. */
  async function measureSize(sizes: readonly SizeMark[], revision: number): Promise<SizeMark | null> {
    const atMs = clock.awsMs();
    const isDue = atMs - (sizes.at(-1)?.atMs ?? Number.NEGATIVE_INFINITY) >= betweenSizesMs;
    // The member can have lost the leadership while the record was read.
    if (!isDue || !Number.isFinite(leastBytes)) return null;
    return { revision, atMs, bytes: leastBytes, ...(await etcdKeyspace(identity.address, callTimeoutMs)) };
  }

  async function share(history: SharedHistory, usage: Usage | null): Promise<void> {
    const { clusterId, compacts } = history;
    const recorded = await readRecordedRevisions(context, clusterId);
    if (lacksMarks) ownMarks.inherit(history, recorded.marks);
    lacksMarks = false;
    if (usage === null || unrecordedRevision === null) return;

    const size = await measureSize(recorded.sizes, unrecordedRevision);
    const sizes = size === null ? recorded.sizes : withSize(recorded.sizes, size);
    const marks = compacts ? ownMarks.listForRecord(history) : [];
    if (size !== null || !isDeepStrictEqual(listRevisions(marks), listRevisions(recorded.marks)))
      await record.writeRevisions({ clusterId, marks, sizes });
    if (size !== null) leastBytes = Number.POSITIVE_INFINITY;
    unrecordedRevision = null;
    reports.set('growth', listGrowthProblems({ ...usage, sizes, compacts, nowMs: clock.awsMs() }));
  }

  return {
    noteRevision(revision, mayLackMarks) {
      unrecordedRevision = revision;
      lacksMarks ||= mayLackMarks;
    },
    async round(history, usage) {
      leastBytes = usage === null ? Number.POSITIVE_INFINITY : Math.min(leastBytes, usage.usedBytes);
      if (usage === null) reports.set('growth', []);
      const isDue = lacksMarks || (usage !== null && unrecordedRevision !== null);
      if (isBusy || !isDue) return;
      isBusy = true;
      const error = await share(history, usage).then(() => null, describeError);
      isBusy = false;
      logChange(error, 'revisions not shared', { error }, 'warn');
    },
  };
}
