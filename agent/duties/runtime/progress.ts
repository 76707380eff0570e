/**
 * Records term and commit index of this member once a second, so that a disk that was reset to an older state is
 * recognized.
 */
import { type RaftProgress, updateProgressNote } from '#model/data/progress.ts';
import { fallBackTo } from '../../host/errors.ts';
import type { MemberNotes } from './memberNotes.ts';

export const noteProgressEveryMs = 1_000;

/**
 * Returns one round, to be called every `noteProgressEveryMs`. It records the values of the previous round: a follower
 * reports an entry as committed while it is still writing it to disk. Values of a process that has exited are dropped,
 * since they may not have reached the disk.
 * @param pid of the running etcd; null while there is none
 * @param read rejects if etcd does not answer
 */
export function createProgressNoting(
  notes: Pick<MemberNotes, 'progress' | 'noteProgress'>,
  pid: () => number | null,
  read: () => Promise<RaftProgress>,
): () => Promise<void> {
  let before: { readonly pid: number; readonly progress: RaftProgress } | null = null;
  return async () => {
    const running = pid();
    const progress = running === null ? null : await read().catch(fallBackTo(null));
    const last = before;
    before = running === null || progress === null || pid() !== running ? null : { pid: running, progress };
    if (last === null || last.pid !== before?.pid) return;
    const note = updateProgressNote(notes.progress(), last.progress);
    if (note !== null) await notes.noteProgress(note);
  };
}
