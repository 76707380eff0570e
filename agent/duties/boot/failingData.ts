/**
 * Decides whether the data of an etcd that fails at each start is replaced. The instance then joins again and gets its
 * data from the other members.
 */

import type { LogOnDisk } from '#model/data/progress.ts';
import { clientPort, peerPort } from '#model/dns/addresses.ts';
import { classifyExit } from '#model/process/exits.ts';
import { whyClusterKeepsData, whyInstanceKeepsData } from '#model/rules/replacement.ts';
import { readLogState } from '#storage/wal/state.ts';
import { freeBytes } from '../../host/files.ts';
import { portProblem } from '../../host/ports.ts';
import type { AgentBasics } from '../runtime/basics.ts';
import type { AgentContext } from '../runtime/context.ts';
import type { Disk } from '../runtime/disk.ts';
import type { StartCause } from '../runtime/supervise.ts';
import type { ClusterView } from '../runtime/view/clusterView.ts';
import { readInterventionPauseReason } from '../runtime/view/operationLock.ts';

/** The guard is made before the context, since the supervisor needs it. */
export type GuardParts = AgentBasics & Pick<AgentContext, 'disk' | 'notes' | 'turns' | 'readClusterView'>;

/** What the guard reads from the host. */
export interface HostChecks {
  /** @throws Error if the log is damaged */
  readonly readLog: () => LogOnDisk | null;
  /** Free space of the data volume; null: unknown. */
  readonly freeBytes: () => number | null;
  /** Why no etcd can run on this instance; null: nothing prevents it. */
  readonly hostProblem: () => Promise<string | null>;
}

export const notListed = 'the cluster does not list this member';

/** @param address where etcd listens */
export function createHostChecks({ layout, volume }: AgentBasics, address: string): HostChecks {
  return {
    readLog: () => readLogState(layout.dataDir, false),
    freeBytes: () => freeBytes(layout.dataVolume),
    async hostProblem() {
      await volume.probe();
      return volume.fault()?.message ?? portProblem(address, [clientPort, peerPort]);
    },
  };
}

/**
 * Decides in a membership turn, so that two members never replace their data at once.
 * @param ownId id of the member with this data; null: the cluster does not list it, or does not answer
 * @returns why the data is kept; null: it may be replaced, which is recorded
 * @throws Error if the record does not answer
 */
export async function whyKeepData(
  parts: GuardParts,
  host: HostChecks,
  { lastOutput, failures }: StartCause,
  ownId: string | null,
  view: ClusterView,
): Promise<string | null> {
  const { disk, notes, turns, readClusterView, clock } = parts;
  // etcd gives a reason whenever it fails, and some reasons forbid the replacement.
  if (lastOutput.trim() === '') return "etcd's log could not be read, so the cause is unknown";
  const cause = classifyExit(lastOutput);
  const replaced = notes.replaced();
  const instanceReason = whyInstanceKeepsData({
    ownId,
    cause,
    failures,
    freeBytes: host.freeBytes(),
    hostProblem: await host.hostProblem(),
    replaced: replaced && { memberId: replaced.memberId, sinceMs: clock.epochMs() - replaced.atMs },
    wasVoter: disk.registration()?.voter === true,
  });
  const first = instanceReason ?? (await whyClusterForbids(view, ownId, cause === 'corrupt', parts));
  if (first !== null || ownId === null) return first ?? notListed;
  const taken = await turns.take('replace data', async (turn) => {
    const against = await whyClusterForbids(await readClusterView(), ownId, cause === 'corrupt', parts);
    if (against !== null) return { changed: false, result: against };
    turn.check();
    notes.noteReplaced({ memberId: ownId, atMs: clock.epochMs() });
    // This instance removes its old member next. No other instance starts the same until that change has settled.
    return { changed: true, result: null };
  });
  return taken.busy ?? taken.result;
}

async function whyClusterForbids(
  view: ClusterView,
  ownId: string | null,
  isDamaged: boolean,
  parts: GuardParts,
): Promise<string | null> {
  if (view.state === null) return view.reason;
  const duty = isDamaged && !isSwapped(parts.disk) ? 'replaceDamagedData' : 'replaceData';
  return (
    (await readInterventionPauseReason(duty, parts)) ??
    (ownId === null ? notListed : whyClusterKeepsData(ownId, view.state))
  );
}

/**
 * Returns whether the release changed. The data may be intact although the new release cannot read it; the upgrade then
 * restores the old one.
 */
function isSwapped(disk: Disk): boolean {
  const previous = disk.previousMember()?.version;
  return previous !== undefined && previous !== disk.member()?.version;
}
