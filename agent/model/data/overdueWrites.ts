/**
 * Writes that wait for the archive longer than its guarantee. After the loss of the members, only the agents' notes in
 * the table know of them. Pure; times are epoch milliseconds.
 */
import { type LogEnd, lacksEntry } from '../record/logEnd.ts';
import { type Coverage, clockErrorMs, type OverdueWrite, type PresenceRecord } from '../record/presence.ts';
import { currentForMs } from './coverage.ts';
import type { Sample } from './markBook.ts';

type LeaderSample = Pick<Sample, 'clusterId' | 'term' | 'commit' | 'revision' | 'atMs'>;

/** Returns the write that follows a coverage; null if none is known. The index 0 only means that there is no backup. */
function getFirstWrite({ clusterId, index, next }: Coverage, atMs: number): OverdueWrite | null {
  return next === 'write' && index > 0 ? { clusterId, term: 0, index: index + 1, atMs } : null;
}

/**
 * Returns the newest overdue write; null if there is none.
 * @param before the result of the last call, also of an earlier agent
 * @param sample null if this member does not lead
 */
export type FollowOverdue = (
  before: OverdueWrite | null,
  coverage: Coverage | null,
  sample: LeaderSample | null,
) => OverdueWrite | null;

/** A coverage ends at the first write that waits. The later ones show in etcd's revision, from 3.4 on. */
export function createOverdueFollowing(): FollowOverdue {
  let lastSample: LeaderSample | null = null;
  /** Those of the last seconds, each with the time at which it becomes overdue. */
  let recentWrites: readonly OverdueWrite[] = [];

  function takeDueWrites(sample: LeaderSample): readonly OverdueWrite[] {
    const { clusterId, term, commit, revision } = lastSample ?? sample;
    if ((sample.revision ?? 0) > (revision ?? Infinity))
      recentWrites = [...recentWrites, { clusterId, term, index: commit + 1, atMs: sample.atMs + currentForMs }];
    lastSample = sample;
    const due = recentWrites.filter(({ atMs }) => atMs <= sample.atMs);
    recentWrites = recentWrites.filter(({ atMs }) => atMs > sample.atMs);
    return due;
  }

  return (before, coverage, sample) => {
    const due = sample === null ? [] : takeDueWrites(sample);
    if (coverage === null) return before;
    const isLate = sample !== null && sample.atMs - coverage.untilMs > currentForMs;
    const found = isLate ? [...due, getFirstWrite(coverage, sample.atMs)] : [];
    const waiting = [before, ...found]
      .filter((write) => write !== null)
      .filter(({ clusterId, index }) => clusterId === coverage.clusterId && index > coverage.index);
    return waiting.toSorted((one, other) => other.index - one.index)[0] ?? null;
  };
}

export interface NotedArchive {
  /** Of all agents that the cluster ever had. Null if they cannot be read. */
  readonly notes: readonly PresenceRecord[] | null;
  /** Of the lost cluster; undefined if it is unknown. */
  readonly clusterId: string | undefined;
  /** Until when other sources show that the archive is complete. At least the cluster's last start from stored data. */
  readonly archivedUntilMs: number;
}

export interface LateArchive {
  /** Since when no source shows that the archive is complete. */
  readonly sinceMs: number;
  /** `lost`: the data lacks an overdue write. `unknown`: it can lack one. `none`: no note shows that. */
  readonly verdict: 'lost' | 'unknown' | 'none';
  /** Until when the notes show that the archive was late; `sinceMs` if they do not. */
  readonly untilMs: number;
}

/**
 * Compares data with what the agents have noted about the archive.
 * @param end null: the data is from before the cluster's log began
 */
export function compareWithNotes(end: LogEnd | null, { notes, clusterId, archivedUntilMs }: NotedArchive): LateArchive {
  if (notes === null) return { verdict: 'unknown', sinceMs: archivedUntilMs, untilMs: archivedUntilMs };
  const isOwn = (noted: { readonly clusterId: string }) => noted.clusterId === (clusterId ?? noted.clusterId);
  const ofLeaders = notes.flatMap(({ coverage, progress, at }) =>
    coverage && progress && isOwn(coverage) ? { coverage, progress, atMs: Date.parse(at) } : [],
  );
  const sinceMs = Math.max(archivedUntilMs, ...ofLeaders.map(({ coverage }) => coverage.untilMs));
  const late = ofLeaders.filter(
    ({ progress: { term, commit }, atMs }) =>
      atMs - sinceMs > currentForMs + clockErrorMs && lacksEntry(end, { term, index: commit }),
  );
  const lost = [
    ...notes.flatMap(({ overdueWrite }) => overdueWrite ?? []),
    // The stored notes of agents before 1.2 have only the coverage.
    ...late.flatMap(({ coverage, atMs }) => getFirstWrite(coverage, atMs) ?? []),
  ].filter((write) => isOwn(write) && write.atMs > sinceMs && lacksEntry(end, write));
  const untilMs = Math.max(sinceMs, ...[...late, ...lost].map(({ atMs }) => atMs));
  if (lost.length > 0) return { verdict: 'lost', sinceMs, untilMs };
  return { verdict: late.length > 0 ? 'unknown' : 'none', sinceMs, untilMs };
}

/** Returns the beginning of a message, for a verdict other than `none`. */
export function describeLateArchive({ sinceMs, untilMs }: LateArchive): string {
  const [since, until] = [sinceMs, untilMs].map((atMs) => new Date(atMs).toISOString());
  return untilMs > sinceMs
    ? `the archive was late from ${since} to at least ${until}`
    : `the DynamoDB table that shows whether the archive was late after ${since} cannot be read`;
}
