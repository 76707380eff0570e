/**
 * Watches the volumes of this instance. While the data volume has a fault, it reports that, mounts the volume when it
 * returns, and finally has the instance replaced: the health checks of EC2 do not look at volumes.
 */

import { formatMebibytes, mebibyte } from '#model/data/volumeSpace.ts';
import { isAt } from '#model/dns/addresses.ts';
import { answersReads } from '#model/rules/health.ts';
import { volumeFaultHeading, whyReplacementMustWait } from '#model/rules/volumeFault.ts';
import type { VolumeFault } from '../../host/dataVolume.ts';
import { describeError } from '../../host/errors.ts';
import { freeBytes } from '../../host/files.ts';
import type { AgentContext } from '../runtime/context.ts';
import { listTerminating } from '../runtime/view/clusterView.ts';
import { readInterventionPauseReason } from '../runtime/view/operationLock.ts';

export const watchVolumeEveryMs = 10_000;
/** Faults add up unless the volume works this long between them. Each new mount of a failing one works for a moment. */
const recoveredAfterMs = 600_000;
/** If the group has not terminated the instance after this time, the decision is made again. */
const requestAgainMs = 600_000;
/** Space for the agent's log and for a new release of the agent. */
const leastOnRoot = 32 * mebibyte;

/** Returns one round. */
export function createVolumeWatch(context: AgentContext): (isLeaving: boolean) => Promise<void> {
  const { identity, volume, volumeWaitMs, supervisor, transport, record, reports, log, clock } = context;
  const { instanceId } = identity;
  /** The last round with a fault, and whether that was the previous one. */
  let last = { atMs: Number.NEGATIVE_INFINITY, isPrevious: false };
  let lastedMs = 0;
  let requestedAtMs = Number.NEGATIVE_INFINITY;
  let reported: string | null = null;

  function report(fault: VolumeFault, next: string): void {
    const text = `${instanceId} has no usable data: ${fault.message}. ${next}`;
    if (text !== reported) log('data volume failed', { fault: fault.message, next }, 'error');
    reported = text;
    reports.set('volume', [
      { text, heading: volumeFaultHeading, member: instanceId, cause: `${fault.message}. ${next}` },
    ]);
  }

  /** Requests the replacement of the instance once the fault has lasted. Returns a sentence on what happens next. */
  async function replace(fault: VolumeFault): Promise<string> {
    if (lastedMs < volumeWaitMs) return `The agent waits ${volumeWaitMs / 1_000} s for the volume`;
    if (clock.monotonicMs() - requestedAtMs < requestAgainMs) await record.noteLeaving();
    else {
      const obstacle = await requestReplacement(context, fault);
      if (obstacle !== null) return describeDelay(obstacle);
      requestedAtMs = clock.monotonicMs();
    }
    return 'Auto Scaling replaces the instance';
  }

  /** Adds the time since the previous round to that of the fault. */
  function addFaultTime(fault: VolumeFault | null): void {
    const nowMs = clock.monotonicMs();
    const before = last;
    last = { atMs: fault === null ? before.atMs : nowMs, isPrevious: fault !== null };
    if (fault === null) return;
    if (nowMs - before.atMs >= recoveredAfterMs) lastedMs = 0;
    else lastedMs += before.isPrevious ? nowMs - before.atMs : watchVolumeEveryMs;
  }

  async function act(fault: VolumeFault, isLeaving: boolean): Promise<void> {
    // At once, since AWS may not answer.
    if (reported === null) report(fault, 'The agent waits for the volume');
    try {
      // Obtains certificates, which stay in memory. Without them, the agent does not see the other members.
      await transport.trustOldCluster();
      report(fault, isLeaving ? 'The instance is being terminated' : await replace(fault));
    } catch (error) {
      report(fault, describeDelay(describeError(error)));
    }
  }

  return async (isLeaving) => {
    const fault = volume.fault();
    addFaultTime(fault);
    if (fault !== null) await act(fault, isLeaving);
    else if (reported !== null) {
      log('data volume works again');
      reported = null;
      reports.set('volume', []);
      transport.present();
    }
    // A member that serves proves that its volume works, and its clients do not wait for the probe's sync.
    if (fault === null && (supervisor.version === null || answersReads((await context.observe()).status))) return;
    await Promise.race([volume.probe(), clock.sleep(watchVolumeEveryMs / 4)]);
    if (supervisor.pid === null) await volume.mount();
  };
}

function describeDelay(reason: string): string {
  return `Repair or attach the volume. The instance is not replaced yet: ${reason}`;
}

/** @returns why the instance stays; null if Auto Scaling replaces it */
async function requestReplacement(context: AgentContext, fault: VolumeFault): Promise<string | null> {
  const { identity, record, turns, instances, volume } = context;
  const first = await readReasonToWait(context);
  if (first !== null) return first;
  const taken = await turns.take('replace instance', async (turn) => {
    const obstacle =
      (await readReasonToWait(context, 'fresh')) ?? (volume.fault() === null ? 'its volume works again' : null);
    if (obstacle !== null) return { changed: false, result: obstacle };
    turn.check();
    // The next holder of the turn reads this note, before the group shows the termination.
    await record.noteLeaving();
    return { changed: false, result: null };
  });
  const obstacle = taken.busy ?? taken.result;
  if (obstacle !== null) return obstacle;
  await instances.setUnhealthy(identity.instanceId);
  await record.audit({ what: `${identity.instanceId} requested its replacement`, why: fault.message });
  return null;
}

async function readReasonToWait(context: AgentContext, need?: 'fresh'): Promise<string | null> {
  const { identity, record, readClusterView } = context;
  const paused = await readInterventionPauseReason('replaceInstance', context);
  if (paused !== null) return paused;
  const view = await readClusterView(need);
  if (view.state === null) return view.reason;
  const { members, regions, group, sinceChangeMs } = view.state;
  // The members of a region that does not answer are only in etcd's list.
  const listed = members.flatMap(({ name, foreign }) => (foreign || name === '' ? [] : name));
  const inGroups = regions.flatMap((one) => one.group?.instances ?? []);
  const others = [...new Set([...listed, ...inGroups.map((one) => one.instanceId)])].filter(
    (id) => id !== identity.instanceId,
  );
  const terminating = listTerminating(regions);
  const leaves = await Promise.all(others.map((id) => terminating.includes(id) || record.isLeaving(id)));
  return whyReplacementMustWait({
    members,
    sinceChangeMs,
    own: members.find(({ name, peerUrls }) => name === identity.instanceId || isAt(peerUrls, identity.address)),
    leaving: others.filter((_, at) => leaves[at]),
    suspended: group.suspendedProcesses,
  });
}

/** Reports a root volume on which the agent cannot record commands or install releases. */
export function watchRootVolume({ identity, layout, reports }: AgentContext): void {
  const isFull = (freeBytes(layout.state) ?? leastOnRoot) < leastOnRoot;
  const text = `the root volume of ${identity.instanceId} has less than ${formatMebibytes(leastOnRoot)} free, so operations can fail there: delete files outside ${layout.state}, or terminate the instance`;
  reports.set('root volume', isFull ? [{ text, heading: 'root-volume-full', member: identity.instanceId }] : []);
}
