/**
 * Connects the duties that share the samples of this member's raft index: the note of its progress on the disk
 * (runtime/progress.ts), the marks that say which index was committed when (marking.ts), the archive (archiver.ts)
 * and its lag (archiveLag.ts).
 */
import { createMarkBook } from '#model/data/markBook.ts';
import type { AgreedData } from '#model/formats/archive.ts';
import { readLogState } from '#storage/wal/state.ts';
import { createProgressOfMember, readProgress } from '../../clients/etcd/etcdProgress.ts';
import { logIfProgrammingError } from '../../host/errors.ts';
import type { AgentContext } from '../runtime/context.ts';
import { createProgressNoting } from '../runtime/progress.ts';
import { whyRegionIsGivenUp } from '../runtime/view/givenUp.ts';
import { type ArchiveLag, createArchiveLag } from './archiveLag.ts';
import { type Archiver, createArchiver } from './archiver.ts';
import { createHeldLog } from './heldLog.ts';
import { createMarking, type Marking } from './marking.ts';
import type { LeaderProgress } from './openArchive.ts';

export interface Archiving
  extends Pick<Archiver, 'repeatLatePart' | 'hasUnstoredPart' | 'countGaps'>,
    Omit<ArchiveLag, 'round'>,
    Pick<Marking, 'ownSample'> {
  noteProgress(): Promise<void>;
  round(): Promise<void>;
  /** Archives the committed writes that this member has and the archive lacks, whether it leads or not. */
  flush(): Promise<void>;
  /**
   * Does the same from the disk of a stopped etcd. To be called in rounds: it tries again after a failure.
   * @param isDue whether etcd is kept down although its data is that of the cluster
   */
  flushStopped(isDue: boolean): Promise<void>;
  holdLog(): Promise<void>;
  measureLag(): Promise<void>;
}

export function createArchiving(context: AgentContext, getAgreedData: () => AgreedData | null): Archiving {
  const { identity, supervisor, record, notes, clock } = context;
  const markBook = createMarkBook();
  const pid = () => supervisor.pid;
  const marking = createMarking(clock, markBook, {
    pid,
    async readOwn() {
      if (supervisor.version === null) throw new Error('etcd has not been started yet');
      return readProgress(identity.address, supervisor.version);
    },
    readMember: createProgressOfMember(identity.address),
    async archivedIndex(clusterId) {
      const archived = await record.read('archive');
      return archived?.clusterId === clusterId ? archived.last.index : null;
    },
  });
  const heldLog = createHeldLog(context);
  const archiver = createArchiver(context, markBook, getAgreedData, heldLog);
  const lag = createArchiveLag(context, markBook, archiver);

  function getLeaderProgress(): LeaderProgress | null {
    const leading = marking.leading();
    const { version } = supervisor;
    return leading === null || version === null ? null : { ...leading, version };
  }

  /** Returns the newest mark that is on this member's disk. A follower reports entries that it has not written yet. */
  function getFollowerProgress(): LeaderProgress | null {
    const [noted, { version }] = [notes.progress(), supervisor];
    const mark = noted === null ? undefined : markBook.after({ index: 0, atMs: 0 }, noted.commit).at(-1);
    if (noted === null || mark === undefined || version === null) return null;
    return { ...noted, version, commit: mark.index, atMs: mark.atMs, revision: null };
  }

  async function flush(): Promise<void> {
    if (pid() === null) return;
    if (marking.leading() !== null) await marking.round().catch(logIfProgrammingError);
    const progress = getLeaderProgress() ?? getFollowerProgress();
    if (progress === null || (await whyRegionIsGivenUp(context)) !== null) return;
    // The usual archiver may be in a round. Parts can overlap.
    await createArchiver(context, markBook, getAgreedData, heldLog, true).round(progress);
  }

  let isFlushed = false;

  async function flushStopped(isDue: boolean): Promise<void> {
    const { version } = supervisor;
    if (!isDue || pid() !== null || version === null) {
      isFlushed = false;
      return;
    }
    const end = isFlushed ? null : readLogState(context.layout.dataDir, false);
    if (end === null || (await whyRegionIsGivenUp(context)) !== null) return;
    // No leader has reported the entries of the last moment. They were committed before now.
    const lastMark = { index: end.commit, atMs: clock.preciseMs() };
    const after: typeof markBook.after = (mark, upTo) => [
      ...markBook.after(mark, upTo),
      ...(upTo >= lastMark.index ? [lastMark] : []),
    ];
    const last = createArchiver(context, { after }, getAgreedData, heldLog, true);
    await last.round({ ...end, version, atMs: lastMark.atMs, revision: null });
    isFlushed = last.whyStalled() === null;
  }

  return {
    flush,
    flushStopped,
    noteProgress: createProgressNoting(notes, pid, marking.round),
    round: () => archiver.round(getLeaderProgress()),
    holdLog: heldLog.round,
    async repeatLatePart() {
      // A recovery can have left out the writes of that part.
      if (archiver.hasUnstoredPart() && (await whyRegionIsGivenUp(context)) === null) await archiver.repeatLatePart();
    },
    hasUnstoredPart: archiver.hasUnstoredPart,
    countGaps: archiver.countGaps,
    measureLag: () => lag.round(getLeaderProgress()),
    behindMs: lag.behindMs,
    coverage: lag.coverage,
    overdueWrite: lag.overdueWrite,
    adoptCoverage: lag.adoptCoverage,
    ownSample: marking.ownSample,
  };
}
