/** Stores facts about the member on the root volume, so that they survive a loss of the data volume. */
import { open } from 'node:fs/promises';
import type { RaftProgress } from '#model/data/progress.ts';
import { writeDurably } from '../../host/files.ts';
import { markersOnRoot, type Replaced, removeMarkers } from '../../host/markers.ts';

export interface MemberNotes {
  /** Term and commit index of the member, at least a second old when written; null: unknown. */
  progress(): RaftProgress | null;
  /** Resolves once the note is synced. */
  noteProgress(progress: RaftProgress): Promise<void>;
  /** Must be called before a new member starts. A note of another member proves that the disk is an old one. */
  forgetMember(): void;
  /** Names of the voters when this member was last healthy; null: unknown, or it is a learner. etcd need not run. */
  voters(): readonly string[] | null;
  noteVoters(names: readonly string[]): void;
  replaced(): Replaced | null;
  noteReplaced(replaced: Replaced): void;
  /** Whether an agent has stopped etcd to remove its member. The instance is being terminated, so the note stays. */
  hasStoppedToLeave(): boolean;
  noteStoppedToLeave(): void;
}

/** Smaller than a sector, which a disk writes atomically. */
const progressBytes = 256;

export function createMemberNotes(state: string): MemberNotes {
  const { progress, voters, replaced, stoppedToLeave } = markersOnRoot(state);
  return {
    progress: progress.read,
    async noteProgress(reached) {
      const text = JSON.stringify(reached).padEnd(progressBytes);
      if (!progress.exists()) return writeDurably(progress.path, text);
      // Written in place: one flush and no change of the folder, since this happens up to once a second.
      await using file = await open(progress.path, 'r+');
      await file.write(text, 0);
      await file.datasync();
    },
    forgetMember: () => removeMarkers(progress, voters),
    voters: voters.read,
    noteVoters(names) {
      const sorted = names.toSorted();
      if (JSON.stringify(voters.read()) !== JSON.stringify(sorted)) voters.write(sorted);
    },
    replaced: replaced.read,
    noteReplaced: replaced.write,
    hasStoppedToLeave: stoppedToLeave.exists,
    noteStoppedToLeave: () => stoppedToLeave.write(''),
  };
}
