/**
 * Keeps on the root volume which revision this member had when, so that it can compact as the leader without the record.
 * A follower that lags notes a lower revision, which only keeps more history.
 *
 * An agent that starts without AWS cannot check its host's clock. So the marks age only by the monotonic clock, and the
 * time from the last mark to the start of the next agent does not count.
 */
import { addRevisionMark, findRevisionAt, mergeRevisionMarks, type RevisionMark } from '#model/data/revisions.ts';
import { keptNote } from '../../host/keptNote.ts';
import { markersOnRoot } from '../../host/markers.ts';
import type { AgentContext } from '../runtime/context.ts';

export interface KeptHistory {
  readonly clusterId: string;
  /** `minimumHistoryMinutes` in milliseconds. */
  readonly keptMs: number;
}

export interface OwnMarks {
  /** Notes the revision that this member has just reported. The marks of another cluster are dropped. */
  add(history: KeptHistory, revision: number): void;
  /** Returns the newest revision that is older than the kept history; null if none is known. */
  findFloor(history: KeptHistory): number | null;
  /** Adds the marks that the record has just returned, for the time in which this agent did not see its member. */
  inherit(history: KeptHistory, recorded: readonly RevisionMark[]): void;
  /** Returns the marks with the times of AWS's clock. */
  listForRecord(history: KeptHistory): readonly RevisionMark[];
}

const shiftTimes = (marks: readonly RevisionMark[], byMs: number): readonly RevisionMark[] =>
  marks.map(({ revision, atMs }) => ({ revision, atMs: atMs + byMs }));

export function createOwnMarks({ layout, clock, log }: AgentContext): OwnMarks {
  const note = keptNote(markersOnRoot(layout.state).revisions, null, log);
  const originMs = clock.monotonicMs() - (note.value?.marks.at(-1)?.atMs ?? 0);
  const nowMs = (): number => Math.round(clock.monotonicMs() - originMs);
  const listMarks = (clusterId: string): readonly RevisionMark[] =>
    note.value?.clusterId === clusterId ? note.value.marks : [];

  return {
    add({ clusterId, keptMs }, revision) {
      note.set({ clusterId, marks: addRevisionMark(listMarks(clusterId), { revision, atMs: nowMs() }, keptMs) });
    },
    findFloor: ({ clusterId, keptMs }) => findRevisionAt(listMarks(clusterId), nowMs() - keptMs),
    inherit({ clusterId, keptMs }, recorded) {
      if (note.value?.clusterId !== clusterId) return;
      const inherited = shiftTimes(recorded, nowMs() - clock.awsMs());
      note.set({ clusterId, marks: mergeRevisionMarks(note.value.marks, inherited, keptMs) });
    },
    listForRecord: ({ clusterId }) => shiftTimes(listMarks(clusterId), clock.awsMs() - nowMs()),
  };
}
