/**
 * Notes which raft index was committed when. Every agent does it, so that the next leader knows the times of the
 * entries that its predecessor has not archived. A follower's agent asks the leader's etcd.
 */
import type { MarkBook, Sample } from '#model/data/markBook.ts';
import type { RaftProgress } from '#model/data/progress.ts';
import type { ReportedProgress } from '../../clients/etcd/etcdProgress.ts';
import type { Clock } from '../../host/clock.ts';
import { fallBackTo, logIfProgrammingError } from '../../host/errors.ts';

/** Where the samples come from. */
export interface MarkSources {
  /** Pid of the running etcd; null while there is none. */
  readonly pid: () => number | null;
  /** @throws Error if the member does not answer */
  readonly readOwn: () => Promise<ReportedProgress>;
  readonly readMember: (id: string) => Promise<ReportedProgress>;
  /** Returns the index up to which the log is archived; null if there is no archive of this cluster. */
  readonly archivedIndex: (clusterId: string) => Promise<number | null>;
}

export interface Marking {
  /**
   * Returns the progress of this member, to be called every second. While clients do not write, it makes one request:
   * a follower's agent asks its member and the leader in turn.
   * @throws Error if this member does not answer
   */
  round(): Promise<RaftProgress>;
  /** The last sample of this member that has a mark; null if it does not lead. */
  leading(): Sample | null;
  /** The last sample of this member; null if it has not answered for seconds. */
  ownSample(): Sample | null;
}

/** Pause between two samples while clients write. */
const busyEveryMs = 250;
/** How many such samples follow the last write. They take longer than an election. */
const busySamples = 20;
/** More entries in one round show that clients write, also if the revision stays. Health checks cause fewer. */
const busyEntries = 20;
/** A busy leader sometimes answers late. It counts as the leader for this long. */
const leadsForMs = 30_000;
/** How long `ownSample` returns a sample. A follower's agent takes one in every second round, and one may fail. */
const currentForMs = 5_000;
/** After this many new marks, eight minutes of writes, the archived ones are dropped from memory. */
const marksBetweenCleanUps = 2_000;

export function createMarking(
  { preciseMs: nowMs, sleep }: Pick<Clock, 'preciseMs' | 'sleep'>,
  markBook: MarkBook,
  sources: MarkSources,
): Marking {
  let ownSample: Sample | null = null;
  /** The process that has reported `ownSample`. */
  let ownPid: number | null = null;
  /** The last sample of this member that has a mark, which only a leader's can have. */
  let leadingSample: Sample | null = null;
  /** The last sample of any member. */
  let newestSample: Sample | null = null;
  /** The commit index of `newestSample` when the round began. */
  let commitAtRoundStart = Number.POSITIVE_INFINITY;
  let busySamplesLeft = 0;
  let isSamplingWrites = false;
  /** Whether the previous round sampled the leader instead of this member. */
  let hasSampledLeader = false;
  let forgetAtSize = marksBetweenCleanUps;

  /** Queries a member, and gives its answer to the mark book. */
  async function takeSample(read: () => Promise<ReportedProgress>): Promise<{ sample: Sample; isMarked: boolean }> {
    const askedMs = nowMs();
    const progress = await read();
    const atMs = nowMs();
    const sample = { ...progress, atMs, tookMs: Math.max(0, atMs - askedMs) };
    const isBusy =
      sample.revision !== (newestSample ?? sample).revision || sample.commit - commitAtRoundStart > busyEntries;
    newestSample = sample;
    if (isBusy) busySamplesLeft = busySamples;
    return { sample, isMarked: markBook.note(sample) };
  }

  async function sampleOwnMember(): Promise<Sample> {
    const pid = sources.pid();
    const { sample, isMarked } = await takeSample(sources.readOwn);
    if (isMarked) leadingSample = sample;
    else if (pid !== ownPid || sample.leaderId !== sample.memberId) leadingSample = null;
    ownSample = sample;
    ownPid = pid;
    return sample;
  }

  const getOtherLeaderId = () => (ownSample?.leaderId === ownSample?.memberId ? null : (ownSample?.leaderId ?? null));

  /** @returns whether another member leads, and has answered */
  async function sampleLeader(): Promise<boolean> {
    const id = getOtherLeaderId();
    if (id === null) return false;
    const answer = await takeSample(() => sources.readMember(id)).catch(fallBackTo(null));
    return answer?.sample.leaderId === id;
  }

  /** Takes frequent samples between the rounds, so that the times of the writes are known exactly enough. */
  async function sampleWhileWriting(): Promise<void> {
    isSamplingWrites = true;
    for (; busySamplesLeft > 0; busySamplesLeft--) {
      const paused = sleep(busyEveryMs);
      if (!(await sampleLeader())) await sampleOwnMember().catch(logIfProgrammingError);
      await paused;
    }
    isSamplingWrites = false;
  }

  async function forgetArchived(clusterId: string): Promise<void> {
    forgetAtSize = markBook.size + marksBetweenCleanUps;
    markBook.forgetBefore((await sources.archivedIndex(clusterId)) ?? 0);
    forgetAtSize = markBook.size + marksBetweenCleanUps;
  }

  /** Returns this member's progress. Without writes, a follower samples the leader instead in every second round. */
  async function readProgress(): Promise<Sample> {
    const leader = getOtherLeaderId();
    hasSampledLeader = !hasSampledLeader && busySamplesLeft === 0 && (await sampleLeader());
    if (hasSampledLeader && busySamplesLeft === 0 && ownSample !== null && ownPid === sources.pid()) return ownSample;
    const sample = await sampleOwnMember();
    if (getOtherLeaderId() !== leader) void sampleLeader();
    return sample;
  }

  return {
    async round() {
      commitAtRoundStart = newestSample?.commit ?? commitAtRoundStart;
      const { memberId, clusterId, term, commit } = await readProgress();
      if (busySamplesLeft > 0 && !isSamplingWrites) void sampleWhileWriting();
      if (markBook.size >= forgetAtSize) forgetArchived(clusterId).catch(logIfProgrammingError);
      return { memberId, clusterId, term, commit };
    },
    ownSample: () =>
      ownSample !== null && ownPid === sources.pid() && nowMs() - ownSample.atMs <= currentForMs ? ownSample : null,
    // A restarted etcd has lost the leadership.
    leading: () =>
      leadingSample !== null && ownPid === sources.pid() && nowMs() - leadingSample.atMs <= leadsForMs
        ? leadingSample
        : null,
  };
}
