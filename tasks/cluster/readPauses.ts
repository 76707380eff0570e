import { describePause, isInForce, namePauseItem, type ScopedPause, toPause } from '#model/record/pause.ts';
import { readItem } from '../aws/record.ts';

/** Returns the operator's pauses that are in force: that of the cluster, and those of these instances. */
export async function readPauses(instanceIds: readonly string[] = []): Promise<readonly ScopedPause[]> {
  const pauses = [null, ...instanceIds].map(async (instanceId) => {
    const item = await readItem(namePauseItem(instanceId));
    const pause = item && toPause(item, Date.now());
    return pause && isInForce(pause, Date.now()) ? [{ ...pause, instanceId }] : [];
  });
  return (await Promise.all(pauses)).flat();
}

/**
 * Returns what an operation that a person has started says about a pause. It runs also if that cannot be read.
 * @param instanceIds the instances that it restarts or replaces
 */
export async function readPauseWarnings(instanceIds: readonly string[] = []): Promise<readonly string[]> {
  const pauses = await readPauses(instanceIds).catch((error: Error) => error);
  if (pauses instanceof Error) return [`it is not known whether the cluster is paused: ${pauses.message}`];
  return pauses.map((pause) => `${describePause(pause)}. This operation runs anyway, with its own restarts`);
}
