/** Measures the free space of the instance's two volumes. */
import { spaceToRun } from '#model/data/volumeSpace.ts';
import type { DatabaseSize, MemberMetric, Values } from '#model/reports/metrics.ts';
import { freeBytes } from '../../host/files.ts';
import type { Layout } from '../../host/layout.ts';

export function readVolumeValues(layout: Layout, database: DatabaseSize | null): Values<MemberMetric> {
  const [onData, onRoot] = [readFreeBytes(layout.dataVolume), readFreeBytes(layout.state)];
  return {
    ...(onData !== null && { DataVolumeSpare: onData - spaceToRun(database?.bytes ?? 0) }),
    ...(onRoot !== null && { RootVolumeFree: onRoot }),
  };
}

/** Returns null for a volume that fails, so that the other metrics are still sent. */
function readFreeBytes(folder: string): number | null {
  try {
    return freeBytes(folder);
  } catch {
    return null;
  }
}
