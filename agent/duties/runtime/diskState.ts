/** Reads the markers that decide whether this instance starts its member. */
import type { DiskState } from '#model/rules/bootstrap.ts';
import { holdsLock } from '#model/rules/lockRules.ts';
import { VolumeFault } from '../../host/dataVolume.ts';
import { markersOnRoot, removeMarkers } from '../../host/markers.ts';
import type { AgentContext } from './context.ts';

/** @throws Error if a marker or the lock cannot be read */
export async function readDiskState(context: AgentContext): Promise<DiskState> {
  const { disk, layout } = context;
  const isStored = markersOnRoot(layout.state).storedData.exists();
  const onRoot = { isStored, stoppedByRecovery: isStored ? null : await whyStoppedByRecovery(context) };
  try {
    // `ran` is written after the log. In the other order, a first start would look like a loss.
    const hasRun = disk.hasRun();
    const data = { hasRun, hasMember: disk.hasMember(), owner: disk.owner(), claim: disk.claim(), spec: disk.member() };
    return { ...onRoot, data };
  } catch (error) {
    if (error instanceof VolumeFault) return { ...onRoot, data: { fault: error.message } };
    throw error;
  }
}

/**
 * Returns why etcd does not start while RecoverCluster replaces this member: it could acknowledge writes that the
 * recovered cluster does not have. Removes the marker of an operation that has ended.
 * @returns null if etcd may start
 * @throws Error if the lock cannot be read
 */
export async function whyStoppedByRecovery({ layout, record }: AgentContext): Promise<string | null> {
  const { recovery } = markersOnRoot(layout.state);
  const note = recovery.read();
  if (note === null) return null;
  const lock = await record.read('lock');
  if (holdsLock(lock, note.token)) return `${lock?.holder} has stored the data of this member and replaces it`;
  removeMarkers(recovery);
  return null;
}
