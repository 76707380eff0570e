/** Finds where a new leader's agent continues the cluster's archive. Begins another if its log does not fit. */
import { addGap, findPauseEndMs } from '#model/data/archiveGaps.ts';
import { getCoverageOfParts, getRecordedCoverage } from '#model/data/coverage.ts';
import type { RaftProgress } from '#model/data/progress.ts';
import { type ArchiveRecord, archiveTime, type Mark } from '#model/formats/archive.ts';
import type { Coverage } from '#model/record/presence.ts';
import type { LogFiles } from '#storage/wal/files.ts';
import { parseEntryPlace } from '#storage/wal/records.ts';
import { createLogTail, LogGap, type LogTail } from '#storage/wal/tail.ts';
import type { AgentContext } from '../runtime/context.ts';

/** What the leader's etcd reported, and when. */
export interface LeaderProgress extends RaftProgress {
  /** X.Y.Z */
  readonly version: string;
  /** Epoch milliseconds. */
  readonly atMs: number;
  /** The revision of the key-value store; null before 3.4. */
  readonly revision: number | null;
}

/** The fields of the item `archive` that say how far the archive is. */
export type ArchivePosition = Pick<
  ArchiveRecord,
  'id' | 'clusterId' | 'last' | 'bytes' | 'writes' | 'checkpoint' | 'gapSince' | 'gaps'
>;

export interface OpenedArchive extends ArchivePosition {
  /** Returns the entries that follow the archived ones. */
  readonly tail: LogTail;
  readonly clusterToken: string;
  /** What can be restored with the stored parts, provided that this archive has a backup. */
  readonly coverage: Coverage;
  /** The last archived mark. */
  readonly mark: Mark;
}

/**
 * Returns null if the next round has to try again: the cluster is not created yet, or another agent may be the archiver.
 * @param missingIndex an entry that this member's log has turned out to lack; 0: none
 * @throws Error while this leader has to wait with another archive
 */
export type OpenArchive = (progress: LeaderProgress, missingIndex: number) => Promise<OpenedArchive | null>;

/** @param mayBegin false: it only continues the recorded archive */
export function createArchiveOpening(
  { identity, layout, record, clock, log }: AgentContext,
  files?: LogFiles,
  mayBegin = true,
): OpenArchive {
  const nowMs = clock.preciseMs;
  /** This member's progress when the record first had an entry of a later term. */
  let progressAtFirstDoubt: LeaderProgress | null = null;

  /**
   * Returns whether this member may begin another archive as the leader. If the archive ends in a later term, either
   * this member was replaced as the leader, or the disks of all members were set back. Only in the second case does it
   * commit further entries in its own term.
   */
  function stillLeads(progress: LeaderProgress, recorded: ArchiveRecord): boolean {
    if (recorded.last.term <= progress.term) return true;
    if (progressAtFirstDoubt?.term !== progress.term) progressAtFirstDoubt = progress;
    return progress.commit > progressAtFirstDoubt.commit;
  }

  /** Meanwhile, the archive stays as it is, so that the next leader can continue it from its own log. */
  function requirePauseOver(ending: ArchiveRecord): void {
    const endMs = findPauseEndMs(ending, identity.instanceId, nowMs());
    if (nowMs() >= endMs) return;
    const until = new Date(endMs).toISOString();
    throw new Error(
      `the WAL of ${identity.instanceId} repeatedly lacks new entries. The next backup waits until ${until}`,
    );
  }

  /** Returns since when writes cannot be restored if this archive ends. It may have no backup either. */
  async function describeGap(ending: ArchiveRecord, next: string): Promise<Pick<ArchiveRecord, 'gapSince' | 'gaps'>> {
    requirePauseOver(ending);
    const { untilMs } = getRecordedCoverage(ending, (await record.read('backup'))?.last);
    const since = new Date(untilMs).toISOString();
    return { gapSince: since, gaps: addGap(ending, { since, next }, nowMs()) };
  }

  return async (progress, missingIndex) => {
    const [recorded, bootstrap] = await Promise.all([record.read('archive'), record.read('bootstrap')]);
    // Nothing may stay of a cluster that is never created. A client's write creates it (firstWrite.ts).
    if (bootstrap !== null && bootstrap.createdAt === undefined) return null;
    const clusterToken = bootstrap?.clusterToken ?? identity.cluster;
    const { clusterId, commit: index, term, atMs } = progress;
    const isSameCluster = recorded?.clusterId === clusterId;
    if (isSameCluster && recorded.last.index >= missingIndex) {
      const tail = createLogTail(layout.dataDir, recorded.last.index, files);
      const mark = { index: recorded.last.index, atMs: Date.parse(recorded.at) };
      if (await hasArchivedEntry(tail, recorded.last))
        return { ...recorded, tail, clusterToken, coverage: getCoverageOfParts(recorded), mark };
    }
    if (!mayBegin || (isSameCluster && !stillLeads(progress, recorded))) return null;
    const id = `${archiveTime(nowMs())}-${identity.instanceId}`;
    const position = {
      id,
      clusterId,
      last: { index, term },
      bytes: 0,
      writes: recorded?.writes ?? 0,
      at: new Date(atMs).toISOString(),
      ...(isSameCluster && (await describeGap(recorded, id))),
    };
    if (!(await record.beginArchive(recorded, position))) return null;
    if (recorded !== null) log('the archive begins again', { id, last: position.last, before: recorded }, 'warn');
    return {
      ...position,
      tail: createLogTail(layout.dataDir, index + 1, files),
      clusterToken,
      coverage: getCoverageOfParts(position),
      mark: { index, atMs },
    };
  };
}

/** Returns whether the log has the last archived entry. After a restore of all disks it can be another one. */
async function hasArchivedEntry(tail: LogTail, { index, term }: ArchiveRecord['last']): Promise<boolean> {
  try {
    const [entry] = await tail.read(index);
    return entry !== undefined && parseEntryPlace(entry).term === term;
  } catch (error) {
    if (error instanceof LogGap) return false;
    throw error;
  }
}
