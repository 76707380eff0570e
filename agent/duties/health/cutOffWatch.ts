import type { Sample } from '#model/data/markBook.ts';
import type { Evidence } from '#model/rules/diagnosis.ts';
import { decideMinorityStep, isFresh, type MinorityStep, type Position, type Sighting } from '#model/rules/minority.ts';
import { readProgress } from '../../clients/etcd/etcdProgress.ts';
import { fallBackTo } from '../../host/errors.ts';
import { keptNote } from '../../host/keptNote.ts';
import { markersOnRoot, type Shedding } from '../../host/markers.ts';
import type { AgentContext } from '../runtime/context.ts';

/** @param readAtMs when the read began, by the monotonic clock */
type Read = Omit<Sighting, 'ageMs'> & { readonly readAtMs: number };

type Report = Omit<Sample, 'tookMs'>;

/**
 * A longer gap between two reports is a hang of etcd or of the instance. The member was not cut off during it, and the
 * quorum may need it while it catches up.
 */
const longestGapMs = 3_000;

export interface CutOffWatch {
  /** Must be called every second. It makes no request while the member follows its leader. */
  round(): Promise<void>;
  leftBehind(): Evidence['leftBehind'];
  /** Asks etcd again, because the partition may have ended. Returns the position of the others if it has not. */
  confirm(): Promise<Position | null>;
  /** Must be called before the restart. */
  noteShed(others: Position): void;
  /** The restart with which the member has shed its clients; null if it has caught up since, or never did. */
  lastShedding(): Shedding | null;
}

/** @param lastProgress what this member has reported within the last seconds; null if it does not answer */
export function createCutOffWatch(context: AgentContext, lastProgress: () => Report | null): CutOffWatch {
  const { identity, layout, record, supervisor, notes, disk, clock, log } = context;
  const note = keptNote(markersOnRoot(layout.state).shedding, null, log);
  let unchanged = { state: '', sinceMs: 0 };
  let reportedAtMs = 0;
  let reads: readonly Read[] = [];
  /** The other instances, as first read while this member stands still. */
  let instances: readonly string[] | null = null;

  /** If the noted process still runs, its agent ended before the restart, or could not stop it. */
  const lastShedding = () => (note.value?.pid === supervisor.pid ? null : note.value);

  function decide(progress: Report | null): MinorityStep {
    const { pid, version } = supervisor;
    const nowMs = clock.monotonicMs();
    reads = reads.filter(({ readAtMs }) => isFresh({ ageMs: nowMs - readAtMs }));
    const sightings = reads.map((read) => ({ ...read, ageMs: nowMs - read.readAtMs }));
    const shedAt = lastShedding()?.others ?? null;
    if (progress === null || pid === null || version === null)
      return decideMinorityStep({ own: null, sightings, shedAt });
    const { clusterId, commit, leaderId, atMs } = progress;
    const state = `${pid} ${commit} ${leaderId}`;
    if (state !== unchanged.state || atMs - reportedAtMs > longestGapMs) unchanged = { state, sinceMs: nowMs };
    reportedAtMs = atMs;
    const own = { clusterId, commit, version, hasLeader: leaderId !== null, unchangedMs: nowMs - unchanged.sinceMs };
    return decideMinorityStep({ own, sightings, shedAt });
  }

  /** A member that is cut off in its first seconds has not noted the voters yet, and its etcd may not list them. */
  async function listOtherMembers(): Promise<readonly string[]> {
    const voters = notes.voters();
    if (voters !== null) return voters.filter((name) => name !== identity.instanceId);
    const registration = disk.registration();
    // A learner has no clients.
    if (registration !== null && !registration.voter) return [];
    instances ??= (await context.others([])).others.map(({ name }) => name);
    return instances;
  }

  async function readOthers(): Promise<void> {
    const members = await listOtherMembers();
    const readAtMs = clock.monotonicMs();
    const found = await Promise.all(
      members.map(async (member): Promise<readonly Read[]> => {
        // Without an answer there is no evidence. The duty `presence` reports that DynamoDB fails.
        const presence = await record.readPresence(member).catch(fallBackTo(null));
        if (presence?.progress === undefined) return [];
        const { clusterId, commit } = presence.progress;
        return [{ member, clusterId, commit, notedAtMs: Date.parse(presence.at), readAtMs }];
      }),
    );
    reads = [...reads, ...found.flat()];
  }

  return {
    async round() {
      const { action } = decide(lastProgress());
      if (action === 'none') instances = null;
      else if (action === 'caughtUp') {
        note.set(null);
        log('the member has caught up with the others again');
      } else await readOthers();
    },
    leftBehind() {
      const progress = lastProgress();
      const hasLeader = progress?.leaderId != null;
      if (lastShedding() !== null) return hasLeader ? null : 'withoutLeader';
      if (decide(progress).action !== 'shed') return null;
      return hasLeader ? 'withLeader' : 'withoutLeader';
    },
    async confirm() {
      const { pid, version } = supervisor;
      if (pid === null || version === null) return null;
      const progress = await readProgress(identity.address, version).catch(fallBackTo(null));
      if (progress === null || supervisor.pid !== pid) return null;
      const step = decide({ ...progress, atMs: clock.preciseMs() });
      return step.action === 'shed' ? step.others : null;
    },
    noteShed(others) {
      const { pid } = supervisor;
      if (pid !== null) note.set({ pid, others, at: new Date(clock.awsMs()).toISOString() });
    },
    lastShedding,
  };
}
