/** Writes the note by which the other agents know that this one can run the leader's duties. */
import type { Sample } from '#model/data/markBook.ts';
import { type PresenceRecord, presenceEveryMs } from '#model/record/presence.ts';
import { type Diagnosis, isSick } from '#model/rules/diagnosis.ts';
import { describeError, logIfProgrammingError } from '../../host/errors.ts';
import { freeBytes } from '../../host/files.ts';
import { logChanges } from '../../host/log.ts';
import type { Archiving } from '../archive/archiving.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { AwsReach } from './awsReach.ts';

export interface PresenceSources
  extends Pick<AwsReach, 'unreachable'>,
    Pick<Archiving, 'hasUnstoredPart' | 'coverage' | 'overdueWrite'> {
  /** What this member has reported within the last seconds; null if it does not answer. */
  readonly ownSample: () => Sample | null;
  readonly isOnlyMember: () => boolean;
  readonly diagnosis: () => Diagnosis;
  readonly data?: () => PresenceRecord['data'];
  readonly roundTripMs: () => number | null;
  readonly unconnectedPeers: () => readonly string[] | undefined;
  readonly peerPorts?: () => PresenceRecord['peerPorts'];
  readonly certifiedNames?: () => PresenceRecord['certifiedNames'];
}

/** Rounds begin a little early or late, which must not delay a note by a whole round. */
const toleranceMs = 500;

/** Returns one round, to be called every second. A new role, a sickness, a lost service or link, or a late archive is noted at once. */
export function createPresenceNoting(context: AgentContext, sources: PresenceSources): () => Promise<void> {
  const { record, supervisor, tuning, clock, log } = context;
  const logChange = logChanges(log);
  let noted: { readonly news: string; readonly atMs: number } | null = null;

  function paceMs(leads: boolean): number {
    if (!leads) return presenceEveryMs.follower;
    // A recovery needs the note of the only member while the archive is late.
    return sources.isOnlyMember() && sources.overdueWrite() === null
      ? presenceEveryMs.onlyMember
      : presenceEveryMs.leader;
  }

  return async () => {
    const data = sources.data?.();
    // Of an instance without a member, the others only have to know that it waits without data.
    if (supervisor.version === null && (data !== 'none' || (await context.describe()).phase !== 'joining')) return;
    const sample = sources.ownSample();
    const leads = sample !== null && sample.leaderId === sample.memberId;
    const unreachable = sources.unreachable();
    const hasUnstoredPart = sources.hasUnstoredPart();
    const diagnosis = sources.diagnosis();
    const roundTripMs = sources.roundTripMs();
    const overdueWrite = sources.overdueWrite();
    // The duration of probes varies with the load.
    const ports = JSON.stringify(sources.peerPorts?.() ?? {}).replaceAll('slow', 'open');
    const news = `${isSick(diagnosis)} ${leads} ${unreachable} ${hasUnstoredPart} ${overdueWrite === null} ${data} ${ports}`;
    const atMs = clock.monotonicMs();
    if (noted?.news === news && atMs - noted.atMs < paceMs(leads) - toleranceMs) return;
    const progress = sample && { clusterId: sample.clusterId, term: sample.term, commit: sample.commit, leads };
    const coverage = leads ? sources.coverage() : null;
    try {
      await record.writePresence({
        ...(progress && { progress }),
        unreachable,
        hasUnstoredPart,
        ...(diagnosis.condition !== 'serving' && { diagnosis }),
        ...(roundTripMs !== null && { roundTripMs }),
        ...describeConnections(sources),
        ...(coverage && { coverage }),
        ...(overdueWrite && { overdueWrite }),
        ...(data && { data }),
        ...tuning.sharedLoad(),
        ...measureFreeSpace(context),
      });
      noted = { news, atMs };
      logChange(null, 'presence noted');
    } catch (error) {
      logChange('failed', 'presence not noted', { error: describeError(error) }, 'warn');
    }
  };
}

function describeConnections(sources: PresenceSources): Partial<PresenceRecord> {
  const unconnectedPeers = sources.unconnectedPeers();
  const peerPorts = sources.peerPorts?.();
  const certifiedNames = sources.certifiedNames?.();
  return {
    ...(unconnectedPeers && { unconnectedPeers }),
    ...(peerPorts && { peerPorts }),
    ...(certifiedNames && { certifiedNames }),
  };
}

/** Returns nothing if the volume has a fault, which must not keep the agent from writing its note. */
function measureFreeSpace({ volume, layout }: AgentContext): Pick<PresenceRecord, 'freeBytes'> {
  try {
    const free = volume.use(() => freeBytes(layout.dataVolume));
    return free === null ? {} : { freeBytes: free };
  } catch (error) {
    logIfProgrammingError(error);
    return {};
  }
}
