/** Reads the free space of the members' data volumes. */
import { getNotedFreeBytes } from '#model/record/presence.ts';
import type { ClusterRecord } from '../../../clients/aws/record.ts';
import { freeBytes } from '../../../host/files.ts';
import type { AgentBasics } from '../basics.ts';

export interface VolumeAccess extends Pick<AgentBasics, 'identity' | 'layout' | 'clock'> {
  readonly record: Pick<ClusterRecord, 'readPresence'>;
}

/**
 * Returns the free bytes, and the longest time since they were measured.
 * @returns null if they are unknown, as for foreign members
 */
export async function readFreeSpace(
  { identity, layout, clock, record }: VolumeAccess,
  member: string,
): Promise<{ readonly bytes: number; readonly ageMs: number } | null> {
  try {
    if (member !== identity.instanceId) return getNotedFreeBytes(await record.readPresence(member), clock.awsMs());
    const bytes = freeBytes(layout.dataVolume);
    return bytes === null ? null : { bytes, ageMs: 0 };
  } catch {
    return null;
  }
}
