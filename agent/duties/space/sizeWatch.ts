/** Collects the evidence that this member's database is larger than its data (model/data/oversize.ts). */
import { decideSizeFinding, isNearQuota, type SizeFinding } from '#model/data/oversize.ts';
import type { DatabaseSize } from '#model/reports/metrics.ts';
import { readSnapshotStreams } from '../../clients/etcd/etcdMetrics.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { Observation } from '../runtime/view/observe.ts';
import { createSizeComparison, findVotersInView } from './compareSizes.ts';

export interface SizeWatch {
  /** Must be called every few seconds. */
  assess(observation: Observation): Promise<SizeFinding | null>;
  /**
   * A finding stays in the status for an hour after its remedy, since its client can return.
   * @param reason why the remedy of the last finding waits; null: it was applied
   */
  noteOutcome(reason: string | null): void;
  /** For the status; absent: there is nothing to report. */
  warning(): string | undefined;
}

const callTimeoutMs = 1_500;
const remedyReportedMs = 3_600_000;
const plans = {
  none: 'Its agent restarts it before it reaches the quota',
  restart: 'Its agent restarts it',
  defragment: 'Its agent defragments it',
} as const;

export function createSizeWatch(context: AgentContext): SizeWatch {
  const { identity, backups, clock } = context;
  const compareSize = createSizeComparison(context, () => findVotersInView(context));
  let lastBytes = Number.POSITIVE_INFINITY;
  let wasOversized = false;
  let ownBefore = 0;
  /** Since when the open streams have sent this many messages; null: none was open. */
  let progress: { readonly sentMessages: number; readonly sinceMs: number } | null = null;
  let finding: SizeFinding | null = null;
  let wait: string | null = null;
  let remedied: { readonly text: string; readonly atMs: number } | null = null;

  async function find(database: DatabaseSize, hasAlarm: boolean): Promise<SizeFinding | null> {
    // A backup's snapshot that has just ended can still be in etcd's metrics, and in the size.
    const recentlyOwn = Math.max(ownBefore, backups.openSnapshots);
    ownBefore = backups.openSnapshots;
    const judged = await compareSize(database);
    // The members do not finish a compaction at the same moment.
    const oversize = wasOversized ? judged : null;
    wasOversized = judged !== null;
    const mayBeStalled = isNearQuota(database) && (hasAlarm || database.bytes > lastBytes || progress !== null);
    lastBytes = database.bytes;
    if (oversize === null && !mayBeStalled) {
      progress = null;
      return null;
    }
    const streams = await readSnapshotStreams(identity.address, callTimeoutMs);
    if (streams === null) return null;
    const { toClients, sentMessages } = streams;
    if (toClients === 0) progress = null;
    else if (progress?.sentMessages !== sentMessages) progress = { sentMessages, sinceMs: clock.monotonicMs() };
    if (oversize === null && progress === null) return null;
    const stalledMs = progress === null ? 0 : clock.monotonicMs() - progress.sinceMs;
    const ownSnapshots = Math.max(recentlyOwn, backups.openSnapshots);
    return decideSizeFinding({
      name: identity.instanceId,
      database,
      oversize,
      streams,
      stalledMs,
      ownSnapshots,
      hasAlarm,
    });
  }

  return {
    async assess({ database, status }) {
      finding = database === null ? null : await find(database, status.alarms.includes('NOSPACE'));
      return finding;
    },
    noteOutcome(reason) {
      wait = finding === null || finding.remedy === 'none' ? null : reason;
      if (finding === null || finding.remedy === 'none' || reason !== null) return;
      const at = new Date(clock.awsMs()).toISOString();
      const done = finding.remedy === 'restart' ? 'restarted' : 'defragmented';
      const text = `${identity.instanceId} was ${done} at ${at}, with this finding: ${finding.text}`;
      remedied = { text, atMs: clock.monotonicMs() };
      finding = null;
      wasOversized = false;
    },
    warning() {
      if (finding !== null)
        return `${finding.text}. ${plans[finding.remedy]}${wait === null ? '' : `, but waits: ${wait}`}`;
      return remedied !== null && clock.monotonicMs() - remedied.atMs < remedyReportedMs ? remedied.text : undefined;
    },
  };
}
